"""Lays out a quoted procedure, so that its introduction does not shift the numbers of its steps."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.answers.parts import Sentences, Steps

_FIRST_STEP_MARKERS = ("1. ", "1) ")


def build_procedure_parts(
    title: str, entries: Sequence[tuple[str, str]], evidence: tuple[str, ...]
) -> tuple[Sentences | Steps, ...]:
    """Return the prose before the runbook's step 1, if there is any, and the steps.

    An entry is the first source line of a paragraph or list item, and its text. Anything with a code block
    stays a step. The list gets the last heading of `title` only if it is known to start there.
    """
    texts = tuple(text for _, text in entries)
    parent_title, _, last_heading = title.rpartition(" > ")
    outer_title = parent_title or title
    start = next(
        (index for index, (line, _) in enumerate(entries) if line.startswith(_FIRST_STEP_MARKERS)), 0
    )
    if not start or any("```" in text or "~~~" in text for text in texts[:start]):
        return (Steps(title=outer_title, steps=texts, evidence=evidence),)
    first_step = texts[start].removeprefix(f"{last_heading}:\n")
    starts_at_title = first_step != texts[start]
    introduction = tuple(" ".join(text.split()) for text in texts[:start])
    return (
        Sentences(title="Before the steps", sentences=introduction, evidence=evidence),
        Steps(
            title=title if starts_at_title else outer_title,
            steps=(first_step, *texts[start + 1 :]),
            evidence=evidence,
        ),
    )
