"""Checks that a sentence with a timestamp matches the single occurrence that has this timestamp.

Threat: the time, count and words of a sentence are all in the evidence, but each belongs to a different
event.

Mechanism: the record for each timestamp is extracted (a condition, a termination, a run, an event or a log
line). The other facts of the sentence must be in that record.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from interlock.agent.builtin.grammar.model import CitedText

_TIMESTAMP_PATTERN = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?=[.Z+-])")
_PATH_VALUE_PATTERN = re.compile(r"^(?P<path>\S+): (?P<value>.*)$")
_TRANSITION_PATTERN = re.compile(
    r"^(?:(?P<before>\S+Z) )?Condition (?P<type>\w+) of (?P<whom>[A-Z]\w+ \S+) changed to (?P<status>\w+)(?: at (?P<after>\S+Z))?\.?$"
)
_QUOTE_PATTERN = re.compile(r"“([^”]+)”|\"([^\"]+)\"")
_FACT_PATTERN = re.compile(r"\b\d+ of \d+\b|(?<![\w./-])\d+(?![\w/-])|\b[A-Z][a-z]+[A-Z]\w+\b")
"""Matches ratios, plain numbers and reasons.

It skips object names, because the cited object already identifies itself.
"""
_KIND_PREFIX_PATTERN = re.compile(r"\b[A-Z]\w+ (?=[\w.-]+/[\w.-]+)")
"""Matches the kind before a name, so that `CronJob` in `CronJob shop/report` is not read as a reason."""
_CLAUSE_BOUNDARY_PATTERN = re.compile(r", | and (?=(?:is|was|has|had)\b)")


@dataclass(frozen=True)
class Occurrence:
    """Something that happened at one time, with the full text of its record."""

    at: str
    record_text: str


def iter_dated_occurrences(source: CitedText) -> Iterator[Occurrence]:
    """Yield an occurrence for each timestamp in a source."""
    if source.kind != "object":
        for line in source.text.splitlines():
            for timestamp in dict.fromkeys(_TIMESTAMP_PATTERN.findall(line)):
                yield Occurrence(timestamp, line)
        return
    fields = [match for line in source.text.splitlines() if (match := _PATH_VALUE_PATTERN.match(line))]
    for field in fields:
        for timestamp in _TIMESTAMP_PATTERN.findall(field["value"]):
            parent_path = field["path"].rpartition(".")[0]
            sibling_lines = (
                sibling[0] for sibling in fields if sibling["path"].startswith(f"{parent_path}.")
            )
            yield Occurrence(timestamp, "\n".join(sibling_lines) if parent_path.count(".") else field[0])


def one_occurrence(text: str, cited: Iterable[CitedText]) -> bool:
    """Return whether the facts that are stated with a timestamp are all in one occurrence at that time.

    A timestamp passes if no cited occurrence has that time.
    """
    occurrences = [occurrence for source in cited for occurrence in iter_dated_occurrences(source)]
    leading_timestamp = re.match(r"^(\S+Z) ", text)
    for clause in [text] if leading_timestamp else _CLAUSE_BOUNDARY_PATTERN.split(text):
        for timestamp in _TIMESTAMP_PATTERN.findall(clause):
            matching_occurrences = [occurrence for occurrence in occurrences if occurrence.at == timestamp]
            if matching_occurrences and not any(
                _is_clause_supported_by_occurrence(occurrence, clause) for occurrence in matching_occurrences
            ):
                return False
    return True


def _is_clause_supported_by_occurrence(occurrence: Occurrence, clause: str) -> bool:
    undated_clause = re.sub(r"\S*\d{4}-\d\d-\d\dT\S+", " ", clause)
    occurrence_text = " ".join(occurrence.record_text.split())
    quoted_spans = (
        " ".join((curly_quoted or straight_quoted).split())
        for curly_quoted, straight_quoted in _QUOTE_PATTERN.findall(undated_clause)
    )
    facts = _FACT_PATTERN.findall(_KIND_PREFIX_PATTERN.sub(" ", _QUOTE_PATTERN.sub(" ", undated_clause)))
    return all(span in occurrence_text for span in quoted_spans) and all(
        re.search(rf"(?<![\w.]){re.escape(fact)}(?!\w)", occurrence_text) for fact in facts
    )


def verify_condition_transition(text: str, cited: Iterable[CitedText]) -> bool | None:
    """Return whether a cited object supports a sentence of the form `Condition C of Kind ns/name changed to
    S`, including its time.

    Return None for a sentence of any other form.
    """
    transition_match = _TRANSITION_PATTERN.match(text)
    if not transition_match:
        return None
    timestamp = transition_match["before"] or transition_match["after"]
    path_pattern = rf"^status\.conditions\[{transition_match['type']}\]\."
    required_patterns = [
        rf"{path_pattern}status: {transition_match['status']}$",
        rf"{path_pattern}lastTransitionTime: {re.escape(timestamp or '')}",
    ]
    return any(
        source.kind == "object"
        and (source.subject or "").endswith(transition_match["whom"])
        and all(re.search(pattern, source.text, re.MULTILINE) for pattern in required_patterns)
        for source in cited
    )
