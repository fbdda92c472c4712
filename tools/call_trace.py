"""Describes all that one tool call adds to its question."""

from __future__ import annotations

from dataclasses import dataclass, field

from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord


@dataclass(frozen=True)
class CallTrace:
    """`evidence` has the results of the nested calls in call order, and then the call's own."""

    evidence: list[Evidence] = field(default_factory=list)
    failed_calls: list[CallRecord] = field(default_factory=list)
    object_names: ObjectNames = field(default_factory=ObjectNames)

    @property
    def result(self) -> Evidence:
        return self.evidence[-1]

    def list_call_records(self) -> list[CallRecord]:
        records = [record for evidence in self.evidence for record in evidence.list_call_records()]
        return records + self.failed_calls
