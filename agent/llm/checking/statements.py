"""Decides which statements of a language model are verified, which state no fact, and which fail.

Threat: a model presents a false number or name as a conclusion or as advice.

Mechanism: values are looked up or recalculated without a model, and a reviewing model judges the statement in
a second reading. The author's own label for a statement is ignored.

Guarantee: every value of a verified statement is in its evidence. A value that is in no evidence fails its
statement, unless the reviewer says that this specific value is only proposed or is a general term, or quotes the
evidence's other words for it. Only an exact copy of a whole line is verified without the reviewer.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

from interlock.agent.answers.answer import ClaimKind
from interlock.agent.answers.citations.file_lines import iter_active_lines, strip_line_place
from interlock.agent.answers.citations.sentences import unquote_evidence_line
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.answers.claim_support import index_evidence, is_copy_of_line
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.intake.language import detect_language
from interlock.agent.llm.checking.note_conflicts import cites_team_notes, format_competing_evidence
from interlock.agent.llm.checking.review_lines import (
    MAX_SHOWN_LIMITS,
    ReviewBudget,
    list_supporting_lines,
    select_review_lines,
)
from interlock.agent.llm.checking.second_reading import (
    NOTHING_READ_NOTE,
    Reader,
    Reading,
    ReadingItem,
    Verdict,
    review_statements_with_model,
)
from interlock.agent.llm.checking.support import Statement, Support, SupportFinder
from interlock.agent.llm.evidence_text import format_tool_call
from interlock.core.clock import format_time
from interlock.core.evidence.gaps import format_unread
from interlock.core.evidence.model import Evidence
from interlock.core.text.repeated_paths import drop_repeated_paths
from interlock.core.text.wording import shorten_with_ellipsis

_NESTED_KINDS = ("document", "object", "report")
"""In these kinds of evidence, the words of a statement may belong to another block or to a comment."""
_PROSE_KINDS = ("document", "log")
"""In these kinds of evidence, a word's form or a distant line can change what a line says."""
_QUOTATION_ENDS = ('"', "”", "»")
_CODE_SPAN_PATTERN = re.compile(r"`[^`]+`\.?")
_MAX_REPEATED_LEAD_IN_LENGTH = 80
_MAX_PRECEDING_STATEMENTS = 2


class Outcome(Enum):
    """The result of checking a statement."""

    VERIFIED = "verified"
    ACCEPTED = "accepted"
    """The statement is advice or a reasonable conclusion.

    It gets no warning mark and is not reported as verified.
    """
    NOT_CHECKED = "not checked"
    """The statement's values are in the evidence, but no model reviewed it."""
    FAILED = "failed"


@dataclass(frozen=True)
class Finding:
    """The outcome for one statement and the evidence that it was checked against.

    `reason` explains a failure to the model.
    """

    outcome: Outcome
    evidence_ids: tuple[str, ...] = ()
    kind: ClaimKind = "observation"
    reason: str = ""


