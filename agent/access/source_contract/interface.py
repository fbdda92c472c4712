"""Defines the interface through which the rest of the product uses a data source.

The audience check, the egress check, redaction, the doctor, MCP and the recorder iterate over all sources and
know none by name. Every default here is the safe one: if a source declares nothing, only the requester can
see its results.

To add a source, subclass `Source` in `source.py`, which also has the services of the runtime.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, ClassVar, Protocol, runtime_checkable

from pydantic import BaseModel, JsonValue

from interlock.agent.access.source_contract.fingerprints import compute_entry_fingerprint
from interlock.core.policy import AuthzRequest
from interlock.core.policy.egress import Origins
from interlock.tools.summaries import load_tool_summaries

if TYPE_CHECKING:
    from interlock.agent.health import Health
    from interlock.core.evidence.model import Evidence
    from interlock.core.evidence.provenance import CallRecord, Fingerprint
    from interlock.core.identity import Principal
    from interlock.tools.registry import ToolRunner
    from interlock.tools.tool import Tool

HealthCheck = Callable[[], Iterable["Health"]]


@dataclass(frozen=True)
class QuestionScope:
    """The information about one question that a backend may need.

    `get_origins` returns the origins of the data that the question's text may contain. `report_progress`
    receives progress messages from long calls. `knowledge_patterns` are the patterns from `Question.sources`.
    """

    get_origins: Callable[[], Origins]
    report_progress: Callable[[str], None] | None
    knowledge_patterns: Collection[str]


@runtime_checkable
class _Closable(Protocol):
    def close(self) -> None: ...


class SourceInterface(ABC):
    """The operations of one kind of data source in one runtime."""

    name: ClassVar[str]
    systems: ClassVar[frozenset[str]] = frozenset()
    """The systems that this source covers.

    A registry tool belongs to the source if the tool's `systems` include one of them.
    """
    tool_names: ClassVar[frozenset[str]] = frozenset()
    """The names of this source's tools that are created for a single question."""
    prefix: ClassVar[str] = ""
    """The prefix of the labels under which this source reports reads, such as `logs:`."""
    toolsets: ClassVar[Mapping[str, tuple[str, ...]]] = {}
    """The MCP toolsets of this source, each with the name prefixes of its tools."""

    # Tools and backends.

    def open_backends(self) -> Iterable[object]:
        """Create the backends that this source's tools get from their `Context`.

        This method must not send any request.
        """
        return ()

    def bind_backends_to_question(self, question_scope: QuestionScope) -> Iterable[object]:
        """Return the backends to use for one question."""
        return self.backends

    def build_tools(self) -> Mapping[str, Tool[Any]]:
        """Build the tools that the settings define for this source."""
        return {}

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools that are useless to this user, because they would only refuse or report that
        nothing is configured.
        """
        return ()

    def list_unconfigured_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools that are known to be unavailable without asking any system."""
        return self.list_unavailable_tools(tool_runner)

    def list_unused_arguments(self) -> Mapping[str, Iterable[str]]:
        """Return, by tool, the arguments that a model is not offered because nothing is configured for them."""
        return {}

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return this source's doctor checks by name. They run only while a policy is in force."""
        return {}

    # Egress: which sources the data in a text came from.

    def list_origins(self) -> Origins:
        """Return every origin label of this source that the policy may be asked about."""
        return Origins(sources=frozenset({self.name}))

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the origins that a call of one of this source's tools may read.

        They count from before the call, because an error may quote data.
        """
        return self.list_origins()

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the origins of this source that appear in the evidence of any tool, in addition to the
        predicted ones.
        """
        read_labels = {
            read.source
            for call in evidence.list_call_records()
            for read in call.find_source_reads(self.prefix)
        }
        if not self.prefix or not read_labels:
            return Origins()
        return Origins(sources=self.list_origins().sources & read_labels)

    def find_error_origins(self) -> Origins:
        """Return the origins that an error from one of this source's tools may quote, in addition to the
        predicted ones.
        """
        return Origins()

    # Audience: who else may see a result.

    @abstractmethod
    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Build the policy request that another reader must pass to see a call of one of this source's tools.

        Return None if no request is needed.
        """

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether `reader` may see all the data that these calls, of any tool, read from this source."""
        return not any(
            self.has_tool(call.tool) or (self.prefix and call.find_source_reads(self.prefix))
            for call in calls
        )

    def can_all_see_call_results(self, readers: Sequence[Principal], calls: Sequence[CallRecord]) -> bool:
        """Override this only to do the work that is the same for every reader once."""
        return all(self.can_see_call_results(reader, calls) for reader in readers)

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        """Return the settings of this source's stores, servers or clusters by name."""
        return {}

    def list_read_entries(self, call: CallRecord) -> set[str]:
        """Return the names of the entries that a call of any tool read."""
        reads = call.find_source_reads(self.prefix) if self.prefix else ()
        return {read.source.removeprefix(self.prefix) for read in reads}

    def compute_fingerprints(self, call: CallRecord) -> dict[str, Fingerprint]:
        """Describe what the call read from this source as it is configured now, to be stored with the call."""
        names = self.list_read_entries(call)
        entries = self.get_entry_settings() if names else {}
        return {
            f"{self.name}:{name}": compute_entry_fingerprint(entries[name])
            for name in sorted(names)
            if name in entries
        }

    def matches_fingerprints(self, call: CallRecord) -> bool:
        """Return whether each entry that the call read still exists and leads to the same data."""
        labels = [label for label in call.fingerprints or () if label.startswith(f"{self.name}:")]
        if not call.fingerprints or not labels:
            return True
        current_fingerprints = self.compute_fingerprints(call)
        return all(
            set(call.fingerprints[label]).issubset(current_fingerprints.get(label, ())) for label in labels
        )

    # Implemented here for all sources.

    @cached_property
    def backends(self) -> tuple[object, ...]:
        """The backends of this source, opened on first access."""
        return tuple(self.open_backends())

    @cached_property
    def tools(self) -> Mapping[str, Tool[Any]]:
        """The tools of this source that the settings define, built on first access."""
        return self.build_tools()

    def find_backend[BackendT](self, backend_type: type[BackendT]) -> BackendT | None:
        """Return this source's backend of the given type, or None.

        The backend is not yet restricted to a user's permissions.
        """
        return next((backend for backend in self.backends if isinstance(backend, backend_type)), None)

    def has_tool(self, name: str) -> bool:
        """Return whether a tool belongs to this source."""
        if name in self.tool_names or name in self.tools:
            return True
        summary = load_tool_summaries().get(name)
        return summary is not None and not self.systems.isdisjoint(summary.systems)

    def list_registry_tools(self) -> list[str]:
        """Return the names of the registry tools that belong to this source."""
        return [
            name for name, tool in load_tool_summaries().items() if not self.systems.isdisjoint(tool.systems)
        ]

    def close(self) -> None:
        """Close the backends that were opened."""
        for backend in self.__dict__.get("backends", ()):
            if isinstance(backend, _Closable):
                backend.close()


class HasSources(Protocol):
    """All data sources of a runtime."""

    @property
    def sources(self) -> tuple[SourceInterface, ...]: ...
