"""Checks a rendered reply against its evidence, and builds the answer text.

Threat: a sentence of the brief claims more than its facts do. Mechanism: each fact is checked against the
evidence that it cites. Each number, name, time and quotation in a sentence must appear in its facts or in
their evidence. A time of day or a relative time (`22 minutes ago`) must match a timestamp there. Guarantee: a
sentence with any other value is marked as unverified.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from functools import cache

from interlock.agent.answers.answer import UNVERIFIED_PREFIX, CheckedReply, ClaimOut
from interlock.agent.answers.citations.lookup import (
    IndexedText,
    find_missing_values,
    normalize_line_for_comparison,
)
from interlock.agent.answers.citations.sentences import quote_evidence_line
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.parts import Part, Sentences, redact_answer_part, render_part_markdown
from interlock.agent.investigation.calls import CompletedCall, Fact
from interlock.agent.investigation.diagnosis import parse_diagnosis
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.agent.report.cautions import annotate_parts, describe_quoted_commands
from interlock.agent.report.claim_support import is_supported_by_citations
from interlock.agent.report.reply import Paragraph, Reply, Section, Statement, select_brief
from interlock.core.clock import format_time
from interlock.core.formats.json_view import iter_json_strings
from interlock.core.text.wording import (
    format_time_ago,
    format_time_of_day,
    parse_time_or_none,
    shorten_with_ellipsis,
)
from interlock.tools.tool import ToolCall

_MAX_PARTIAL_REPLY_LINES = 8
_TIMESTAMP_PATTERN = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)")
_CLOCK_TIME_PATTERN = re.compile(r"\d\d:\d\d UTC(?: on \d{1,2} [A-Z][a-z]{2})?")
_RELATIVE_TIME_PATTERN = re.compile(r"\d+ (?:seconds?|minutes?|hours?|days?) ago")
_EXEMPT_TEXT_PATTERN = re.compile(
    r"and \d+ more|the last \d+ (?:second|minute|hour|day)s?|[\w.-]{1,253}…|[`\"]"
)
"""Matches text that needs no evidence: Interlock's own counts and time windows, truncated words, and quote
marks around text that is not a quotation.
"""
_CURLY_QUOTE_PATTERN = re.compile(r"“([^”]+)”")
_STRAIGHT_QUOTE_PATTERN = re.compile(r'"([^"]{12,})"')


def verify_and_render_reply(
    reply: Reply,
    evidence_list: EvidenceList,
    now: datetime,
    redact: Callable[[str], str],
    contexts: ClusterContexts | None = None,
) -> CheckedReply:
    """Check a reply against its evidence, and return its text, short summary (brief) and claims.

    `redact` is applied again here, because a secret may become recognizable only after the fields of a result
    are joined into a sentence.
    """
    redact = cache(redact)
    brief_sentences = [
        (
            redact(_prefix_if_unverified(statement, evidence_list, now)),
            _list_cited_display_ids(statement.facts),
        )
        for statement in select_brief(reply)
    ]
    paragraphs = [part for part in reply.parts if isinstance(part, Paragraph)]
    statements = [*reply.statements, *(statement for part in paragraphs for statement in part.statements)]
    all_facts = [fact for statement in statements for fact in statement.facts]
    all_facts += [fact for section in reply.sections for fact in section.facts]
    claims: dict[str, ClaimOut] = {}
    for fact in all_facts:
        if fact.text not in claims:
            claims[fact.text] = _build_checked_claim(replace(fact, text=redact(fact.text)), evidence_list)
    contexts = contexts or ClusterContexts()
    redacted_parts = [
        redact_answer_part(_check_part(part, evidence_list, now), redact) for part in reply.parts
    ]
    parts = tuple(annotate_parts(redacted_parts, contexts))
    first_paragraph = " ".join(_append_citations(text, display_ids) for text, display_ids in brief_sentences)
    sections = tuple(_render_deduplicated_sections(reply.sections, claims, contexts))
    section_texts = ("\n- ".join([f"{section.title}:", *section.sentences]) for section in sections)
    return CheckedReply(
        brief=" ".join(text for text, _ in brief_sentences),
        text="\n\n".join((first_paragraph, *map(render_part_markdown, parts), *section_texts)),
        claims=list(claims.values()),
        subjects=tuple(map(str, reply.subjects)),
        parts=parts,
        sections=sections,
        diagnosis_id=reply.diagnosis_id,
        commands=reply.commands,
        rejects_diagnosis=not reply.has_problems,
        shows_charts=reply.shows_charts,
        suggested_actions=reply.suggested_actions,
        suggestion_reason="This rollout is the main suspect: the symptom began shortly after it.",
    )


def _check_part(part: Part | Paragraph, evidence_list: EvidenceList, now: datetime) -> Part:
    if not isinstance(part, Paragraph):
        return part
    sentences = tuple(_prefix_if_unverified(statement, evidence_list, now) for statement in part.statements)
    display_ids = _list_cited_display_ids([fact for statement in part.statements for fact in statement.facts])
    return Sentences(title=part.title, sentences=sentences, evidence=display_ids)


def build_partial_reply(evidence_list: EvidenceList, stop_reason: str) -> Reply:
    """Build the best possible reply from the evidence that was read before a budget ended the question."""
    stop_statement = Statement(f"I stopped early: {stop_reason}.")
    for display_id, evidence in reversed(evidence_list.list_with_display_ids()):
        if evidence.tool == "diagnose":
            call = CompletedCall(
                ToolCall(evidence.tool, evidence.args),
                display_id,
                evidence,
                display_ids=evidence_list.get_display_id_map(),
            )
            claims = parse_diagnosis(call).claims
            facts = tuple(fact for role in claims if role != "timeline" for fact in claims[role])
            summary = Statement(
                shorten_with_ellipsis(call.data.get_text("verdict", "summary"), 380), facts[:6]
            )
            return Reply(
                (summary, stop_statement),
                sections=(Section("What was found", facts),),
                diagnosis_id=display_id,
                has_problems=True,
            )
    sections = tuple(
        Section(
            f"{evidence.tool} [{display_id}]",
            tuple(
                Fact(quote_evidence_line(line), (display_id,))
                for line in evidence.text.split("\n")[:_MAX_PARTIAL_REPLY_LINES]
                if line.strip()
            ),
        )
        for display_id, evidence in evidence_list.list_with_display_ids()
    )
    return Reply(
        (stop_statement, Statement("What was read until then follows, unjudged.")), sections=sections
    )


def _list_cited_display_ids(facts: Sequence[Fact]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(display_id for fact in facts for display_id in fact.evidence))


def _prefix_if_unverified(statement: Statement, evidence_list: EvidenceList, now: datetime) -> str:
    """Return a statement's text, marked as unverified if it has a value that its sources lack.

    The sources are its facts, their evidence and its derived values. A statement without facts is not
    checked.
    """
    if not statement.facts:
        return statement.text
    cited_evidence = [
        evidence
        for display_id in _list_cited_display_ids(statement.facts)
        if (evidence := evidence_list.find_by_display_id(display_id))
    ]
    source_texts = [
        *(fact.text for fact in statement.facts),
        *(
            f"{evidence.subject} {' '.join(iter_json_strings(evidence.args))} {evidence.full_text}"
            for evidence in cited_evidence
        ),
        *map(_format_derived_value, statement.derived_values),
    ]
    quotable_texts = (text for evidence in cited_evidence for text in iter_json_strings(evidence.data))
    return (
        statement.text
        if is_grounded_in_sources(statement.text, source_texts, now, quotable_texts)
        else UNVERIFIED_PREFIX + statement.text
    )


def _build_checked_claim(fact: Fact, evidence_list: EvidenceList) -> ClaimOut:
    all_evidence = [evidence for _, evidence in evidence_list.list_with_display_ids()]
    citations = list(filter(None, map(evidence_list.find_by_display_id, fact.evidence)))
    return ClaimOut(
        text=fact.text,
        evidence=list(fact.evidence),
        verified=is_supported_by_citations(fact.text, citations, all_evidence),
    )


def _render_deduplicated_sections(
    sections: Sequence[Section], claims: dict[str, ClaimOut], contexts: ClusterContexts
) -> Iterator[Sentences]:
    """Yield each section as sentences with citations, omitting facts that an earlier section already
    contains.
    """
    remaining_claims = dict(claims)
    for section in sections:
        section_claims = [
            (fact, remaining_claims.pop(fact.text)) for fact in section.facts if fact.text in remaining_claims
        ]
        lines = [
            f"{'' if claim.verified else UNVERIFIED_PREFIX}{_append_citations(claim.text, fact.evidence)}"
            for fact, claim in section_claims
        ]
        if lines and (warning := describe_quoted_commands(section.quoted_markdown, contexts)):
            lines.insert(0, warning)
        if lines:
            yield Sentences(title=section.title, sentences=tuple(lines))


def _append_citations(text: str, display_ids: Sequence[str]) -> str:
    return f"{text} [{', '.join(display_ids)}]" if display_ids else text


def _format_derived_value(value: int | datetime | str) -> str:
    return format_time(value) if isinstance(value, datetime) else str(value)


def is_grounded_in_sources(
    text: str, source_texts: Iterable[str], now: datetime, quotable_texts: Iterable[str] = ()
) -> bool:
    """Return whether the numbers, names, times and quotations in `text` appear in `source_texts`.

    A quotation may instead appear in `quotable_texts`. A time of day or a relative time must match a
    timestamp in the sources. Text that matches `_EXEMPT_TEXT_PATTERN`, such as `and 3 more`, is not checked.
    """
    source_index = IndexedText(" ".join(" ".join(source.split()) for source in source_texts))
    get_quotable_index = cache(
        lambda: IndexedText("\n".join(map(normalize_line_for_comparison, quotable_texts)))
    )

    def is_quotation_in_sources(quotation: str) -> bool:
        return source_index.has_quotation(quotation) or get_quotable_index().has_quotation(quotation)

    if not all(map(is_quotation_in_sources, _CURLY_QUOTE_PATTERN.findall(text))):
        return False
    # Times and numbers inside a quotation belong to the quoted source, so they are not checked separately.
    unquoted_text = _STRAIGHT_QUOTE_PATTERN.sub(
        lambda match: " " if is_quotation_in_sources(match[1]) else match[0],
        _CURLY_QUOTE_PATTERN.sub(" ", text),
    )
    source_times = [
        timestamp
        for raw_timestamp in set(_TIMESTAMP_PATTERN.findall(source_index.text))
        if (timestamp := parse_time_or_none(raw_timestamp))
    ]
    if not _has_only_supported_times(unquoted_text, source_times, now):
        return False
    remaining_text = _EXEMPT_TEXT_PATTERN.sub(
        " ", _RELATIVE_TIME_PATTERN.sub(" ", _CLOCK_TIME_PATTERN.sub(" ", unquoted_text))
    )
    return not find_missing_values(extract_checkable_values(remaining_text, english=False), [source_index])


def _has_only_supported_times(text: str, times: list[datetime], now: datetime) -> bool:
    clock_times, relative_times = (
        {format_time_of_day(timestamp, now) for timestamp in times},
        {format_time_ago(timestamp, now) for timestamp in times},
    )
    return (
        set(_CLOCK_TIME_PATTERN.findall(text)) <= clock_times
        and set(_RELATIVE_TIME_PATTERN.findall(text)) <= relative_times
    )