@dataclass
class StatementChecker:
    """Checks the answers to one question. A statement that returns in the same context keeps its finding.

    `diagnosis` is the conclusion of the automatic checks. The reviewer says whether the answer agrees with
    that conclusion.
    """

    evidence: EvidenceList
    ask_reviewer: Reader = lambda _: ""
    question: str = ""
    diagnosis: str = ""
    agrees_with_diagnosis: bool | None = None
    has_unreadable_review: bool = False
    now: str = ""
    """The time that the answer's author was given. Without it, that of the newest evidence applies."""
    _findings: dict[Statement, Finding] = field(default_factory=dict)

    def check_statements(
        self, statements: Sequence[Statement], code_blocks: Sequence[str] = ()
    ) -> list[Finding]:
        """Return the finding for each statement.

        The new statements that cannot be decided without a model go to the reviewing model in one call, with
        their lines of evidence and the answer's commands and diffs.
        """
        is_english = detect_language(" ".join(statement.text for statement in statements)) == "english"
        finder = SupportFinder(self.evidence, self.question, english=is_english, now=self.now)
        supports = dict(zip(statements, finder.find_supporting_evidence(statements), strict=True))
        answer_evidence_ids = [
            evidence_id for support in supports.values() for evidence_id in support.evidence_ids
        ]
        pending_statements: list[Statement] = []
        for statement, support in supports.items():
            if statement in self._findings:
                continue
            if support.error:
                self._findings[statement] = _build_failed_finding(support, support.error)
            elif self._can_verify_without_review(statement):
                self._findings[statement] = Finding(Outcome.VERIFIED, statement.cited_ids)
            else:
                pending_statements.append(statement)
        if pending_statements:
            reading = self._review_statements(pending_statements, supports, code_blocks)
            verdicts = dict(zip(pending_statements, reading.verdicts, strict=True))
            for statement in pending_statements:
                support = supports[statement]
                finding = self._build_finding_from_verdict(
                    statement, support, verdicts[statement], answer_evidence_ids
                )
                if finding.outcome is Outcome.VERIFIED and finder.has_reversed_change_direction(
                    statement, support
                ):
                    finding = _build_failed_finding(support, "The evidence shows the opposite change.")
                self._findings[statement] = finding
        return [self._findings[statement] for statement in statements]

    def _review_statements(
        self,
        statements: Sequence[Statement],
        supports: Mapping[Statement, Support],
        code_blocks: Sequence[str],
    ) -> Reading:
        """Put the statements in doubt to the reviewer. `supports` has all statements of the answer, in order."""
        if self.has_unreadable_review:
            return Reading([None] * len(statements))
        blocks = self._format_evidence_for_review(statements, supports)
        blocks += map(_format_code_for_review, code_blocks)
        if not self.evidence.list_with_display_ids():
            blocks.append(NOTHING_READ_NOTE)
        settled_statements = [statement for statement in supports if statement not in statements]
        if self.diagnosis and settled_statements:
            # Only the whole answer shows whether it agrees with the diagnosis.
            blocks.append(_format_settled_statements(settled_statements))
        preceding_texts = _collect_preceding_texts(list(supports), statements)
        review_items: list[ReadingItem] = []
        for index, statement in enumerate(statements):
            lead_ins = _list_new_lead_ins(statement, statements[index - 1] if index else None)
            preceding_text = preceding_texts[statement]
            review_items.append(_build_review_item(statement, supports[statement], preceding_text, lead_ins))
        reading = review_statements_with_model(review_items, self.ask_reviewer, blocks, self.diagnosis)
        self.has_unreadable_review = reading.is_unreadable
        if reading.agrees_with_diagnosis is not None:
            self.agrees_with_diagnosis = reading.agrees_with_diagnosis
        return reading

    def _can_verify_without_review(self, statement: Statement) -> bool:
        if statement.lead_ins or cites_team_notes(statement.cited_ids, self.evidence):
            return False
        return self._is_copy_of_cited_line(statement)

    def _is_copy_of_cited_line(self, statement: Statement) -> bool:
        cited_evidence = list(filter(None, map(self.evidence.find_by_display_id, statement.cited_ids)))
        if _is_only_names(statement.text):
            return False
        needs_quotation = any(evidence.kind in _PROSE_KINDS for evidence in cited_evidence)
        if needs_quotation and not _has_quotation_form(statement.text):
            return False
        if any(evidence.kind in _NESTED_KINDS for evidence in cited_evidence):
            return any(_is_copy_of_active_line(statement, evidence) for evidence in cited_evidence)
        if statement.lead_ins and not needs_quotation:
            return False
        return any(is_copy_of_line(statement.text, evidence) for evidence in cited_evidence)

    def _build_finding_from_verdict(
        self,
        statement: Statement,
        support: Support,
        verdict: Verdict | None,
        answer_evidence_ids: Sequence[str],
    ) -> Finding:
        exemptions = self._list_exempt_values(verdict, answer_evidence_ids) if verdict else set()
        if verdict is None and self._is_copy_of_cited_line(statement):
            return Finding(Outcome.VERIFIED, statement.cited_ids)
        if verdict is None and (earlier_failure := self._find_earlier_failure(statement)):
            return earlier_failure
        unsupported_values = [value.text for value in support.missing_values if value.text not in exemptions]
        unsupported_values += [] if verdict else support.guessed_names
        if unsupported_values:
            quoted_values = ", ".join(f"`{value}`" for value in unsupported_values)
            return _build_failed_finding(support, f"No evidence and no calculation gives {quoted_values}.")
        if verdict and not verdict.is_accepted:
            return _build_failed_finding(support, f"A second reading says no. {verdict.reason}".strip())
        return _classify_unrefuted_statement(support, verdict, answer_evidence_ids)

    def _list_exempt_values(self, verdict: Verdict, evidence_ids: Sequence[str]) -> set[str]:
        """Other words for a value count only if the answer's evidence contains the reviewer's quotation."""
        sources = list(filter(None, map(self.evidence.find_by_display_id, evidence_ids)))
        exempt_values = verdict.exemptions.keys() - verdict.quotations.keys()
        for value, quotation in verdict.quotations.items():
            has_words = any(map(str.isalnum, quotation))
            if has_words and any(index_evidence(source).has_quotation(quotation) for source in sources):
                exempt_values.add(value)
        return exempt_values

    def _find_earlier_failure(self, statement: Statement) -> Finding | None:
        """A new context alone does not clear a statement that failed."""
        for earlier_statement, finding in self._findings.items():
            is_same = _drop_context(earlier_statement) == _drop_context(statement)
            if is_same and finding.outcome is Outcome.FAILED:
                return finding
        return None

    def _format_evidence_for_review(
        self, statements: Sequence[Statement], supports: Mapping[Statement, Support]
    ) -> list[str]:
        """Return a text block for each piece of the answer's evidence that bears on the statements."""
        answer_ids = {evidence_id for support in supports.values() for evidence_id in support.evidence_ids}
        answer_evidence = {
            evidence_id: evidence
            for evidence_id, evidence in self.evidence.list_with_display_ids()
            if evidence_id in answer_ids
        }
        budget = ReviewBudget(len(answer_evidence))
        reserved_lines = {
            evidence_id: budget.reserve_lines(
                _collect_supporting_lines(evidence_id, evidence, statements, supports)
            )
            for evidence_id, evidence in answer_evidence.items()
        }
        blocks_by_id = {}
        for evidence_id, evidence in sorted(answer_evidence.items(), key=lambda pair: len(pair[1].full_text)):
            citing_texts = [
                statement.text
                for statement in statements
                if evidence_id in (supports[statement].evidence_ids or answer_ids)
            ]
            lines = select_review_lines(
                evidence,
                citing_texts,
                [statement.text for statement in statements if statement.text not in citing_texts],
                required_lines=reserved_lines[evidence_id],
                max_characters=budget.next_share,
            )
            budget.spend_share(lines, reserved_lines[evidence_id])
            if lines or citing_texts:
                blocks_by_id[evidence_id] = _format_evidence_block(evidence_id, evidence, lines)
        blocks = [blocks_by_id[evidence_id] for evidence_id in answer_evidence if evidence_id in blocks_by_id]
        note_statements = [
            statement.text
            for statement in statements
            if cites_team_notes(supports[statement].evidence_ids, self.evidence)
        ]
        if note_statements:
            blocks.append(format_competing_evidence(note_statements, self.evidence))
        return blocks


