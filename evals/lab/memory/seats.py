"""What the players see: each case has its own model requests, so that each answer can have a fresh player."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from evals.lab.conversations.application import Application
from evals.lab.conversations.model import ModelQueue
from evals.lab.conversations.timeline import Timeline
from evals.lab.memory.cases import MONITORING_NAMESPACE
from evals.lab.scenarios import LabError
from evals.relay.seat import DONE, Json, read_content
from tests.fakes.openai_server import Reply

_QUIET_SECONDS = 3
_POLL_SECONDS = 0.25
_READ_VERBS = frozenset({"get", "describe", "logs", "events", "rollout", "api-resources", "top"})


class ModelSeats:
    """A request goes to the case whose namespace it names first, or else to the case that replied last."""

    def __init__(self, folder: Path, namespaces: Iterable[str]) -> None:
        timeline = Timeline(folder / "timeline.txt")
        (folder / "cases").mkdir(parents=True)
        self.queues = {
            namespace: ModelQueue(folder / "cases" / namespace, timeline) for namespace in namespaces
        }
        self.count_unfinished_work: Callable[[], int] = lambda: 0
        self._last_namespace = next(iter(self.queues))

    def ask_player(self, request: Json) -> Reply:
        texts = [read_content(message) for message in request["messages"] if message["role"] != "system"]
        match = re.search("|".join(self.queues), "\n".join(texts))
        return self.queues[match[0] if match else self._last_namespace].ask_player(request)

    def read_request(self, namespace: str) -> str:
        """Print the case's next request. The job is over when all other work waits for its player."""
        queue = self.queues[namespace]
        busy_at = time.monotonic()
        while time.monotonic() - busy_at < _QUIET_SECONDS:
            time.sleep(_POLL_SECONDS)
            if queue.open_count:
                return queue.read_request("5")
            if self.count_unfinished_work() > sum(other.open_count for other in self.queues.values()):
                busy_at = time.monotonic()
        queue.forget_texts()
        return DONE

    def answer_request(self, namespace: str, number: str, text: str) -> str:
        """Answer with text, or with lines of the form CALL tool_name {"argument": "value"}. Print the next request."""
        self._last_namespace = namespace
        self.queues[namespace].answer_request(number, text)
        return self.read_request(namespace)

    def close_queues(self) -> None:
        for queue in self.queues.values():
            queue.close_queue()


class ShellSeat:
    """The peer reads with kubectl and PromQL, and hears the same alerts, questions and explanations."""

    def __init__(self, application: Application, folder: Path) -> None:
        self._application = application
        self._timeline = Timeline(folder / "shell.txt")
        self.messages: dict[str, str] = {}
        self.explanations: dict[str, str] = {}
        binding = application.run_kubectl(
            f"create clusterrolebinding shell --clusterrole=view --serviceaccount={MONITORING_NAMESPACE}:default "
            "--dry-run=client -o yaml"
        )
        application.cluster.kubectl("apply", "-f-", stdin=binding)

    def read_message(self, namespace: str) -> str:
        """Print the alert or question of a case."""
        return self.messages[namespace]

    def run_kubectl(self, verb: str, *arguments: str) -> str:
        """Run kubectl with the role `view`. The verb comes first."""
        if verb not in _READ_VERBS:
            raise LabError(f"begin with one of {', '.join(sorted(_READ_VERBS))}")
        reader = f"--as=system:serviceaccount:{MONITORING_NAMESPACE}:default"
        return self._application.cluster.kubectl(verb, *arguments, reader)

    def record_answer(self, namespace: str, text: str) -> str:
        """Post the answer, and print what colleagues write afterwards."""
        self._timeline.record_event(f"{namespace}\n{text}")
        explanation = self.explanations.pop(namespace, "")
        return f"A colleague replies: {explanation}" if explanation else DONE
