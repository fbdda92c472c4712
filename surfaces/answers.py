"""Renders an answer as text, in a short or a full form that is the same on every surface.

This module makes no decisions.

The short form has the brief (the short summary at the top of an answer) with one sentence per line, the
evidence that it cites, and a pointer to the rest. It has at most twelve lines, plus the answer's parts
(steps, a table, code) if there are any. A language model's text is always shown in full.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

from pydantic import JsonValue

from interlock.agent.answers.answer import Answer, Shown
from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.agent.answers.draft_position import split_text_at_draft
from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.parts import format_part_heading, render_part_lines
from interlock.agent.answers.tables import ResultTable
from interlock.agent.changes.offers.runbook_update import RUNBOOK_CORRECTION_QUESTION
from interlock.core.evidence.model import FileLocator, Locator
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import shorten_with_ellipsis

MAX_SHORT_ANSWER_LINES = 12
MAX_PART_LINES = 24
DRAFT_HEADING = "Draft, not checked yet:"
PATCH_HINT = "To apply it in your clone: interlock ask --patch | git apply"
CORRECTION_HINT = f"To correct the runbook: interlock ask --continue '{RUNBOOK_CORRECTION_QUESTION}'"
_MAX_REFERENCE_LINES = 4
_MAX_REFERENCE_WIDTH = 110
_SENTENCE_END_PATTERN = re.compile(
    r"(?<=[.!?”…])\s+(?=[A-Z“]|\d{1,2} % |[a-z0-9][\w-]*(?:-|\s(?:is|has|runs|logged|fails|\()))"
)
_CITED_SENTENCE_END_PATTERN = re.compile(r"(?<=[.!?”…])((?: \[E\d+(?:, ?E\d+)*\])+)\s+(?=\S)")


def render_short_answer(answer: Answer, more_hint: str = "") -> list[str]:
    """Render the short form of an answer, with the evidence that its first paragraph cites.

    For the fixed report, the sentences of the brief (the opening summary) and the parts (steps,
    tables, code) are shown. For a language model, its whole text is shown. At most two requested changes are
    listed. `more_hint` tells the user how to see the rest.
    """
    requests = [format_change_request_line(change) for change in answer.requests[:2]]
    cited_evidence = filter(None, map(answer.find_evidence, extract_cited_ids(answer.first_paragraph)))
    references = [
        line
        for evidence in drop_evidence_named_in_text(answer, cited_evidence)
        for line in (_format_short_reference(answer, evidence), find_cited_page_url(evidence, answer.answer))
        if line
    ]
    footer = " · ".join(part for part in (more_hint, describe_answer_author(answer)) if part)
    if answer.is_built_in:
        sentences = split_brief_into_lines(answer)
        # The last sentences name the clusters that were not read, so they share a line and are never cut.
        lines = [*sentences[:3], *filter(None, [" ".join(sentences[3:])])]
        available_lines = MAX_SHORT_ANSWER_LINES - len(lines) - len(requests) - len(answer.notices) - 3
        references = references[: max(1, min(_MAX_REFERENCE_LINES, available_lines))]
        references += _list_links_of_parts(answer)
        body = [*lines, *requests, *_format_answer_parts(answer), "", *dict.fromkeys(references)]
    else:
        body = [
            *_render_answer_text(answer),
            *requests,
            *(["", *references[:_MAX_REFERENCE_LINES]] if references else []),
        ]
    return [*body, *_format_note(answer), "", *format_answer_notices(answer), footer]


def _list_links_of_parts(answer: Answer) -> list[str]:
    """Return a reference and a URL for each linked page that a part cites, such as a runbook in a wiki."""
    cited_ids = {display_id for part in answer.parts for display_id in part.evidence}
    return [
        line
        for evidence in answer.evidence
        if evidence.id in cited_ids and (url := find_cited_page_url(evidence, answer.answer))
        for line in (_format_short_reference(answer, evidence), url)
    ]


def drop_evidence_named_in_text(answer: Answer, evidence_list: Iterable[Shown]) -> list[Shown]:
    """Leave out evidence from files if a model's text names its files itself, unless a row adds a link."""
    paths = {
        locator.path
        for evidence in answer.evidence
        for locator in evidence.locators
        if isinstance(locator, FileLocator) and locator.path != "."
    }
    if answer.is_built_in or not any(path in answer.answer for path in paths):
        return list(evidence_list)
    return [evidence for evidence in evidence_list if _adds_to_text(answer, evidence)]


def _adds_to_text(answer: Answer, evidence: Shown) -> bool:
    is_file_by_locator = [isinstance(locator, FileLocator) for locator in evidence.locators]
    is_from_files = bool(is_file_by_locator) and all(is_file_by_locator)
    return not is_from_files or find_cited_page_url(evidence, answer.answer) not in answer.answer


def _format_short_reference(answer: Answer, evidence: Shown) -> str:
    if answer.is_built_in:
        return format_evidence_reference(evidence, width=_MAX_REFERENCE_WIDTH)
    from interlock.surfaces.evidence_excerpts import format_evidence_title

    return shorten_with_ellipsis(f"[{evidence.id}] {format_evidence_title(evidence)}", _MAX_REFERENCE_WIDTH)


def render_full_answer(answer: Answer) -> list[str]:
    """Render the answer's text, requested changes, evidence and limits."""
    has_no_model = answer.is_built_in and not answer.notices and describe_answer_author(answer)
    return [
        *_render_answer_text(answer),
        *_format_note(answer),
        *_format_titled_section(
            "Asked for", [format_change_request_line(change) for change in answer.requests]
        ),
        *_format_titled_section(
            "Evidence", [format_evidence_reference(evidence) for evidence in answer.evidence]
        ),
        *_format_titled_section("Limits", answer.limits),
        "",
        f"mode: {answer.mode}{' (no language model is configured)' if has_no_model else ''}",
    ]