def _collect_supporting_lines(
    evidence_id: str,
    evidence: Evidence,
    statements: Sequence[Statement],
    supports: Mapping[Statement, Support],
) -> list[str]:
    """A statement's parent says which line it means, and its operands need their lines too."""
    lines = []
    for statement in statements:
        if evidence_id in supports[statement].evidence_ids:
            context = " ; ".join([statement.text, *statement.calculations, *statement.lead_ins[-1:]])
            lines += list_supporting_lines(evidence, dict.fromkeys([statement.text, context]))
            lines += [line.text for line in supports[statement].name_lines if line.source_id == evidence_id]
    return lines


def _classify_unrefuted_statement(
    support: Support, verdict: Verdict | None, answer_evidence_ids: Sequence[str]
) -> Finding:
    if verdict and verdict.decision == "advice":
        return Finding(Outcome.ACCEPTED, tuple(support.evidence_ids), "advice")
    evidence_ids = tuple(dict.fromkeys(support.evidence_ids or answer_evidence_ids))
    if verdict and not evidence_ids and support.has_calculation:
        return Finding(Outcome.ACCEPTED, kind="general")
    if not evidence_ids:
        return _build_failed_finding(support, "It cites nothing.")
    if verdict is None:
        return Finding(Outcome.NOT_CHECKED, evidence_ids)
    if verdict.decision == "inference" or verdict.quotations:
        return Finding(Outcome.ACCEPTED, evidence_ids, "conclusion")
    if verdict.exemptions:
        return Finding(
            Outcome.ACCEPTED,
            evidence_ids,
            "advice" if "proposed" in verdict.exemptions.values() else "general",
        )
    return Finding(Outcome.VERIFIED, evidence_ids)


