"""Inspects a sample of a store's newest lines to find which field holds each concept (namespace, pod,
message, level, time), and which setting fixes a missing one.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from interlock.core.text.wording import format_name_list
from interlock.tools.sources.logs.backend import LogLine, LogQuery
from interlock.tools.sources.logs.levels import LEVEL_FIELDS, find_stated_level
from interlock.tools.sources.logs.match import list_line_namespaces, list_tag_values
from interlock.tools.sources.logs.multiline import is_mostly_without_levels
from interlock.tools.sources.logs.names import find_first_concept_label, list_label_name_variants

SAMPLE_SIZE = 50
LEVEL_SAMPLE_SIZE = 1_000
_NAME_HINTS_BY_CONCEPT = {
    "namespace": ("namespace", "ns"),
    "pod": ("pod", "podname"),
    "message": ("line", "text", "content", "msg", "message", "payload", "raw"),
    "level": ("level", "lvl", "sev", "severity", "prio"),
    "time": ("time", "date", "ts", "timestamp"),
}
"""For each concept, the words in a field name which suggest that the field holds the concept."""


@dataclass(frozen=True)
class StoreSample:
    """A sample of the newest lines of a store.

    `configured_fields` maps concepts to fields, from the settings or the store's mapping.
    """

    store: str
    lines: Sequence[LogLine]
    configured_fields: Mapping[str, str]
    holds_machine_logs: bool = False

    def map_concepts_to_fields(self) -> dict[str, str]:
        """Return the field used for each concept, or '' for a concept that the lines lack."""
        labels = self._list_label_names()
        level_field = next((name for name in labels if name.lower() in LEVEL_FIELDS), "the text")
        origin_fields = {
            concept: find_first_concept_label(concept, labels, {}) for concept in ("namespace", "pod")
        }
        default_fields = {**origin_fields, "message": "the line", "level": level_field, "time": "its own"}
        return {
            concept: "" if self._is_concept_missing(concept) else self.configured_fields.get(concept, name)
            for concept, name in default_fields.items()
        }

    def list_missing_concepts(self) -> list[str]:
        """Return the concepts that the lines lack. Files and the journal need no namespace or pod."""
        expected_concepts = (
            ("message", "level", "time") if self.holds_machine_logs else _NAME_HINTS_BY_CONCEPT
        )
        return [concept for concept in expected_concepts if self._is_concept_missing(concept)]

    def suggest_field_names_setting(self, concepts: Sequence[str]) -> str:
        """Return a suggested setting that maps these concepts to their most likely fields, or '' if no
        setting applies.
        """
        if self.holds_machine_logs or not concepts:
            return ""
        names = ", ".join(f"{concept}: {self._guess_field_for_concept(concept)}" for concept in concepts)
        return f"logs.sources.{self.store}.names: {{{names}}}"

    def explain_empty_result(self, query: LogQuery) -> Iterator[str]:
        """Yield a reason for each filter of the query that cannot match, because the sampled lines lack its
        field.
        """
        for concept, requested_value in (
            ("namespace", query.namespace),
            ("pod", query.workload),
            ("level", query.level),
        ):
            if requested_value and self._is_concept_missing(concept):
                quantifier = "most" if concept == "level" else "all"
                yield (
                    f"{quantifier} of the newest {len(self.lines)} lines of {self.store} have no {concept} "
                    f"(if a field holds it, set {self.suggest_field_names_setting([concept])})"
                )

    def _is_concept_missing(self, concept: str) -> bool:
        lines = self.lines
        if concept == "level":
            return is_mostly_without_levels(lines)
        if concept == "pod":
            return bool(lines) and not any(
                list_tag_values(line, list_label_name_variants("pod")) for line in lines
            )
        values_by_concept = {
            "namespace": map(list_line_namespaces, lines),
            "message": (line.message for line in lines),
            "time": (line.at for line in lines),
        }
        return bool(lines) and not any(values_by_concept[concept])

    def _list_label_names(self) -> list[str]:
        return sorted({tag.partition(":")[0] for line in self.lines for tag in line.tags})

    def _guess_field_for_concept(self, concept: str) -> str:
        def is_candidate_field(name: str) -> bool:
            words = name.lower().replace(".", "_").replace("-", "_").split("_")
            return any(
                word in _NAME_HINTS_BY_CONCEPT[concept] for word in words
            ) and name != self.configured_fields.get(concept)

        return min(filter(is_candidate_field, self._list_label_names()), key=len, default="FIELD")


def describe_unknown_levels(lines: Iterable[LogLine]) -> list[str]:
    """Return a note that names the levels which lines state and no search by level finds, if there are any."""
    stated_levels: set[str] = set()
    for line in lines:
        if not line.level:
            labels = [tag.replace(":", "=", 1) for tag in line.tags]
            fields = [
                f"{name}={value}" for name, value in line.fields.items() if name.lower() in LEVEL_FIELDS
            ]
            stated_levels.update(map(find_stated_level, [line.message, *fields, *labels]))
    unknown_levels = sorted(stated_levels - {""})
    if not unknown_levels:
        return []
    names = format_name_list(unknown_levels)
    return [f"some lines have an unknown level ({names}), and only a search without a level finds them"]
