"""The data source for connectors: plug-ins, HTTP services declared in YAML, and the built-in kinds in
`tools/sources/connectors/kinds`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import Any

from pydantic import JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.named_source import NamedSource
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart
from interlock.agent.access.source_contract.trial_reads import try_read
from interlock.agent.health import Health
from interlock.core.evidence.provenance import CallRecord
from interlock.core.extensions.plugins import wrap_plugin_errors
from interlock.core.policy import AuthzRequest
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.connectors.backend import CONNECTOR_PREFIX, Connectors, build_connector_tools
from interlock.tools.sources.connectors.settings import ConnectorsSettings
from interlock.tools.tool import Tool


class ConnectorSource(NamedSource[Connectors]):
    """The source for the connectors in `connectors.sources`. It has no connectors during a replay."""

    name = "connectors"
    set_type = Connectors
    settings_type = ConnectorsSettings
    prefix = CONNECTOR_PREFIX

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return each connector's credentials and its settings of type `SecretStr`."""
        connectors = settings.get_section(ConnectorsSettings).sources.values()
        return [secret for connector in connectors for secret in connector.list_secrets(environment)]

    @classmethod
    def list_default_tools(cls, settings: Settings) -> Iterable[Tool[Any]]:
        """Return the tools of all connectors."""
        return build_connector_tools(settings.get_section(ConnectorsSettings)).values()

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Report the connectors that the recording will lack, and return no parts to record."""
        if names := request.settings.get_section(ConnectorsSettings).sources:
            request.report(f"not recorded: connectors ({', '.join(names)})")
        return {}

    def open_backends(self) -> Iterable[object]:
        """Return one backend that holds all connectors."""
        return (
            [Connectors(self._connector_settings, self.runtime.environment)]
            if self._connector_settings.sources
            else []
        )

    def build_tools(self) -> Mapping[str, Tool[Any]]:
        """Return the tools of all connectors."""
        return build_connector_tools(self._connector_settings)

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools that have no connector that this user may read."""
        connectors = tool_runner.get_backend(Connectors)
        return [tool for tool in self.tools if not (connectors and connectors.list_readable_connectors(tool))]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return a health check only if connectors are configured."""
        if not self.runtime.settings.get_section(ConnectorsSettings).sources:
            return {}
        return super().list_health_checks()

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the connector that the arguments name, or else all connectors that provide the tool."""
        labels = frozenset(self.tools[tool].systems)
        return Origins(sources=labels & {f"{CONNECTOR_PREFIX}{args.get('source')}"} or labels)

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Build the same authorization request as the tool gate.

        It names no specific cluster unless the tool has a `cluster` argument.
        """
        if "cluster" in self.tools[call.tool].args.model_fields:
            return super().build_authorization_request(call)
        return AuthzRequest(call.tool, "*", namespace=call.args.get("namespace", ""))

    @cached_property
    def _connector_settings(self) -> ConnectorsSettings:
        return (
            ConnectorsSettings()
            if self.runtime.replay
            else self.runtime.settings.get_section(ConnectorsSettings)
        )

    def check_entry_health(self, entries: Connectors, name: str) -> Health:
        with wrap_plugin_errors(name):
            connector = entries.open_connector(name)
            status = f"{name} {connector.check()}"
        if connector.checks_all_reads:
            return Health(self.name, "ok", status)
        missing_names: set[str] = set()
        for tool in connector.list_tools(name, connector.settings):
            missing_names |= self._try_tool(tool, {**connector.settings.sample_arguments, "source": name})
        if missing_names:
            hint = f"give {', '.join(sorted(missing_names))} a value in connectors.sources.{name}.sample_arguments"
            return Health(self.name, "warn", f"{status}; tools that need an argument were not called", hint)
        return Health(self.name, "ok", f"{status}; each tool was called")

    def _try_tool(self, tool: str, sample_arguments: Mapping[str, JsonValue]) -> set[str]:
        """Call the tool, or return the names of the required arguments that have no sample."""
        fields = self.tools[tool].args.model_fields
        arguments = {name: value for name, value in sample_arguments.items() if name in fields}
        missing_names = {name for name, field in fields.items() if field.is_required()} - arguments.keys()
        if not missing_names:
            with try_read(tool):
                self.runtime.calls(self.runtime.principal, "").call_tool(tool, arguments)
        return missing_names


SOURCE = ConnectorSource
