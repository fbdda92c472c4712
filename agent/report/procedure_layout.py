"""Lays out a quoted procedure, so that each step keeps the number that its author gave it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from interlock.agent.answers.parts import Sentences, Steps
from interlock.agent.report.runbook_steps import (
    RunbookSection,
    extract_runbook_steps,
    read_step_number,
    split_procedure,
)


def build_procedure_parts(
    sections: Sequence[RunbookSection], evidence: tuple[str, ...]
) -> Iterator[Sentences | Steps]:
    """Yield a part for each section. Sections whose steps count on share one list."""
    for group in _group_sections(sections):
        introduction, steps = split_procedure(group)
        headings = group[0].heading_path
        title = " > ".join(headings[1:] if headings[1:] and not group[1:] else headings[:1])
        if introduction:
            yield _build_prose(title, introduction, evidence)
        if steps:
            yield Steps(title="Steps" if introduction else title, steps=tuple(steps), evidence=evidence)


def _group_sections(sections: Sequence[RunbookSection]) -> list[list[RunbookSection]]:
    if any(read_step_number(section.numbered_title) == 1 for section in sections):
        return [list(sections)]
    groups: list[list[RunbookSection]] = []
    list_start = None
    for section in sections:
        numbers = (read_step_number(step.lines[0].text) for step in extract_runbook_steps(section))
        first_number = next(filter(None, numbers), 0)
        groups.append([section])
        if first_number == 1:
            list_start = len(groups) - 1
        elif first_number and list_start is not None:
            groups[list_start:] = [[member for group in groups[list_start:] for member in group]]
    return groups


def _build_prose(title: str, paragraphs: Sequence[str], evidence: tuple[str, ...]) -> Sentences | Steps:
    """Sentences cannot hold a code block or a table, so prose with one is a single step. Numbers would turn a warning into an order."""
    if any("```" in text or "~~~" in text or "\n    " in text or "\n|" in text for text in paragraphs):
        return Steps(title=title, steps=("\n\n".join(paragraphs),), evidence=evidence)
    return Sentences(
        title=title, sentences=tuple(" ".join(text.split()) for text in paragraphs), evidence=evidence
    )
