"""Lays out an answer for a person at a terminal: wrapped between words, with each sentence's evidence ids."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator, Sequence

import click

from interlock.agent.answers.answer import Answer, Shown
from interlock.agent.answers.charts.model import Chart
from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.agent.answers.draft_position import split_text_at_draft
from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.parts import (
    Code,
    Part,
    Sentences,
    Steps,
    Table,
    format_part_heading,
    render_part_lines,
)
from interlock.agent.answers.tables import ResultTable
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.answers import (
    MAX_PART_LINES,
    PATCH_HINT,
    describe_answer_author,
    drop_evidence_named_in_text,
    find_cited_page_url,
    format_change_request_line,
    split_sentences,
)
from interlock.surfaces.cli.terminal_text import get_text_width, should_use_colour, style_line, wrap_line
from interlock.surfaces.evidence_excerpts import format_evidence_title
from interlock.surfaces.log_lines import format_log_line
from interlock.surfaces.text_chart import SOLID_BLOCKS, render_text_chart

_DIFF_COLOURS = {"+": "green", "-": "red", "@": "cyan"}
_MAX_LISTED_EVIDENCE = 6
_BLOCKS_PATTERN = re.compile(f"[{SOLID_BLOCKS}]+")


def lay_out_answer(
    answer: Answer,
    *,
    full: bool,
    hints: Sequence[str] = (),
    shows_author: bool = True,
    shows_charts: bool = True,
) -> list[str]:
    """Return the styled rows of the short or the `full` answer. `hints` say what the reader can do next."""
    paragraphs: list[list[str]] = []
    if answer.is_built_in:
        paragraphs.append(list(_lay_out_brief(answer)))
        paragraphs += [list(_lay_out_part(part, None if full else MAX_PART_LINES)) for part in answer.parts]
    else:
        paragraphs += _lay_out_model_text(answer)
    paragraphs += [list(_lay_out_result(table, shows_chart=shows_charts)) for table in answer.tables]
    if shows_charts:
        paragraphs += map(lay_out_chart, answer.charts if full else answer.charts[:1])
    paragraphs.append(
        [row for change in answer.requests for row in wrap_line(format_change_request_line(change))]
    )
    if full:
        paragraphs += [_lay_out_list(section.title, section.sentences) for section in answer.sections]
        if answer.evidence:
            paragraphs.append(
                [style_line("Evidence", bold=True), *lay_out_evidence_list(answer, answer.evidence)]
            )
        paragraphs.append(_lay_out_list("Limits", answer.limits))
    else:
        paragraphs.append(_lay_out_leading_evidence(answer))
    if answer.note:
        paragraphs.append([row for line in answer.note.list_lines() for row in wrap_line(line)])
    notices = [row for notice in answer.notices for row in wrap_line(notice, colour="yellow")]
    footer = " · ".join(
        filter(None, [*hints, describe_answer_author(answer) if shows_author or answer.notices else ""])
    )
    paragraphs.append([*notices, *(wrap_line(footer, dim=True) if footer else [])])
    return [row for paragraph in paragraphs if paragraph for row in ("", *paragraph)][1:]


def has_hidden_details(answer: Answer) -> bool:
    """Return whether the full form shows more than the short one, which has a language model's whole text."""
    if answer.is_built_in:
        return bool(answer.sections or answer.evidence)
    listed_count = min(len(drop_evidence_named_in_text(answer, answer.evidence)), _MAX_LISTED_EVIDENCE)
    return bool(answer.limits or answer.charts[1:] or len(answer.evidence) > listed_count)


def lay_out_evidence_list(answer: Answer, evidence_list: Sequence[Shown]) -> list[str]:
    """Return a row with the id and the title of each piece of evidence, and one with its page if it has one."""
    id_width = max((len(evidence.id) for evidence in evidence_list), default=0) + 2
    rows = []
    for evidence in evidence_list:
        title = shorten_with_ellipsis(format_evidence_title(evidence), get_text_width() - id_width - 1)
        rows.append(style_line(f"{f'[{evidence.id}]':<{id_width}} {title}", dim=True))
        if url := find_cited_page_url(evidence, answer.answer):
            rows.append(style_line(f"{'':<{id_width}} {url}", dim=True))
    return rows