def _format_note(answer: Answer) -> list[str]:
    return ["", *answer.note.list_lines()] if answer.note else []


def _format_draft(draft: AnswerDraft) -> list[str]:
    remarks = [*draft.notes, *draft.checks.iter_lines(), *draft.preview.iter_effect_lines()]
    return [draft.heading, *draft.iter_diff_lines(), *remarks, draft.patch_refusal or PATCH_HINT]


def format_answer_notices(answer: Answer) -> list[str]:
    """Return the lines that report that a model failed, or that its answer is truncated or partial."""
    return [escape_invisible_chars(notice, multiline=False) for notice in answer.notices]


def split_sentences(text: str) -> list[str]:
    """Split a paragraph into sentences. Each sentence keeps the citations that follow it."""
    lines = _CITED_SENTENCE_END_PATTERN.sub(r"\1\n", " ".join(text.split())).split("\n")
    merged_sentences: list[str] = []
    for sentence in (
        fragment for line in lines for fragment in _SENTENCE_END_PATTERN.split(line) if fragment
    ):
        if merged_sentences and merged_sentences[-1].count("“") > merged_sentences[-1].count("”"):
            merged_sentences[-1] += f" {sentence}"  # a sentence end inside a quotation does not split it
        else:
            merged_sentences.append(sentence)
    return merged_sentences


def split_brief_into_lines(answer: Answer) -> list[str]:
    """Return the sentences of the answer's brief (its opening summary), or its first line if it has none."""
    return split_sentences(answer.brief) or [answer.answer.split("\n")[0]]


def format_change_request_line(change: Mapping[str, JsonValue]) -> str:
    """Format a requested change as one line: its id, state, action, target and where to see it."""
    link_or_command = change.get("link") or f"interlock show {change.get('id')}"
    line = f"{change.get('id')} {change.get('state')}: {change.get('action')} {change.get('target')} -> {link_or_command}"
    return escape_invisible_chars(line, multiline=False)


def format_evidence_reference(evidence: Shown, width: int = 0) -> str:
    """Format a piece of evidence as one line: its id, the tool call and up to three locations it read.

    If `width` is not 0, the line is cut to that many characters.
    """
    arguments = " ".join(_format_tool_argument(name, value) for name, value in evidence.args.items())
    text = f"[{evidence.id}] {evidence.tool} {arguments}".rstrip()
    if evidence.locators:
        text += f" -> {', '.join(map(_format_locator, evidence.locators[:3]))}"
    if evidence.omitted.bytes:
        text += f" ({evidence.omitted.bytes} bytes left out, handle {evidence.handle})"
    text = escape_invisible_chars(text, multiline=False)
    return text if not width or len(text) <= width else text[: width - 1] + "…"


def find_cited_page_url(evidence: Shown, statement: str) -> str:
    """Return the URL of the page that a statement is based on, or '' if there is no page or it has no URL.

    A search returns several pages. Use the page whose path is in the statement, or else the best-ranked page.
    """
    cited_locators = [
        locator
        for locator in evidence.locators
        if isinstance(locator, FileLocator) and locator.path != "." and locator.path in statement
    ]
    best_locator = next(iter(cited_locators or evidence.locators), None)
    return (
        escape_invisible_chars(best_locator.url, multiline=False)
        if isinstance(best_locator, FileLocator)
        else ""
    )


def _render_answer_text(answer: Answer) -> list[str]:
    if answer.is_built_in:
        return answer.answer.split("\n")
    from interlock.surfaces.terminal_markdown import render_terminal_markdown

    lead, remainder = split_text_at_draft(answer)
    paragraphs = [
        render_terminal_markdown(lead),
        _format_draft(answer.draft) if answer.draft else [],
        render_terminal_markdown(remainder),
        *map(_format_result_table, answer.tables),
        [CORRECTION_HINT] if answer.outdated_runbook else [],
    ]
    return [line for paragraph in paragraphs if paragraph for line in ("", *paragraph)][1:]


def _format_result_table(table: ResultTable) -> list[str]:
    from interlock.surfaces.result_tables import list_csv_hints, render_table_lines

    return [*map(escape_invisible_chars, render_table_lines(table)), *list_csv_hints(table)]


def _format_answer_parts(answer: Answer) -> list[str]:
    """Format the answer's steps, tables and code for a terminal.

    Each part comes after an empty line, under its heading if it has one.
    """
    return [
        escape_invisible_chars(line)
        for part in answer.parts
        for line in ("", *filter(None, [format_part_heading(part)]), *render_part_lines(part, MAX_PART_LINES))
    ]


def describe_answer_author(answer: Answer) -> str:
    """Say which model answered, or that none did. Return '' for `help`, and if a notice says it already."""
    if answer.is_built_in and not (answer.usage.model_calls or answer.evidence):
        return ""
    if not answer.is_built_in:
        return f"by {answer.mode}"
    return "" if answer.notices else "no language model is configured"


def _format_titled_section(title: str, rows: Sequence[str]) -> list[str]:
    return ["", title, *(f"  {row}" for row in rows)] if rows else []


def _format_tool_argument(name: str, value: JsonValue) -> str:
    # A diagnosis takes a whole alert as an argument. Show only its name, which is how people know it.
    return f"{name}={value.get('name', '...')}" if isinstance(value, dict) else f"{name}={value}"


def _format_locator(locator: Locator) -> str:
    if not isinstance(locator, FileLocator):
        return str(locator)
    if locator.path == ".":
        return locator.repository
    end = "" if locator.start_line == locator.end_line else f"-{locator.end_line}"
    return f"{locator.path}:{locator.start_line}{end} {locator.url}".rstrip()