def _is_only_names(text: str) -> bool:
    """A name alone takes its meaning from the text around it."""
    names = {value.text for value in extract_checkable_values(text) if value.kind in ("code", "name")}
    words = [word.strip("`.,;:()~") for word in text.split()]
    return len(words) == 1 or all(word in names or not any(map(str.isalnum, word)) for word in words)


def _has_quotation_form(text: str) -> bool:
    return text.removesuffix(".").endswith(_QUOTATION_ENDS) or bool(_CODE_SPAN_PATTERN.fullmatch(text))


def _drop_context(statement: Statement) -> Statement:
    return replace(statement, lead_ins=(), earlier_sentences=())


def _is_copy_of_active_line(statement: Statement, evidence: Evidence) -> bool:
    """A copy without its place does not count in a context, which may assign it to another block."""
    copied_text = unquote_evidence_line(statement.text) or statement.text
    lines = list(iter_active_lines(evidence.full_text))
    if evidence.kind == "object":
        copied_text = copied_text.removeprefix(f"{evidence.subject}: ")
    if statement == _drop_context(statement):
        lines += [strip_line_place(line) for line in lines]
    elif evidence.kind != "report":
        lines = [line for line in lines if strip_line_place(line) != line]
    return _normalize_line(copied_text) in map(_normalize_line, lines)


def _normalize_line(line: str) -> str:
    words = line.replace("`", "").split()
    return " ".join(words).removesuffix(".")


def _collect_preceding_texts(
    all_statements: Sequence[Statement], reviewed_statements: Sequence[Statement]
) -> dict[Statement, str]:
    """Return the text that each reviewed statement may refer to, and that is no item of the review."""
    preceding_texts = {}
    skipped_texts: list[str] = []
    for statement in all_statements:
        if statement in reviewed_statements:
            preceding_texts[statement] = " ".join(skipped_texts[-_MAX_PRECEDING_STATEMENTS:])
            skipped_texts = []
        else:
            skipped_texts.append(statement.text)
    return preceding_texts


def _format_evidence_block(evidence_id: str, evidence: Evidence, lines: Sequence[str]) -> str:
    """Format lines of evidence with the call that produced them and its limits."""
    subject_suffix = f", about {evidence.subject}" if evidence.subject else ""
    title = f"{evidence_id} is {format_tool_call(evidence)}{subject_suffix}, read at {format_time(evidence.taken_at)}:"
    limits = (f"({format_unread(limit)})" for limit in evidence.limits[:MAX_SHOWN_LIMITS])
    if evidence.kind == "document":
        lines = list(drop_repeated_paths(lines))
    return "\n| ".join([title, *lines, *limits])


def _format_settled_statements(statements: Sequence[Statement]) -> str:
    title = "The rest of the answer, for item D only. It is not evidence:"
    return "\n| ".join([title, *(statement.text for statement in statements)])


def _format_code_for_review(code: str) -> str:
    return "\n| ".join(["The answer proposes this code. It is not evidence:", *code.splitlines()])


def _list_new_lead_ins(statement: Statement, previous: Statement | None) -> tuple[str, ...]:
    """Return the lead-ins of a statement, or only the nearest one if the previous item shows them."""
    if previous and statement.lead_ins in (previous.lead_ins, (*previous.lead_ins, previous.text)):
        nearest_lead_ins = statement.lead_ins[-1:]
        return tuple(shorten_with_ellipsis(text, _MAX_REPEATED_LEAD_IN_LENGTH) for text in nearest_lead_ins)
    return statement.lead_ins


def _build_review_item(
    statement: Statement, support: Support, preceding_text: str, lead_ins: Sequence[str]
) -> ReadingItem:
    calculation_notes = "".join(f" (calculated as {expression})" for expression in statement.calculations)
    missing_values = [value.text for value in support.missing_values]
    return ReadingItem(
        statement.text + calculation_notes,
        support.evidence_ids,
        missing_values,
        preceding_text=preceding_text,
        lead_ins=lead_ins,
    )


def _build_failed_finding(support: Support, reason: str) -> Finding:
    return Finding(Outcome.FAILED, tuple(support.evidence_ids), reason=reason)
