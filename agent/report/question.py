"""Completes the report for a question: after the problems come workloads, changes, a runbook, and what was not read."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.answers.parts import Part, Sentences
from interlock.agent.investigation.names import LIST_TOOL
from interlock.agent.investigation.reader import Reader
from interlock.agent.report import workloads
from interlock.agent.report.reply import (
    Paragraph,
    Reply,
    Section,
    Statement,
)
from interlock.agent.report.runbooks import FoundRunbook, find_runbook, search_runbooks
from interlock.agent.report.subject import Subject
from interlock.core.errors import Unreachable
from interlock.core.text.wording import format_name_list, shorten_with_ellipsis
from interlock.tools.knowledge.pages import GENERIC_PAGE_NOTE

_RUNBOOK_TITLE = "Runbook"
_CLOSEST_TITLE = "The page closest to your words"
_MAX_GAPS, _MAX_GAP_CHARS = 2, 130


def complete_report(
    lead: Reply, text: str, subject: Subject, reader: Reader, *, has_names: bool = False
) -> Reply:
    """Add the workloads, their changes, the runbook for the text and the gaps to the problems in `lead`.

    If the text names its subject, the steps of the problem's own runbook are left to the full form.
    """
    problem_page = next((section for section in lead.sections if section.quoted_path), None)
    runbook = find_runbook(
        reader, text, ["runbook", *subject.namespaces, *(ref.name for ref in subject.workloads)]
    )
    if runbook and (runbook.is_shipped or not runbook.is_clear) and _is_cluster_unreachable(reader):
        runbook = None  # The question then ends with the cluster's error.
    leading_workloads = sorted(subject.workloads, key=lambda ref: ref not in lead.subjects[:1])
    subject = replace(subject, workloads=tuple(leading_workloads))
    is_own_page = bool(runbook and problem_page and runbook.page.path == problem_page.quoted_path)
    is_quoted = runbook is not None and runbook.is_clear and not (has_names and is_own_page)
    # The chart of a suspect already marks the changes of its namespace.
    lists_changes = subject.workloads or not (is_quoted or lead.suggested_actions)
    changes = workloads.list_recent_changes(subject, reader) if lists_changes else ()
    details: tuple[Part | Paragraph, ...] = (*workloads.build_workload_table(subject, reader), *changes)
    if runbook and is_quoted:
        reply = _quote_procedure(lead, runbook, details)
    else:
        reply = _point_to_runbooks(
            replace(lead, parts=(*lead.parts, *details)),
            runbook,
            problem_page,
            was_searched=not search_runbooks(reader, text).error,
        )
    return replace(reply, parts=(*reply.parts, *_list_gaps(reader, text, subject)))


def _is_cluster_unreachable(reader: Reader) -> bool:
    lists = [call for call in reader.calls if call.call.tool == LIST_TOOL]
    return bool(lists) and all(call.error_type and issubclass(call.error_type, Unreachable) for call in lists)


def _quote_procedure(lead: Reply, runbook: FoundRunbook, details: Sequence[Part | Paragraph]) -> Reply:
    """Put the procedure directly below the brief. The problem's commit and chart would distract from it."""
    line = runbook.first_line
    extent = " Only a part of the page is quoted." if runbook.page.omission_facts else ""
    quoted_words = format_name_list([f"“{word}”" for word in runbook.missing_words])
    difference = f", but does not mention {quoted_words}" if quoted_words else ""
    origin = f" It is {GENERIC_PAGE_NOTE}." if runbook.is_shipped else ""
    text = f"{line.path}:{line.number} matches your words{difference}.{origin} Read all of it before you act.{extent}"
    facts = (line.fact, *runbook.page.omission_facts)
    procedure = (
        Paragraph(_RUNBOOK_TITLE, (Statement(text, facts, runbook.missing_words),)),
        *runbook.build_parts(),
    )
    other_problems = [part for part in lead.parts if isinstance(part, Paragraph) and part.title]
    return replace(lead, parts=(*procedure, *other_problems, *details), shows_charts=False)


def _point_to_runbooks(
    reply: Reply, runbook: FoundRunbook | None, problem_page: Section | None, *, was_searched: bool
) -> Reply:
    parts = list(reply.parts)
    if problem_page and problem_page.is_team_page and not any(part.title == _RUNBOOK_TITLE for part in parts):
        pointer = Statement(
            f"A search for this problem finds {problem_page.quoted_path}.", problem_page.facts[:1]
        )
        parts.append(Paragraph(_RUNBOOK_TITLE, (pointer,)))
    if runbook and not (problem_page and problem_page.quoted_path == runbook.page.path):
        line = runbook.first_line
        origin = f", {GENERIC_PAGE_NOTE}" if runbook.is_shipped else ""
        parts.append(
            Paragraph(_CLOSEST_TITLE, (Statement(f"{line.path}:{line.number}{origin}", (line.fact,)),))
        )
        reply = replace(reply, sections=(*reply.sections, runbook.build_section(_CLOSEST_TITLE)))
    elif was_searched and not problem_page:
        parts.append(Paragraph(_RUNBOOK_TITLE, (Statement("No runbook matches your words clearly."),)))
    return replace(reply, parts=tuple(parts))


def _list_gaps(reader: Reader, text: str, subject: Subject) -> tuple[Sentences, ...]:
    """Name what the checks and the search could not read, first what belongs to the named workloads."""
    gaps = [
        gap
        for call in reader.calls
        if call.evidence and call.call.tool == "diagnose" and (call.call.args or not subject.namespaces)
        for gap in call.evidence.gaps
        if gap.is_needed
    ]
    gaps.sort(key=lambda gap: gap.reason in ("absent", "budget"))
    gaps.sort(key=lambda gap: not any(f"{ref.namespace}/{ref.name}" in gap.text for ref in subject.workloads))
    gap_texts = [gap.subject for gap in gaps]
    if error := search_runbooks(reader, text).error:
        gap_texts.insert(0, f"the runbooks ({error})")
    gap_texts = [shorten_with_ellipsis(gap_text, _MAX_GAP_CHARS) for gap_text in dict.fromkeys(gap_texts)]
    if not gap_texts:
        return ()
    more = f"; and {len(gap_texts) - _MAX_GAPS} more" if gap_texts[_MAX_GAPS:] else ""
    return (Sentences(sentences=(f"Not read: {'; '.join(gap_texts[:_MAX_GAPS])}{more}.",)),)
