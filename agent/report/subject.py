"""Finds what a report is about. Only exact names of namespaces and workloads count."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.agent.investigation.names import WORKLOAD_KINDS
from interlock.agent.investigation.reader import Reader
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import format_name_list

MAX_NAMESPACES = 3
"""A subject with more namespaces is the whole cluster."""


@dataclass(frozen=True)
class Subject:
    """The namespaces that a report covers, and the workloads that it details. Without namespaces, the cluster."""

    namespaces: tuple[str, ...] = ()
    workloads: tuple[ObjectRef, ...] = ()

    @classmethod
    def from_objects(cls, refs: Sequence[ObjectRef]) -> Subject:
        names = (ref.name if ref.kind == "Namespace" else ref.namespace for ref in refs)
        namespaces = tuple(dict.fromkeys(filter(None, names)))
        workloads = tuple(dict.fromkeys(ref for ref in refs if ref.kind in WORKLOAD_KINDS))
        return cls(namespaces if len(namespaces) <= MAX_NAMESPACES else (), workloads)

    @property
    def objects(self) -> tuple[ObjectRef, ...]:
        """The workloads, and the namespaces that hold none of them."""
        workload_namespaces = {ref.namespace for ref in self.workloads}
        other_names = (name for name in self.namespaces if name not in workload_namespaces)
        return (*self.workloads, *(ObjectRef("Namespace", "", name) for name in other_names))

    def describe_scope(self) -> str:
        if not self.namespaces:
            return "the cluster"
        return f"namespace{'s' if self.namespaces[1:] else ''} {format_name_list(self.namespaces)}"


def list_named_objects(
    text: str, reader: Reader, preferred_namespaces: Sequence[str] = ()
) -> list[ObjectRef]:
    """Return the namespaces and workloads that the text names.

    A name in several namespaces means all of them, unless the text names one, or else one is preferred.
    """
    refs = reader.names.find_exact_names(text)
    workloads = [ref for ref in refs if ref.kind in WORKLOAD_KINDS]
    namespaces = [ref for ref in refs if ref.kind == "Namespace"]
    workload_names = {ref.name for ref in workloads}
    named_namespaces = [ref.name for ref in namespaces if ref.name not in workload_names]
    for names in (named_namespaces, preferred_namespaces):
        local_names = {ref.name for ref in workloads if ref.namespace in names}
        workloads = [ref for ref in workloads if ref.namespace in names or ref.name not in local_names]
    return [*workloads, *namespaces]
