"""Records which data a tool call actually read (its provenance) while the call runs.

Threat: a result contains data from a namespace or store that its arguments and locators do not name. It is
then shared with someone who may not read that data.

Mechanism: the gate, through which tool calls run, opens a `ReadLog` for each call. The cluster reader and the
sources report the data that they returned to this log.

Guarantee: a tool does not write this record and cannot omit it. The record includes nested calls.
"""

from __future__ import annotations

import threading
from collections.abc import Iterable, Mapping
from contextlib import AbstractContextManager
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

from pydantic import JsonValue

from interlock.core.authorization import AuthzRequest
from interlock.core.context_variables import set_for_block

CLUSTER_PREFIX = "cluster:"
POD_LOGS_DETAIL = "logs"
"""The `detail` of a cluster read that returned a container's log."""
_LOCATOR_FIELDS = ("kind", "cluster", "namespace", "root", "path", "system", "query")
Fingerprint = tuple[str, ...]
"""Digests of the settings that say which data a source holds."""


class SourceRead(NamedTuple):
    """A record that a source returned data.

    `source` is the source's label, such as `cluster:prod` or `logs:loki`.

    `namespace` is empty if the data belongs to no namespace, and `EVERY_NAMESPACE` if the namespace is
    unknown. Only the source interprets `detail`.
    """

    source: str
    namespace: str = ""
    detail: str = ""


@dataclass(frozen=True)
class CallRecord:
    """A record of one tool call without its result.

    It holds everything needed to decide who else may see that result.

    `reads` is None for a call that was stored before reads were recorded. `permits` are the policy grants
    that the call relied on. `ref` is the id of its evidence. If `has_failed` is true, the call has neither
    evidence nor locators. `fingerprints` describe its sources by label, as they were configured then. They
    are None until the call is stored, and empty if an earlier release stored it.
    """

    tool: str
    args: dict[str, str] = field(default_factory=dict)
    locators: tuple[dict[str, str], ...] = ()
    reads: tuple[SourceRead, ...] | None = None
    permits: tuple[AuthzRequest, ...] = ()
    ref: str = ""
    has_failed: bool = False
    fingerprints: dict[str, Fingerprint] | None = field(default=None, compare=False)

    def find_queries(self, system: str) -> set[str]:
        """Return the queries in the locators that belong to `system`."""
        return {locator.get("query", "") for locator in self.locators if locator.get("system") == system}

    def find_source_reads(self, label_prefix: str) -> frozenset[SourceRead]:
        """Return the reads from sources whose label starts with `label_prefix`, taken from both `reads` and
        `locators`.
        """
        if label_prefix not in self._reads_by_prefix:
            self._reads_by_prefix[label_prefix] = frozenset(self._select_reads(label_prefix))
        return self._reads_by_prefix[label_prefix]

    @cached_property
    def _reads_by_prefix(self) -> dict[str, frozenset[SourceRead]]:
        """Every source asks once for each member of a channel."""
        return {}

    def _select_reads(self, label_prefix: str) -> set[SourceRead]:
        locator_reads = (
            SourceRead(locator.get("system", ""), detail=locator.get("query", ""))
            for locator in self.locators
        )
        return {
            read for read in (*(self.reads or ()), *locator_reads) if read.source.startswith(label_prefix)
        }


@dataclass(frozen=True)
class Provenance:
    """The reads of one call, the policy grants that it used, and the nested calls that it made."""

    reads: tuple[SourceRead, ...] = ()
    permits: tuple[AuthzRequest, ...] = ()
    nested: tuple[CallRecord, ...] = ()


class ReadLog:
    """Collects the provenance of one running call. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._reads: set[SourceRead] = set()
        self._permits: dict[AuthzRequest, None] = {}
        self._nested: list[CallRecord] = []

    def add_provenance(self, provenance: Provenance) -> None:
        """Add the reads, permits and nested calls of `provenance` to the log."""
        with self._lock:
            self._reads.update(provenance.reads)
            self._permits.update(dict.fromkeys(provenance.permits))
            self._nested += provenance.nested

    def build_provenance(self) -> Provenance:
        """Return everything that was added so far as one `Provenance`."""
        with self._lock:
            return Provenance(tuple(sorted(self._reads)), tuple(self._permits), tuple(self._nested))


_CURRENT_READ_LOG: ContextVar[ReadLog | None] = ContextVar("read_log", default=None)


def capture_reads(read_log: ReadLog) -> AbstractContextManager[None]:
    """Collect in `read_log` the reads that sources report during the block.

    Threads started by `map_in_threads` inherit the log.
    """
    return set_for_block(_CURRENT_READ_LOG, read_log)


def report_source_reads(reads: Iterable[SourceRead] = (), permits: Iterable[AuthzRequest] = ()) -> None:
    """Add reads, or the policy grants that their data needs, to the log of the running call.

    Outside a call this does nothing.
    """
    if read_log := _CURRENT_READ_LOG.get():
        read_log.add_provenance(Provenance(tuple(reads), tuple(permits)))


def report_nested_calls(calls: Iterable[CallRecord]) -> None:
    """Add earlier calls whose results the running call repeats."""
    if read_log := _CURRENT_READ_LOG.get():
        read_log.add_provenance(Provenance(nested=tuple(calls)))


def select_text_arguments(args: Mapping[str, JsonValue]) -> dict[str, str]:
    """Return the string arguments, because only they can name a location."""
    return {name: value for name, value in args.items() if isinstance(value, str)}


def reduce_locators_to_access_fields(
    locators: Iterable[Mapping[str, JsonValue]],
) -> tuple[dict[str, str], ...]:
    """Return the distinct locators, each reduced to the fields that decide who may see it."""
    reduced_locators = (
        tuple(
            (name, value) for name in _LOCATOR_FIELDS if isinstance(value := locator.get(name), str) and value
        )
        for locator in locators
    )
    return tuple(dict(field_pairs) for field_pairs in dict.fromkeys(reduced_locators))
