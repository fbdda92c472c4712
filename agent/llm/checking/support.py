"""Finds the evidence for the values in a model's statements, without calling a model.

A value is supported if the cited evidence or the question contains it, or if it can be counted or
recalculated. If the model cited too little, the evidence that contains the value supports it too.

A cluster's answer that an object, a namespace or a kind does not exist is evidence of its absence. A refusal,
any other error and a partial list prove nothing.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from interlock.agent.answers.citations.arithmetic import (
    Amount,
    derive_amounts,
    derive_durations,
    evaluate_calculation,
    matches_any_amount,
)
from interlock.agent.answers.citations.lookup import (
    IndexedText,
    build_text_index,
    find_missing_values,
    is_reversed_change,
)
from interlock.agent.answers.citations.values import (
    Value,
    extract_checkable_values,
    extract_word_stems,
)
from interlock.agent.answers.claim_support import index_evidence
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.code_values import is_read_line_range
from interlock.core.clock import format_time
from interlock.core.evidence.model import Evidence

_MAX_SMALL_COUNT = 10
"""The largest count that can be made by eye.

The reviewing model checks such a count, as it does a number that is spelled out.
"""
_NEIGHBOUR_DISTANCE = 2
_QUERY_TOOLS = ("sql_query", "metrics_query")
"""Their results are numbers, and only the query says of what."""


@dataclass(frozen=True)
class Statement:
    """A sentence, table row or excerpt line, with the evidence ids that the model cited for it."""

    text: str
    cited_ids: tuple[str, ...]
    calculations: tuple[str, ...] = ()
    nearby_citations: tuple[str, ...] = field(default=(), compare=False)
    """The citations of the surrounding paragraph. They apply if the statement has no citations of its own."""
    context: tuple[str, ...] = ()
    """The earlier texts that may change its meaning. The same words after others are another statement."""


@dataclass
class Support:
    """The values in a statement, the evidence that supports them, and the values that no evidence supports."""

    values: tuple[Value, ...]
    evidence_ids: list[str]
    missing_values: list[Value]
    error: str = ""
    """The reason why the statement fails regardless of the reviewer's verdict."""
    unconfirmed_values: list[str] = field(default_factory=list)
    """The values that only the conversation or a cited query has. They need a reviewer."""
    has_calculation: bool = False
    """Whether the statement gives the right result of a calculation that it shows."""


