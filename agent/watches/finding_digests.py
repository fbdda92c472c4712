"""Computes digests of an answer's findings, so that a scheduled check can detect new findings.

A digest stays the same if only the time has changed.
"""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import sha256
from typing import TYPE_CHECKING

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.parts import render_part_lines
from interlock.core.identity import Principal
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.problem import parse_problems

if TYPE_CHECKING:
    from interlock.agent.access.interfaces import HasConversations

# `500m` may be an age or half a CPU, so it is not removed. A repeated message does less harm than a missed
# one.
_TIME_AND_CITATION_PATTERN = compile_linear(
    r"\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)?|\b\d\d:\d\d(?::\d\d)?\b|\bE\d+\b"
    r"|\b\d+ (?:second|minute|hour|day)s?\b|\b\d+[ydh](?:\d+[dhm])?\b|\b\d+m\d+s\b"
)


def compute_finding_digests(runtime: HasConversations, owner: Principal, answer: Answer) -> list[str]:
    """Return a digest for each finding in the answer.

    A run has something new to report if it has a digest that the previous run lacked.
    """
    return sorted({hash_finding_text(text) for text in _iter_finding_texts(runtime, owner, answer)})


def hash_finding_text(text: str) -> str:
    """Return a digest of a finding's text that ignores times, ages and evidence ids."""
    return sha256(" ".join(_TIME_AND_CITATION_PATTERN.sub("", text).split()).encode()).hexdigest()[:16]


def _iter_finding_texts(runtime: HasConversations, owner: Principal, answer: Answer) -> Iterator[str]:
    evidence = answer.evidence
    diagnosis_refs = [evidence_item.ref for evidence_item in evidence if evidence_item.tool == "diagnose"]
    if diagnosis_refs and answer.verdict:
        problems = [
            problem
            for ref in diagnosis_refs
            for problem in parse_problems(runtime.evidence.get(ref, owner).data)
        ]
        yield from (
            f"{problem.subject} {problem.symptom} {problem.state} {problem.until and problem.until.date()}"
            for problem in problems
        )
        if not any(problem.is_ongoing for problem in problems):
            yield "not read" if answer.verdict.state == "unknown" else "nothing goes on"
    elif answer.is_built_in:
        lines = [
            answer.brief,
            *(line for part in answer.parts for line in render_part_lines(part)),
        ]
        yield from lines
        yield f"{len(lines)} lines"
    else:  # A language model uses different wording each time, so compare the cited evidence instead.
        lines = [line for evidence_item in evidence for line in evidence_item.text.split("\n")]
        yield from lines
        yield f"{len(lines)} lines"
