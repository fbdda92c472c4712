"""People who ask over the API, the page or MCP. After a break, each repeats its request on the next replica."""

from __future__ import annotations

import json
import time
from typing import Literal

from evals.bench.outage.client import Response, call_mcp_tool, send_request, start_thread
from evals.bench.outage.rig import Rig
from evals.bench.outage.scripts import ANSWER_MARK, Script

Surface = Literal["api", "async", "page", "mcp"]
SURFACES: tuple[Surface, ...] = ("api", "async", "page", "mcp")


class HttpQuestion:
    """Asks in a thread. `async` posts once and then only fetches its id; the others use an idempotency key."""

    def __init__(
        self, rig: Rig, script: Script, surface: Surface, *, person: int, replica_number: int
    ) -> None:
        self.surface = surface
        self.tag, self._text = rig.model.register_question(script)
        self.response = Response(0, "", 0)
        self.break_count = 0
        self._rig = rig
        self._person = person
        self._replica_number = replica_number
        self._question_id = ""
        self._thread = start_thread(self._request_answer)

    def has_ended(self) -> bool:
        return not self._thread.is_alive()

    def count_answers(self) -> int:
        """The page's draft is no answer."""
        if self.surface == "page":
            events = self.response.text.split("event: ")
            return sum(event.startswith("answer") and ANSWER_MARK in event for event in events)
        return int(self.response.status == 200 and ANSWER_MARK in self.response.text)

    def _request_answer(self) -> None:
        deadline = time.monotonic() + self._rig.options.patience_seconds
        while time.monotonic() < deadline:
            self.response = self._send_next_request()
            if self.response.status == 0 or self.response.status >= 500:
                self.break_count += 1
            elif self.response.status == 202:
                self._question_id = json.loads(self.response.text)["id"]
            elif not self._is_pending():
                return
            time.sleep(1)

    def _is_pending(self) -> bool:
        return bool(self._question_id) and json.loads(self.response.text).get("state") in (
            "waiting",
            "running",
        )

    def _send_next_request(self) -> Response:
        replicas = self._rig.replicas
        url = replicas[(self._replica_number + self.break_count) % len(replicas)].url
        token = self._rig.issue_token(self._person, for_mcp=self.surface == "mcp")
        if self._question_id:
            return send_request(f"{url}/api/v1/questions/{self._question_id}", token=token)
        key = f"question-{self.tag}"
        if self.surface == "mcp":
            return call_mcp_tool(url, "ask", {"question": self._text, "idempotency_key": key}, token)
        url += "/api/v1/ask"
        headers = {"idempotency-key": key}
        if self.surface == "async":
            headers["prefer"] = "respond-async"
        if self.surface == "page":
            url += "?draft"
            headers["accept"] = "text/event-stream"
        return send_request(url, {"question": self._text}, token=token, headers=headers)
