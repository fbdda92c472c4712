"""The data source for log stores.

A reader needs access to each store that answered and to the namespaces of the returned lines.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property

from interlock.agent.access.source_contract.named_source import NamedSource
from interlock.agent.health import Health
from interlock.core.authorization import EVERY_NAMESPACE
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.logs.access import LOG_SOURCE_PREFIX, TOOL
from interlock.tools.sources.logs.settings import PODS_SOURCE, LogsSettings
from interlock.tools.sources.logs.sources import LogSources
from interlock.tools.summaries import load_tool_summaries


class LogSource(NamedSource[LogSources]):
    """The source for the stores in `logs.sources`, or for the logs of a replay."""

    name = "logs"
    set_type = LogSources
    settings_type = LogsSettings
    systems = frozenset({"logs"})
    prefix = LOG_SOURCE_PREFIX
    toolsets = {"logs": ("log_", "pod_logs")}  # noqa: RUF012

    def open_backends(self) -> Iterable[object]:
        """Return one backend that holds all stores, if any are configured.

        A replay uses its recorded logs instead of any store.
        """
        if replay := self.runtime.replay:
            from interlock.tools.sources.logs.jsonl import JsonLinesLogs

            return [JsonLinesLogs(replay.logs)] if replay.logs else []
        return (
            [LogSources(self._log_settings, self.runtime.environment)] if self._log_settings.sources else []
        )

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the log tools if there is neither a store nor a cluster."""
        if tool_runner.cluster_names or self.backends:
            return ()
        return [
            name for name in self.list_registry_tools() if load_tool_summaries()[name].systems == ("logs",)
        ]

    def list_unused_arguments(self) -> Mapping[str, Iterable[str]]:
        """Return the tool arguments that need a store, if no store is configured."""
        return {} if self.backends else {TOOL: ("source", "service", "labels", "query")}

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may query each store and namespace that the calls read.

        A store that no longer exists is denied.
        """
        stores = self.find_user_entries(reader)
        store_namespaces = {
            store_namespace for call in calls for store_namespace in self._iter_queried_store_namespaces(call)
        }
        return all(
            stores and name in stores.names and stores.can_read_namespace(name, namespace)
            for name, namespace in store_namespaces
        )

    @cached_property
    def _log_settings(self) -> LogsSettings:
        return self.runtime.settings.get_section(LogsSettings)

    def _iter_queried_store_namespaces(self, call: CallRecord) -> Iterator[tuple[str, str]]:
        """Yield each (store, namespace) pair that the call read.

        A locator names both as `logs:STORE/NAMESPACE`.
        """
        for read in call.find_source_reads(LOG_SOURCE_PREFIX):
            store_name, _, namespace = read.source.removeprefix(LOG_SOURCE_PREFIX).partition("/")
            yield store_name, namespace or read.namespace
        if call.reads is None and self.has_tool(call.tool) and call.args.get("source") != PODS_SOURCE:
            namespace = call.args.get("namespace", "") if call.tool == TOOL else ""
            for label in self.predict_origins(call.tool, call.args, "").sources:
                yield label.removeprefix(LOG_SOURCE_PREFIX), namespace or EVERY_NAMESPACE

    def check_health(self) -> Iterator[Health]:
        if self.runtime.replay:
            yield Health("logs", "ok", "read from the recording")
        elif self.find_entries() is None:
            hint = "name Loki, Elasticsearch and others under logs.sources"
            yield Health("logs", "ok", "no store is configured: the pods' own logs are searched", hint)
        else:
            yield from super().check_health()

    def check_entry_health(self, entries: LogSources, name: str) -> Health:
        """Report whether the store responds, and which fields are used to parse a sample of its newest lines."""
        status = f"{name} {entries.check_store_connection(name)}"
        sample = entries.fetch_sample_lines(name, self.runtime.clock.now())
        if not sample.lines:
            hint = f"see that lines arrive, and logs.sources.{name}: its index, paths, tenant and labels"
            return Health("logs", "warn", f"{status}; no recent line to sample", hint)
        fields = "; ".join(
            f"{concept}: {field or 'none'}" for concept, field in sample.map_concepts_to_fields().items()
        )
        detail = f"{status}. In {len(sample.lines)} sampled lines: {fields}"
        if not (missing_fields := sample.list_missing_concepts()):
            return Health("logs", "ok", detail)
        setting = sample.suggest_field_names_setting(missing_fields)
        hint = (
            f"if a field holds it, set {setting}"
            if setting
            else "`interlock manual connect/logs` lists the formats that are read"
        )
        return Health("logs", "warn", detail, hint)

    def list_read_entries(self, call: CallRecord) -> set[str]:
        return {name for name, _ in self._iter_queried_store_namespaces(call)}


SOURCE = LogSource
