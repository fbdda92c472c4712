"""Decides which statements of a language model are verified, which state no fact, and which fail.

Threat: a model presents a false number or name as a conclusion or as advice.

Mechanism: values are looked up or recalculated without a model, and a reviewing model judges the statement in
a second reading. The author's own label for a statement is ignored.

Guarantee: every value of a verified statement is in its evidence. A value that is in no evidence fails its
statement, unless the reviewer says that this specific value is only proposed, a general term or a name that code
builds, or quotes the evidence's other words for it. A value that only the conversation or a query has
needs the reviewer, and verifies nothing. Only an exact copy of a whole line is verified without the reviewer.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum

from interlock.agent.answers.answer import ClaimKind
from interlock.agent.answers.citations.file_lines import iter_active_lines, strip_line_place
from interlock.agent.answers.citations.sentences import unquote_evidence_line
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.answers.claim_support import index_evidence, is_copy_of_line
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.notes import PAST_INCIDENTS_TOOL, SEARCH_TOOL
from interlock.agent.intake.language import detect_language
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.agent.llm.checking.review_evidence import format_review_evidence, quote_lines
from interlock.agent.llm.checking.second_reading import (
    NOTHING_READ_NOTE,
    Reader,
    Reading,
    ReadingItem,
    Verdict,
    review_statements_with_model,
)
from interlock.agent.llm.checking.support import Statement, Support, SupportFinder
from interlock.core.evidence.model import Evidence

_NESTED_KINDS = ("document", "object", "report")
"""In these kinds of evidence, the words of a statement may belong to another block or to a comment."""
_PROSE_KINDS = ("document", "log")
"""In these kinds of evidence, a word's form or a distant line can change what a line says."""
_QUOTATION_ENDS = ('"', "”", "»")
_CODE_SPAN_PATTERN = re.compile(r"`[^`]+`\.?")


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
    conversation: str = ""
    """What the author was told without an evidence id: earlier turns, records, instructions and errors of tools."""
    _findings: dict[Statement, Finding] = field(default_factory=dict)

    def check_statements(self, statements: Sequence[Statement], answer: str = "") -> list[Finding]:
        """Return the finding for each statement.

        The new statements that cannot be decided without a model go to the reviewing model in one call, with
        the answer's evidence, the conversation, and the whole `answer`.
        """
        is_english = detect_language(" ".join(statement.text for statement in statements)) == "english"
        finder = SupportFinder(
            self.evidence, self.question, english=is_english, now=self.now, conversation=self.conversation
        )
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
            reading = self._review_statements(pending_statements, supports, answer)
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
        answer: str,
    ) -> Reading:
        """Put the statements in doubt to the reviewer. `supports` has all statements of the answer."""
        if self.has_unreadable_review:
            return Reading([None] * len(statements))
        ids_by_text: dict[str, list[str]] = {}
        for statement in statements:
            # Its operands and the text before it may say which line it means.
            for text in (
                statement.text,
                " ; ".join([statement.text, *statement.calculations, *statement.context[-1:]]),
            ):
                ids_by_text.setdefault(text, []).extend(supports[statement].evidence_ids)
        blocks = format_review_evidence(self._select_review_evidence(statements, supports), ids_by_text)
        if self.conversation:
            blocks.append(quote_lines("The conversation:", self.conversation.splitlines()))
        if answer:
            blocks.append(quote_lines("The whole answer. It is not evidence:", answer.splitlines()))
        if not self.evidence.list_with_display_ids():
            blocks.append(NOTHING_READ_NOTE)
        review_items = [_build_review_item(statement, supports[statement]) for statement in statements]
        reading = review_statements_with_model(review_items, self.ask_reviewer, blocks, self.diagnosis)
        self.has_unreadable_review = reading.is_unreadable
        if reading.agrees_with_diagnosis is not None:
            self.agrees_with_diagnosis = reading.agrees_with_diagnosis
        return reading

    def _can_verify_without_review(self, statement: Statement) -> bool:
        if statement.context or self._cites_team_notes(statement.cited_ids):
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
        if statement.context and not needs_quotation:
            return False
        return any(is_copy_of_line(statement.text, evidence) for evidence in cited_evidence)

    def _build_finding_from_verdict(
        self,
        statement: Statement,
        support: Support,
        verdict: Verdict | None,
        answer_evidence_ids: Sequence[str],
    ) -> Finding:
        exemptions = self._list_exempt_values(verdict, support, answer_evidence_ids) if verdict else set()
        if verdict is None and self._is_copy_of_cited_line(statement):
            return Finding(Outcome.VERIFIED, statement.cited_ids)
        if verdict is None and (earlier_failure := self._find_earlier_failure(statement)):
            return earlier_failure
        unsupported_values = [value.text for value in support.missing_values if value.text not in exemptions]
        unsupported_values += [] if verdict else support.unconfirmed_values
        if unsupported_values:
            quoted_values = ", ".join(f"`{value}`" for value in unsupported_values)
            return _build_failed_finding(support, f"No evidence and no calculation gives {quoted_values}.")
        if verdict and not verdict.is_accepted:
            return _build_failed_finding(support, f"A second reading says no. {verdict.reason}".strip())
        if verdict and verdict.decision != "advice" and self.conversation and not answer_evidence_ids:
            return Finding(Outcome.ACCEPTED, kind="general")
        return _classify_unrefuted_statement(support, verdict, answer_evidence_ids)

    def _list_exempt_values(
        self, verdict: Verdict, support: Support, evidence_ids: Sequence[str]
    ) -> set[str]:
        """Other words for a value count only if the answer's evidence contains the reviewer's quotation."""
        sources = list(filter(None, map(self.evidence.find_by_display_id, evidence_ids)))
        exempt_values = verdict.exemptions.keys() - verdict.quotations.keys()
        exempt_values -= {
            value.text
            for value in support.missing_values
            if verdict.exemptions.get(value.text) == "built" and value.kind not in ("code", "name")
        }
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

    def _cites_team_notes(self, display_ids: Iterable[str]) -> bool:
        cited_evidence = filter(None, map(self.evidence.find_by_display_id, display_ids))
        return any(evidence.tool in (SEARCH_TOOL, PAST_INCIDENTS_TOOL) for evidence in cited_evidence)

    def _select_review_evidence(
        self, statements: Sequence[Statement], supports: Mapping[Statement, Support]
    ) -> dict[str, Evidence]:
        """Return the answer's evidence and the chat. Any result may contradict a note, so a note brings them all."""
        answer_ids = {display_id for support in supports.values() for display_id in support.evidence_ids}
        needs_all = any(self._cites_team_notes(supports[statement].evidence_ids) for statement in statements)
        return {
            display_id: evidence
            for display_id, evidence in self.evidence.list_with_display_ids()
            if needs_all or display_id in answer_ids or evidence.tool == CHAT_TOOL
        }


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
    is_derived = verdict.quotations or support.unconfirmed_values or "built" in verdict.exemptions.values()
    if verdict.decision == "inference" or is_derived:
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
    return replace(statement, context=())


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


def _build_review_item(statement: Statement, support: Support) -> ReadingItem:
    notes = [f" (calculated as {expression})" for expression in statement.calculations]
    notes += (f" (only the conversation or a query has `{value}`)" for value in support.unconfirmed_values)
    missing_values = [value.text for value in support.missing_values]
    return ReadingItem(statement.text + "".join(notes), support.evidence_ids, missing_values)


def _build_failed_finding(support: Support, reason: str) -> Finding:
    return Finding(Outcome.FAILED, tuple(support.evidence_ids), reason=reason)
