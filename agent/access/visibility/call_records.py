"""Records the tool calls that an answer is based on.

The records are stored with the turn and determine who else may see the answer.

Threat: an answer contains more than it cites. Mechanism: besides the cited evidence, the records cover the
namespace of each object that the answer names, and the failed calls, whose errors it may quote. They cover the
earlier answers that a language model was given, and that model's own calls.
Its investigations, and the reads of single namespaces for an alert, count as the model's own calls.

Limit: the diagnosis and the cluster-wide reads for an alert count only if the answer cites them or
names one of their objects.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.answers.stored import CALL_RECORD_ADAPTER, CALL_RECORDS_FIELD
from interlock.core.evidence.provenance import (
    CLUSTER_PREFIX,
    CallRecord,
    SourceRead,
)
from interlock.core.formats.json_view import JsonView, iter_json_strings

if TYPE_CHECKING:
    from interlock.agent.access.source_contract.interface import SourceInterface
    from interlock.agent.answers.turns import Turn
    from interlock.core.clusters.read_tracking import ObjectNames
    from interlock.core.evidence.model import Evidence

_ACCESS_ARGUMENTS = ("cluster", "namespace", "workspace")
_DESCRIPTIVE_SYSTEMS = ("kubernetes", "memory")
"""Their locators' queries decide nobody's access."""
_OBJECT_NAME_PATTERN = re.compile(r"[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?")


def compact_call_records(calls: Iterable[CallRecord]) -> list[CallRecord]:
    """Return records with the same readers, without the names and times that differ in each recurrence."""
    compact_calls = map(_compact_call_record, calls)
    return list({repr(call): call for call in compact_calls}.values())


def _compact_call_record(call: CallRecord) -> CallRecord:
    if call.reads is None:
        return call
    args = {name: call.args[name] for name in _ACCESS_ARGUMENTS if name in call.args}
    locators = tuple(
        locator for locator in call.locators if locator.get("system") not in _DESCRIPTIVE_SYSTEMS
    )
    return replace(call, args=args, locators=locators, ref="")


def build_namespace_call(cluster: str, namespace: str) -> CallRecord:
    """Return the record of a call that only the readers of this namespace may see."""
    source_read = SourceRead(CLUSTER_PREFIX + cluster, namespace)
    return CallRecord("kubernetes_get", {"cluster": cluster, "namespace": namespace}, reads=(source_read,))


def list_calls_behind_error(error_text: str, object_names: ObjectNames) -> list[CallRecord]:
    """Return a call for each namespace that an error names together with one of its objects."""
    words = _extract_object_name_candidates([error_text])
    reads = {read for reads in object_names.find_namespaces_by_name(words).values() for read in reads}
    return [
        build_namespace_call(read.source.removeprefix(CLUSTER_PREFIX), read.namespace)
        for read in sorted(reads)
        if read.namespace in words
    ]


def list_uncited_calls(
    model_evidence: Iterable[Evidence], previous_turns: Sequence[Turn]
) -> list[CallRecord]:
    """Return all that a language model has read. Its advice and headings can repeat any of it, unchecked."""
    model_calls = (call for evidence in model_evidence for call in evidence.list_call_records())
    return [*model_calls, *(call for turn in previous_turns for call in turn.answer.calls)]


def add_call_records(
    answer: dict[str, JsonValue],
    evidence: Iterable[Evidence],
    uncited_calls: Sequence[CallRecord],
    object_names: ObjectNames,
    sources: Sequence[SourceInterface],
) -> dict[str, JsonValue]:
    """Return the answer with its call records added, ready to be stored.

    `evidence` is everything that was read for the question, and `object_names` lists the objects in that
    evidence.
    """
    cited_refs = {raw_evidence.get_text("ref") for raw_evidence in JsonView(answer).get_children("evidence")}
    cited_evidence = [candidate for candidate in evidence if candidate.id in cited_refs]
    calls = [
        *(call for cited_entry in cited_evidence for call in cited_entry.list_call_records()),
        *(replace(call, ref="") for call in uncited_calls),
    ]
    calls += _iter_calls_for_mentioned_namespaces(answer, cited_evidence, calls, object_names)
    calls = [_add_fingerprints(call, sources) for call in calls]
    records = (CALL_RECORD_ADAPTER.dump_python(call, mode="json", exclude_defaults=True) for call in calls)
    unique_records = list({json.dumps(record, sort_keys=True): record for record in records}.values())
    return {**answer, CALL_RECORDS_FIELD: unique_records} if unique_records else answer


def append_call_record(answer: dict[str, JsonValue], call: CallRecord) -> dict[str, JsonValue]:
    records = [dict(record.raw) for record in JsonView(answer).get_children(CALL_RECORDS_FIELD)]
    return {**answer, CALL_RECORDS_FIELD: [*records, CALL_RECORD_ADAPTER.dump_python(call, mode="json")]}


def _add_fingerprints(call: CallRecord, sources: Sequence[SourceInterface]) -> CallRecord:
    """A call of an earlier answer or note keeps the fingerprints of its own time."""
    if call.fingerprints is not None:
        return call
    fingerprints = {
        label: fingerprint
        for source in sources
        for label, fingerprint in source.compute_fingerprints(call).items()
    }
    return replace(call, fingerprints=fingerprints)


def _iter_calls_for_mentioned_namespaces(
    answer: Mapping[str, JsonValue],
    cited_evidence: Sequence[Evidence],
    calls: Sequence[CallRecord],
    object_names: ObjectNames,
) -> Iterator[CallRecord]:
    """Yield a call record for each additional namespace whose objects the answer names, for example in a
    suggestion or a limit.
    """
    answer_words = _extract_object_name_candidates(
        iter_json_strings([value for key, value in answer.items() if key != "evidence"])
    )
    reads_by_name = object_names.find_namespaces_by_name(
        answer_words - _extract_object_name_candidates(evidence.full_text for evidence in cited_evidence)
    )
    recorded_reads = {read for call in calls for read in call.reads or ()}
    for namespace_read in sorted(
        {
            candidate_read
            for candidate_reads in reads_by_name.values()
            if not candidate_reads & recorded_reads
            for candidate_read in candidate_reads
        }
    ):
        args = {
            "cluster": namespace_read.source.removeprefix(CLUSTER_PREFIX),
            "namespace": namespace_read.namespace,
        }
        yield CallRecord("kubernetes_get", args, reads=(namespace_read,))


def _extract_object_name_candidates(texts: Iterable[str]) -> set[str]:
    words = {word for text in texts for word in _OBJECT_NAME_PATTERN.findall(text.lower())}
    return words | {part for word in words for part in word.split(".")}
