"""Asks about every case and holds the answer against the true cause.

Right on the broken side: the verdict says that something is wrong now, and names the cause. Right on the healthy side:
it says that all is well. Partly right: it sees the problem without its cause. Abstained: it does not know.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from pydantic import JsonValue

from evals.incidents import SCORED_CHARACTERS
from evals.ready.case import ReadyCase
from evals.runner import Outcome, Scored
from interlock.core.formats.json_view import JsonView

Ask = Callable[[ReadyCase], Mapping[str, JsonValue]]
"""From a case to the verdict on it."""


def score(case: ReadyCase, verdict: Mapping[str, JsonValue]) -> Scored:
    """Hold one verdict against the case."""
    node = JsonView(verdict)
    state = node.get_text("state")
    said = "\n".join([node.get_text("summary"), *node.get_string_list("cause_chain")])[
        :SCORED_CHARACTERS
    ].lower()
    wanted = case.says if case.side == "broken" else ()
    missing = [words for words in wanted if not any(word.lower() in said for word in words.split("|"))]
    outcome, why = _judged(case.side, state, missing)
    summary = " ".join(node.get_text("summary").split())[:160]
    return Scored(f"{case.name} {case.side}", state, outcome, why, summary, case.side)


def _judged(side: str, state: str, missing: Sequence[str]) -> tuple[Outcome, str]:
    if state == "unknown":
        return "abstained", "it does not know"
    if side == "well":
        return ("wrong", "a false alarm") if state == "active" else ("right", "")
    if state != "active":
        return "wrong", "the trouble is not seen"
    return (
        ("partly", f"the trouble is seen, its cause not named: {', '.join(missing)}")
        if missing
        else ("right", "")
    )


def run(cases: Iterable[ReadyCase], ask: Ask) -> Iterator[Scored]:
    """Ask about every case."""
    return (score(case, ask(case)) for case in cases)