class SupportFinder:
    """Finds the supporting evidence for the statements of one answer."""

    def __init__(
        self,
        evidence: EvidenceList,
        question: str,
        *,
        english: bool = True,
        now: str = "",
        conversation: str = "",
    ) -> None:
        self._evidence = dict(evidence.list_with_display_ids())
        self._indexed_evidence = {
            evidence_id: index_evidence(evidence_item)
            for evidence_id, evidence_item in evidence.list_with_display_ids()
        }
        self._line_counts = {
            display_id: _list_line_counts(entry) for display_id, entry in evidence.list_with_display_ids()
        }
        last_read_time = max(
            (format_time(evidence_item.taken_at) for _, evidence_item in evidence.list_with_display_ids()),
            default="",
        )
        self._current_time = (now or last_read_time)[11:19]
        self._indexed_question = build_text_index(f"{question}\n{now}\n{last_read_time}")
        self._indexed_conversation = IndexedText(conversation)
        self._is_english = english

    def find_supporting_evidence(self, statements: Sequence[Statement]) -> list[Support]:
        """Return the supporting evidence and the unsupported values of each statement."""
        supports = [self._find_values_in_cited_evidence(statement) for statement in statements]
        answer_evidence_ids = [evidence_id for support in supports for evidence_id in support.evidence_ids]
        # Try the evidence that the answer cites first, then the newest evidence, which is the most specific.
        candidate_ids = list(dict.fromkeys([*answer_evidence_ids, *reversed(self._indexed_evidence)]))
        for statement, support in zip(statements, supports, strict=True):
            self._verify_stated_calculations(statement, support, candidate_ids)
            self._cite_evidence_for_missing_values(statement, support, candidate_ids, include_numbers=False)
        for index, (statement, support) in enumerate(zip(statements, supports, strict=True)):
            self._accept_derivable_numbers(
                support,
                supports[max(index - _NEIGHBOUR_DISTANCE, 0) : index + _NEIGHBOUR_DISTANCE + 1],
                supports,
            )
            self._cite_evidence_for_missing_values(statement, support, candidate_ids, include_numbers=True)
        for (
            support
        ) in supports:  # An answer's summary repeats numbers that are calculated later in the answer.
            self._accept_numbers_supported_elsewhere(support, supports)
        for statement, support in zip(statements, supports, strict=True):
            self._set_aside_given_values(statement, support)
        return supports

    def _find_values_in_cited_evidence(self, statement: Statement) -> Support:
        values = extract_checkable_values(statement.text, english=self._is_english)
        evidence_ids = [
            evidence_id
            for evidence_id in statement.cited_ids or statement.nearby_citations
            if evidence_id in self._indexed_evidence
        ]
        sources = [self._indexed_evidence[evidence_id] for evidence_id in evidence_ids]
        cited_evidence = [self._evidence[evidence_id] for evidence_id in evidence_ids]
        missing_values = [
            value
            for value in find_missing_values(values, [*sources, self._indexed_question])
            if not is_read_line_range(value.text, cited_evidence)
        ]
        support = Support(values, evidence_ids, missing_values)
        if not self._indexed_evidence.keys() >= set(statement.cited_ids):
            support.error = "It cites evidence that does not exist."
        return support

    def _set_aside_given_values(self, statement: Statement, support: Support) -> None:
        """Leave to the reviewer what the author was told, and what its queries selected by, such as `status = 503`."""
        cited_evidence = [self._evidence[evidence_id] for evidence_id in support.evidence_ids]
        queries = [
            build_text_index(str(entry.args.get("query")), echoes=entry.echoes)
            for entry in cited_evidence
            if entry.tool in _QUERY_TOOLS
        ]
        stems = extract_word_stems(statement.text)
        for value in list(support.missing_values):
            is_selected = any(query.has_value(value) for query in queries)
            if is_selected or _contains_value_in_related_line(self._indexed_conversation, value, stems):
                support.missing_values.remove(value)
                support.unconfirmed_values.append(value.text)

    def has_reversed_change_direction(self, statement: Statement, support: Support) -> bool:
        """Return whether a statement reports a change in the wrong direction."""
        return is_reversed_change(
            statement.text, [self._indexed_evidence[evidence_id] for evidence_id in support.evidence_ids]
        )

    def _verify_stated_calculations(
        self, statement: Statement, support: Support, candidate_ids: Sequence[str]
    ) -> None:
        calculated_amounts: list[Amount] = []
        for expression in statement.calculations:
            calculation = evaluate_calculation(expression, self._current_time)
            if calculation is None:
                continue
            calculated_amount, operands = calculation
            support.has_calculation = any(
                matches_any_amount(value, [calculated_amount]) for value in support.values
            )
            operands = [
                operand for operand in operands if not matches_any_amount(operand, calculated_amounts)
            ]
            sources = [
                self._indexed_question,
                *(self._indexed_evidence[evidence_id] for evidence_id in support.evidence_ids),
            ]
            operand_support = Support(
                support.values, support.evidence_ids, find_missing_values(operands, sources)
            )
            self._accept_countable_numbers(operand_support)
            self._cite_evidence_for_missing_values(
                statement, operand_support, candidate_ids, include_numbers=True
            )
            self._set_aside_given_values(statement, operand_support)
            support.unconfirmed_values += operand_support.unconfirmed_values
            if not support.has_calculation and any(value.kind == "number" for value in support.values):
                support.error = (
                    f"`{expression}` is {calculated_amount.size:g}, which the statement does not say."
                )
            if operand_support.missing_values:
                # It may be the answer's own example. Only the reviewer can exempt its operands and its result.
                missing_values = [*support.missing_values, *operand_support.missing_values]
                support.missing_values = list(dict.fromkeys(missing_values))
            else:
                calculated_amounts.append(calculated_amount)
        support.missing_values = [
            value for value in support.missing_values if not matches_any_amount(value, calculated_amounts)
        ]

    def _cite_evidence_for_missing_values(
        self, statement: Statement, support: Support, candidate_ids: Sequence[str], *, include_numbers: bool
    ) -> None:
        stems = extract_word_stems(statement.text)
        for value in [value for value in support.missing_values if include_numbers or value.kind != "number"]:
            for evidence_id in [*support.evidence_ids, *candidate_ids]:
                if _contains_value_in_related_line(self._indexed_evidence[evidence_id], value, stems):
                    support.missing_values.remove(value)
                    if evidence_id not in support.evidence_ids:
                        support.evidence_ids.append(evidence_id)
                    break

    def _accept_derivable_numbers(
        self, support: Support, neighbours: Sequence[Support], all_supports: Sequence[Support]
    ) -> None:
        if not any(value.kind == "number" for value in support.missing_values):
            return
        self._accept_countable_numbers(support)
        for group in ([support], neighbours):
            operands = [value for member in group for value in _list_supported_values(member, "number")]
            _mark_amounts_as_supported(support, list(derive_amounts(operands)))
        clock_times = [
            value.text for member in all_supports for value in _list_supported_values(member, "clock")
        ]
        _mark_amounts_as_supported(
            support, list(derive_durations(filter(None, [*clock_times, self._current_time])))
        )

    def _accept_countable_numbers(self, support: Support) -> None:
        """Remove from the missing values the numbers that can be counted in the evidence.

        These are small counts, the numbers of lines, and of those that contain another value of the statement.
        """
        counts: set[int] = set()
        supported_values = [value for value in support.values if value not in support.missing_values]
        for evidence_id in support.evidence_ids if support.missing_values else ():
            lines = self._indexed_evidence[evidence_id].lines
            counts.update(self._line_counts[evidence_id])
            counts.update(range(min(len(lines), _MAX_SMALL_COUNT) + 1))
            counts.update(sum(line.has_value(value) for line in lines) for value in supported_values)
        support.missing_values = [
            value
            for value in support.missing_values
            if not (value.text.isdecimal() and int(value.text) in counts)
        ]

    def _accept_numbers_supported_elsewhere(self, support: Support, all_supports: Sequence[Support]) -> None:
        for other_support in all_supports if support.missing_values else ():
            supported_numbers = {value.text for value in _list_supported_values(other_support, "number")}
            if reused_values := [
                value for value in support.missing_values if value.text in supported_numbers
            ]:
                support.missing_values = [
                    value for value in support.missing_values if value not in reused_values
                ]
                support.evidence_ids = list(
                    dict.fromkeys([*support.evidence_ids, *other_support.evidence_ids])
                )


def _list_line_counts(evidence: Evidence) -> tuple[int, ...]:
    """Return the number of lines with and without a header, and of the omitted lines, which the title shows."""
    line_count = evidence.full_text.count("\n") + 1
    return line_count, line_count - 1, evidence.omitted_lines


def _contains_value_in_related_line(source: IndexedText, value: Value, stems: frozenset[str]) -> bool:
    """Return whether the evidence contains the value.

    A number occurs somewhere in most evidence, so its line must also share a word with the statement.
    """
    if not source.has_value(value):
        return False
    return value.kind != "number" or any(
        line.has_value(value) and line.stems & stems for line in source.lines
    )


def _list_supported_values(support: Support, kind: str) -> list[Value]:
    if support.error:
        return []
    return [value for value in support.values if value.kind == kind and value not in support.missing_values]


def _mark_amounts_as_supported(support: Support, amounts: Sequence[Amount]) -> None:
    support.missing_values = [
        value for value in support.missing_values if not matches_any_amount(value, amounts)
    ]
