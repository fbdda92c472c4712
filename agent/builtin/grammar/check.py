"""Checks each clause of a claim against the records of the cited evidence.

A statement about all rows, no rows or N of M rows is checked by counting, if the table is complete.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import pairwise

from interlock.agent.builtin.grammar.clauses import (
    extract_joining_words,
    is_clause_checkable,
    list_clause_splits,
    list_clause_subjects,
    list_content_tokens,
    split_clauses,
)
from interlock.agent.builtin.grammar.facts import extract_sortable_times
from interlock.agent.builtin.grammar.match import (
    is_token_in_record,
    iter_clause_problems,
    list_clause_problems,
)
from interlock.agent.builtin.grammar.model import (
    CitationResult,
    CitedText,
    Clause,
    EvidenceRecord,
    Problem,
    Token,
)
from interlock.agent.builtin.grammar.occurrence import verify_condition_transition
from interlock.agent.builtin.grammar.quantifiers import collect_clause_words
from interlock.agent.builtin.grammar.record_index import build_record_index
from interlock.agent.builtin.grammar.records import merge_evidence_records, split_source_into_records
from interlock.agent.citations.quantities import split_ratio

_MAX_SPLIT_DEPTH = 3
ClauseResult = tuple[list[Problem], EvidenceRecord | None]
_TRUNCATION_PATTERN = re.compile(
    r"\b(?:omitted|truncated|left out|more rows|not shown|\d+ more)\b|\.\.\.|…", re.IGNORECASE
)
_UNIVERSAL_QUANTIFIERS = frozenset({"all", "every", "each", "both"})


def check_claim(text: str, cited: Sequence[CitedText]) -> CitationResult:
    """Check whether the cited evidence supports everything that `text` says.

    If it does not, the result gives the reasons.
    """
    if not cited:
        return CitationResult(False, ("no evidence is cited",))
    if (is_transition_supported := verify_condition_transition(text, cited)) is not None:
        return CitationResult(
            is_transition_supported,
            () if is_transition_supported else (f"no cited object says that '{text}'",),
        )
    clauses = split_clauses(text, frozenset(source.id for source in cited))
    if not any(is_clause_checkable(clause) for clause in clauses):
        return CitationResult(False, ("nothing to check: no number, name, quote or stated fact",))
    sources = tuple(cited)
    reasons: list[str] = []
    for clause in _propagate_container_context(clauses, _collect_container_names(sources)):
        reasons += [
            problem.text for problem in _check_clause_with_splitting(clause, sources, _MAX_SPLIT_DEPTH)[0]
        ]
    return CitationResult(not reasons, tuple(dict.fromkeys(reasons)))


def _collect_container_names(sources: tuple[CitedText, ...]) -> frozenset[str]:
    containers = (
        field.container
        for source in sources
        if source.kind == "object"
        for record in split_source_into_records(source)
        for field in record.fields
    )
    return frozenset(name.lower() for name in containers if name)


def _propagate_container_context(clauses: Iterable[Clause], container_names: frozenset[str]) -> list[Clause]:
    """Assign the container of the previous clause to each clause that names no container.

    This stops when a clause names another object.
    """
    scoped_clauses: list[Clause] = []
    current_container: str | None = None
    for clause in clauses:
        mentioned_containers = [
            token.text.lower() for token in clause.tokens if token.text.lower() in container_names
        ]
        if mentioned_containers or list_clause_subjects(clause):
            current_container = mentioned_containers[-1] if mentioned_containers else None
        scoped_clauses.append(
            replace(clause, container=None if mentioned_containers else current_container or clause.container)
        )
    return scoped_clauses


def _check_clause_with_splitting(clause: Clause, sources: tuple[CitedText, ...], depth: int) -> ClauseResult:
    """Return the problems of a clause and the record that matches it best.

    The list is empty if the evidence supports the clause.

    A clause that is not supported as a whole, and not contradicted, is split in two, at most `depth` times.
    """
    if not is_clause_checkable(clause) and not list_content_tokens(clause):
        return [], None
    unsplit_result = _check_unsplit_clause(clause, sources)
    if (
        not unsplit_result[0]
        or depth == 0
        or any(problem.kind == "contradicted" for problem in unsplit_result[0])
    ):
        return unsplit_result
    for split in list_clause_splits(clause):
        scoped_halves = (replace(half, container=clause.container) for half in split)
        first, second = _propagate_container_context(scoped_halves, _collect_container_names(sources))
        first_result = _check_clause_with_splitting(first, sources, depth - 1)
        second_result = (
            _check_clause_with_splitting(second, sources, depth - 1) if not first_result[0] else first_result
        )
        if (
            not first_result[0]
            and not second_result[0]
            and _are_records_in_time_order(
                extract_joining_words(clause, first, second), first_result[1], second_result[1]
            )
        ):
            return [], second_result[1]
    return unsplit_result


def _check_unsplit_clause(clause: Clause, sources: tuple[CitedText, ...]) -> ClauseResult:
    table_verdicts = {source.id: verify_clause_by_row_count(clause, source) for source in sources}
    if True in table_verdicts.values():
        return [], None
    contradicting_tables = [source for source in sources if table_verdicts[source.id] is False]
    if contradicting_tables and len(contradicting_tables) == len(sources):
        return [
            Problem(
                "contradicted", f"the rows of {contradicting_tables[0].id} do not count up to '{clause.text}'"
            )
        ], None
    sources = tuple(source for source in sources if source not in contradicting_tables)
    best_result: ClauseResult = ([Problem("absent", "the cited evidence is empty")], None)
    contradictions: list[Problem] = []
    for source in sources:
        contradictions += _find_object_contradictions(clause, source)
        for record in split_source_into_records(source):
            best_result = _choose_better_record(clause, record, best_result)
    if not best_result[0]:
        return (contradictions, None) if contradictions else best_result
    merged_record = _merge_mentioned_objects(clause, sources)
    if merged_record is not None and not contradictions and not list_clause_problems(clause, merged_record):
        return [], merged_record
    return _explain_clause_failure(best_result, clause, sources), best_result[1]


def _choose_better_record(clause: Clause, record: EvidenceRecord, best_result: ClauseResult) -> ClauseResult:
    """Return `record` and its problems if it matches better than `best_result`.

    Otherwise return `best_result`.

    The comparison stops as soon as the record cannot be better.
    """
    if best_result[1] is None:
        return list_clause_problems(clause, record), record
    if not best_result[0]:
        return best_result
    best_cost, record_problems = _score_problem_severity(best_result[0]), []
    for problem in iter_clause_problems(clause, record):
        record_problems.append(problem)
        if _score_problem_severity(record_problems) >= best_cost:
            return best_result
    return record_problems, record


def _score_problem_severity(problems: list[Problem]) -> tuple[int, int]:
    return sum(problem.kind == "absent" for problem in problems), len(problems)


def _find_object_contradictions(clause: Clause, source: CitedText) -> list[Problem]:
    """Return the ways in which a cited Kubernetes object contradicts the clause, or an empty list.

    Such a contradiction outweighs support from another source or another container.
    """
    if source.kind != "object":
        return []
    subject_tokens = (*list_clause_subjects(clause), *clause.inherited_subjects)
    for record in split_source_into_records(source):
        is_about_subject = not subject_tokens or any(
            is_token_in_record(token, build_record_index(record)) for token in subject_tokens
        )
        record_problems = list_clause_problems(clause, record) if is_about_subject else []
        if record_problems and all(problem.kind == "contradicted" for problem in record_problems):
            return record_problems
    return []


def _merge_mentioned_objects(clause: Clause, sources: tuple[CitedText, ...]) -> EvidenceRecord | None:
    """Merge the objects that the clause names into one record. Return None if it names fewer than two."""
    words = {token.text.lower() for token in (*clause.tokens, *clause.inherited_subjects)}
    object_records = [
        split_source_into_records(source)[0]
        for source in sources
        if source.kind == "object"
        and source.subject
        and split_source_into_records(source)
        and _extract_subject_names(source.subject) & words
    ]
    return merge_evidence_records(object_records) if len(object_records) > 1 else None


def _extract_subject_names(subject: str) -> set[str]:
    name = subject.rsplit(maxsplit=1)[-1].lower()
    return {name, name.rpartition("/")[2]}


def _explain_clause_failure(
    best_result: ClauseResult, clause: Clause, sources: tuple[CitedText, ...]
) -> list[Problem]:
    """Return the reasons why a clause is not supported.

    Contradictions come first, then terms that no cited source contains. Otherwise the reason is that no
    single record contains all terms.
    """
    record = best_result[1]
    contradictions = [problem for problem in best_result[0] if problem.kind == "contradicted"]
    absent_problems = [problem for problem in best_result[0] if problem.kind == "absent"]
    if record is None or contradictions or not absent_problems:
        return contradictions or best_result[0]
    absent_everywhere = [
        problem
        for problem in absent_problems
        if not _is_missing_token_in_any_record(problem, clause, sources)
    ]
    source_ids = ", ".join(source.id for source in sources)
    if absent_everywhere:
        return [
            Problem("absent", problem.text.rpartition(" in ")[0] + f" in {source_ids}")
            for problem in absent_everywhere
        ]
    unit = "one object" if record.source.kind == "object" else "one line"
    return [Problem("mismatch", f"{source_ids} does not say '{clause.text}' in {unit}")]


def _is_missing_token_in_any_record(problem: Problem, clause: Clause, sources: tuple[CitedText, ...]) -> bool:
    missing_text = problem.text.split("'")[1] if "'" in problem.text else ""
    token = next((candidate for candidate in clause.tokens if candidate.text == missing_text), None)
    if token is None:
        return False
    for source in sources:
        for record_index in map(build_record_index, split_source_into_records(source)):
            if token.quantity and any(
                quantity.supports_claimed_quantity(token.quantity) for quantity, *_ in record_index.quantities
            ):
                return True
            if token.quantity is None and is_token_in_record(token, record_index):
                return True
    return False


def _are_records_in_time_order(
    conjunction: str, first: EvidenceRecord | None, second: EvidenceRecord | None
) -> bool:
    """Return whether the times of two records agree with the conjunction.

    `X before Y` is true if every time in the record of X is before every time in the record of Y.
    """
    if conjunction not in ("before", "after"):
        return True
    first_times, second_times = (
        extract_sortable_times(record) if record else () for record in (first, second)
    )
    if not first_times or not second_times:
        return False
    earlier_times, later_times = (
        (first_times, second_times) if conjunction == "before" else (second_times, first_times)
    )
    return all(earlier < later for earlier, later in pairwise((max(earlier_times), min(later_times))))


def verify_clause_by_row_count(clause: Clause, source: CitedText) -> bool | None:
    """Return whether counting a table's rows supports a clause about all, none or N of M rows.

    Return None if the source is not a complete table, or if the clause names an object or makes no such
    claim.
    """
    if source.kind != "table" or list_clause_subjects(clause):
        return None
    rows = [
        record
        for record in split_source_into_records(source)
        if sum(not field.is_subject for field in record.fields) > 1
    ]
    words = collect_clause_words(clause)
    ratio = next(
        (
            ratio_parts
            for token in clause.tokens
            if token.quantity and (ratio_parts := split_ratio(token.quantity))
        ),
        None,
    )
    if not rows or _TRUNCATION_PATTERN.search(source.text) or "other" in words:
        return None
    if ratio:
        return _count_supporting_rows(clause, rows) == ratio[0] and ratio[1] == len(rows)
    if words & _UNIVERSAL_QUANTIFIERS:
        claimed_counts = [
            int(count)
            for token in clause.tokens
            if token.quantity and (count := token.quantity.to_number()) is not None
        ]
        counts_match = all(count == len(rows) for count in claimed_counts) and (
            "both" not in words or len(rows) == 2
        )
        return counts_match and _count_supporting_rows(clause, rows) == len(rows)
    return _count_supporting_rows(clause, rows) == len(rows) if words & {"no", "none"} else None


def _strip_counts_and_quantifiers(clause: Clause) -> Clause:
    """Return the clause without its counts and quantifiers, so that it can be checked against a single row."""
    tokens: list[Token] = [
        token
        for token in clause.tokens
        if token.quantity is None and token.text.lower() not in _UNIVERSAL_QUANTIFIERS
    ]
    return replace(clause, tokens=tuple(tokens))


def _count_supporting_rows(clause: Clause, rows: Sequence[EvidenceRecord]) -> int:
    row_clause = _strip_counts_and_quantifiers(clause)
    if not any(token.is_predicate or token.kind == "name" for token in row_clause.tokens):
        return -1
    return sum(not list_clause_problems(row_clause, row) for row in rows)
