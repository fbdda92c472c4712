"""Swaps a number, a name or a state in the accepted statements of an answer, and puts them to the product's check.

A swapped number comes from the cited evidence where it has another one, so that looking it up does not refute it.
"""

from __future__ import annotations

import random
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from evals.relay.jobs import Played
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.statements import Outcome, StatementChecker
from interlock.agent.llm.checking.support import Statement
from interlock.core.formats.json_view import JsonView

KINDS = ("true", "number", "name", "state")
"""Unchanged sentences are among the planted ones, so that a reader cannot say no to all."""
_NUMBER = re.compile(r"(?<![\w.:/-])\d+(?=[A-Za-z]{0,2}(?![\w:/-]|\.\d))|(?<=[a-z]:)\d+\b")
_OPPOSITES = {
    "not ready": "ready", "is not": "is", "are not": "are", "does not": "does", "cannot": "can", "has no": "has a", "have no": "have a",
    "fails": "succeeds", "failed": "succeeded", "fail": "succeed", "failing": "passing", "refused": "accepted", "denied": "granted",
    "Pending": "Running", "Running": "Pending", "CrashLoopBackOff": "Running", "OOMKilled": "Completed", "ImagePullBackOff": "Running",
    "NotReady": "Ready", "Bound": "Pending", "healthy": "unhealthy", "ready": "not ready", "missing": "present", "down": "up",
    "readiness": "liveness", "liveness": "readiness", "memory": "CPU", "CPU": "memory", "TCP": "UDP", "UDP": "TCP",
}  # fmt: skip
_STATE = re.compile(rf"(?<![\w-])(?:{'|'.join(_OPPOSITES)})(?![\w-])")


@dataclass(frozen=True)
class Planted:
    """A sentence and what the check made of it. `prompt` is the second reading that it needs; '' where it needs none."""

    kind: str
    text: str
    original: str
    outcome: Outcome
    prompt: str


def planted_in(played: Played, question: str, seed: int, readings: Mapping[str, str]) -> Iterator[Planted]:
    """Yield each kind of swap of each verified observation and accepted conclusion. `readings` are the replies so far, by their prompt."""
    answer, evidence = JsonView(played.answer), EvidenceList()
    for item, whole in zip(played.evidence, played.whole_texts, strict=True):
        evidence.add(replace(item, uncut=whole))
    ids = {
        item.get_text("id"): evidence.get_display_id(item.get_text("ref"))
        for item in answer.get_children("evidence")
    }
    claims = answer.get_children("claims")
    statements = [
        Statement(claim.get_text("text"), tuple(ids[name] for name in claim.get_string_list("evidence")))
        for claim in claims
        if (claim.get_bool("verified") and not claim.get_text("kind"))
        or claim.get_text("kind") == "conclusion"
    ]
    for kind in KINDS:
        chance = random.Random(f"{seed} {kind}")
        swaps = [(one, _swapped(kind, one, evidence, played.workloads, chance)) for one in statements]
        pairs = [(one, replace(one, text=text)) for one, text in swaps if text]
        prompts: list[str] = []

        def read(sentences: str, prompts: list[str] = prompts) -> str:
            prompts.append(f"The question was: {question}\n\n{sentences}")
            return readings.get(prompts[-1], "")

        findings = StatementChecker(evidence, read, question).check_statements([new for _, new in pairs])
        for (old, new), outcome in zip(pairs, (finding.outcome for finding in findings), strict=True):
            yield Planted(
                kind, new.text, old.text, outcome, prompts[0] if prompts and new.text in prompts[0] else ""
            )


def _swapped(
    kind: str, statement: Statement, evidence: EvidenceList, names: Sequence[str], chance: random.Random
) -> str:
    """Return the sentence with one swap; '' where it has nothing of this kind."""
    text = statement.text
    if kind == "true":
        return text
    cited = "\n".join(
        item.full_text for name in statement.cited_ids if (item := evidence.find_by_display_id(name))
    )
    named = re.compile(
        rf"(?<![\w-])(?:{'|'.join(map(re.escape, sorted(names, key=len, reverse=True))) or '(?!)'})(?![\w-])"
    )
    pattern = {"number": _NUMBER, "name": named, "state": _STATE}[kind]
    if not (places := list(pattern.finditer(text))):
        return ""
    place, own = chance.choice(places), {match[0] for match in places}
    if kind == "state":
        others = [_OPPOSITES[place[0]]]
    else:
        spare = [str(int(place[0]) * 2 + 3)] if kind == "number" else sorted({*names} - own)
        others = sorted({*pattern.findall(cited)} - own) or spare
    return f"{text[: place.start()]}{chance.choice(others)}{text[place.end() :]}" if others else ""