def lay_out_chart(chart: Chart) -> list[str]:
    """Return the rows of a text chart, or its text alternative if the output's encoding has no block characters."""
    if not (getattr(sys.stdout, "encoding", None) or "utf-8").lower().startswith("utf"):
        return wrap_line(chart.summary)
    rows = render_text_chart(chart, get_text_width())
    if not should_use_colour():
        return rows
    colour = "red" if any(series.is_problem for series in chart.series) else "cyan"
    return [
        *(style_line(row, bold=True) for row in rows[:1]),
        *(_BLOCKS_PATTERN.sub(lambda blocks: click.style(blocks[0], fg=colour), row) for row in rows[1:]),
    ]


def _lay_out_leading_evidence(answer: Answer) -> list[str]:
    """List the evidence whose ids the short answer shows."""
    shown_text = answer.first_paragraph if answer.is_built_in else answer.answer
    shown_ids = {*extract_cited_ids(shown_text), *(name for part in answer.parts for name in part.evidence)}
    shown_ids.update(name for chart in answer.charts[:1] for name in chart.evidence)
    cited_evidence = [evidence for evidence in answer.evidence if evidence.id in shown_ids]
    shown_evidence = drop_evidence_named_in_text(answer, cited_evidence)
    rows = lay_out_evidence_list(answer, shown_evidence[:_MAX_LISTED_EVIDENCE])
    if omitted_evidence := shown_evidence[_MAX_LISTED_EVIDENCE:]:
        rows += wrap_line(f"and {', '.join(evidence.id for evidence in omitted_evidence)}", dim=True)
    return rows


def _lay_out_model_text(answer: Answer) -> list[list[str]]:
    from interlock.surfaces.terminal_markdown import render_terminal_markdown

    lead_rows, remaining_rows = (
        render_terminal_markdown(markdown, width=get_text_width(), styled=should_use_colour())
        for markdown in split_text_at_draft(answer)
    )
    draft_rows = list(_lay_out_draft(answer.draft)) if answer.draft else []
    return [lead_rows, draft_rows, remaining_rows]


def _lay_out_draft(draft: AnswerDraft) -> Iterator[str]:
    yield from wrap_line(draft.heading, bold=True)
    for line in draft.iter_diff_lines():
        yield style_line(line, colour=_DIFF_COLOURS.get(line[:1]))
    for heading, lines in draft.preview.group_effects():
        yield from wrap_line(heading, bold=True)
        yield from (style_line(f"  {line}") for line in lines)
    for remark in (*draft.checks.iter_lines(), *draft.preview.iter_remarks(), *draft.notes):
        yield from wrap_line(remark, colour="yellow")
    yield from wrap_line(draft.patch_refusal or PATCH_HINT, dim=True)


def _lay_out_result(table: ResultTable, *, shows_chart: bool) -> Iterator[str]:
    from interlock.surfaces import result_tables

    for caution in table.cautions:
        yield from wrap_line(caution, colour="yellow")
    if table.chart and shows_chart:
        yield from lay_out_chart(table.chart)
    else:
        heading = result_tables.format_table_heading(table, result_tables.MAX_SHOWN_ROWS)
        yield style_line(f"{heading} [{table.display_id}]", bold=True)
        yield from map(style_line, result_tables.render_aligned_rows(table, result_tables.MAX_SHOWN_ROWS))
    for line in (*result_tables.list_source_lines(table), *result_tables.list_csv_hints(table)):
        yield style_line(line, dim=True)


def _lay_out_brief(answer: Answer) -> Iterator[str]:
    for index, sentence in enumerate(split_sentences(answer.first_paragraph)):
        yield from wrap_line(sentence, bold=index == 0)


def _lay_out_part(part: Part, max_lines: int | None) -> Iterator[str]:
    """Lay out a part. Tables and code are not wrapped, so that columns line up and commands can be copied."""
    if heading := format_part_heading(part):
        yield from wrap_line(heading, bold=True)
    for index, line in enumerate(render_part_lines(part, max_lines)):
        if isinstance(part, Sentences):
            yield from wrap_line(line)
        elif isinstance(part, Steps) and not line.startswith(" "):
            yield from wrap_line(line, indent="   ")
        elif isinstance(part, Code) and (log_line := format_log_line(line)) != line:
            yield from wrap_line(log_line, indent="    ")
        else:
            yield style_line(line, dim=isinstance(part, Table) and index == 0)


def _lay_out_list(title: str, entries: Sequence[str]) -> list[str]:
    rows = [row for entry in entries for row in wrap_line(f"- {entry}", indent="  ")]
    return [style_line(title, bold=True), *rows] if rows else []
