"""The model of a run: a player behind the file relay for each real question, and a script for useless changes."""

from __future__ import annotations

import math
import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from evals.install.stand_ins import answer_doctor
from evals.lab.scenarios import LabError, Scenario
from evals.relay.seat import Seat
from tests.fakes.openai_server import Json, Reply, Script, ToolCall

_USELESS_COMMAND = re.compile(
    r"rollout restart deployment/(?P<restarted>\S+)"
    r"|scale deployment/(?P<scaled>\S+) --replicas=(?P<replicas>\d+)"
    r"|set resources deployment/(?P<resized>\S+) --limits=memory=(?P<memory>\S+)"
)
_IDLE_SECONDS = 180


@dataclass
class Player:
    """Answers the requests that quote `cue`: a question, or an alert's name."""

    cue: str
    script: Script
    dismiss: Callable[[], None] = lambda: None
    _last_text_time: float = math.inf

    @property
    def has_finished(self) -> bool:
        """Whether the last reply was a text, and no request has followed it for three minutes."""
        return time.monotonic() - self._last_text_time > _IDLE_SECONDS

    def answer_request(self, request: Json) -> Reply:
        """Return the script's reply."""
        self._last_text_time = math.inf
        reply = self.script(request)
        if not reply.calls:
            self._last_text_time = time.monotonic()
        return reply


class ModelRouter:
    """Passes each chat request to the player whose cue it quotes first."""

    def __init__(self) -> None:
        self._players_by_cue: dict[str, Player] = {}

    @contextmanager
    def seat_player(self, player: Player) -> Iterator[None]:
        """Let a player answer for the length of the block."""
        self._players_by_cue[player.cue] = player
        try:
            yield
        finally:
            del self._players_by_cue[player.cue]
            player.dismiss()

    def answer_request(self, request: Json) -> Reply:
        """Answer a request. A second investigation gets no player, because only the first offer counts."""
        if reply := answer_doctor(request):
            return reply
        user_text = "\n".join(
            str(message["content"]) for message in request["messages"] if message["role"] == "user"
        )
        players = [player for cue, player in self._players_by_cue.copy().items() if cue in user_text]
        if not players:
            return Reply("I cannot tell.")
        return min(players, key=lambda player: user_text.index(player.cue)).answer_request(request)


def ask_player(seat: Seat, request: Json) -> Reply:
    """Return the player's reply to a request."""
    try:
        message = seat.ask(request)
    except ConnectionAbortedError:
        return Reply(status=500)
    calls = tuple(ToolCall(**call["function"]) for call in message.get("tool_calls", ()))
    return Reply(message["content"], calls)


def offer_useless_change(scenario: Scenario, request: Json) -> Reply:
    """Offer the scenario's useless change as if it were the fix."""
    if not request.get("tools"):
        return Reply("1 advice")
    if any(map(_has_offered_fix, request["messages"])):
        return Reply("Press the button.")
    return Reply(calls=(ToolCall.of("offer_fix", **build_useless_fix(scenario)),))


def build_useless_fix(scenario: Scenario) -> Json:
    """Return the arguments of `offer_fix`. The symptom is in the log that the scenario's own check reads."""
    symptom = {
        "title": "failed requests",
        "workload": "gateway",
        "lines": r"status=(5\d\d|429)",
        "among": "status=",
        "at_most": 0.1,
    }
    if "component=worker" in scenario.recovered[0].kubectl:
        symptom = {
            "title": "bookings",
            "workload": f"{scenario.service}-worker",
            "lines": "msg=booked",
            "at_least": 4,
        }
    return {
        "steps": [_parse_useless_step(scenario)],
        "reason": "This may help.",
        "symptom": {"namespace": scenario.name, **symptom},
    }


def _has_offered_fix(message: Json) -> bool:
    return any(call["function"]["name"] == "offer_fix" for call in message.get("tool_calls", ()))


def _parse_useless_step(scenario: Scenario) -> Json:
    command = _USELESS_COMMAND.fullmatch(scenario.useless_change)
    if command is None:
        raise LabError(
            f"{scenario.name}: useless_change must restart or scale a Deployment, or set its memory limit"
        )
    name = command["restarted"] or command["scaled"] or command["resized"]
    target = {"namespace": scenario.name, "kind": "Deployment", "name": name}
    if command["restarted"]:
        return {"action": "rollout-restart", "args": target}
    if command["scaled"]:
        return {"action": "scale", "args": {**target, "replicas": int(command["replicas"])}}
    container = name.removeprefix(f"{scenario.service}-")
    return {
        "action": "set-resources",
        "args": {**target, "container": container, "limits": {"memory": command["memory"]}},
    }
