"""The data source for cloud accounts."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.agent.access.backends.telemetry import TelemetrySource
from interlock.agent.access.source_contract.source import RecordingRequest
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import view_json
from interlock.tools.sources.cloud.accounts import ALL_PARTS, CloudAccount, CloudAccounts, build_cloud_account
from interlock.tools.sources.cloud.provider import Scope
from interlock.tools.sources.cloud.recording import load_recorded_accounts
from interlock.tools.sources.cloud.settings import CloudsSettings

_RECORDED_PERIOD = timedelta(days=2)
"""A timeline begins one day before the first symptom."""


class CloudSource(TelemetrySource):
    """The source for `cloud.sources`, or for the cloud resources of a replay."""

    name, prefix, set_type = CloudAccounts.section, CloudAccounts.prefix, CloudAccounts
    settings_type = CloudsSettings
    systems = frozenset({name})
    toolsets = {"telemetry": ("cloud_",)}  # noqa: RUF012

    @classmethod
    def record_entries(
        cls, entries: Sequence[CloudAccount], request: RecordingRequest, now: datetime
    ) -> dict[str, JsonValue]:
        """Return the reports of the resources that the recorded namespaces depend on, and of no others."""
        addresses = _list_dependency_addresses(request)
        reports: list[JsonValue] = []
        for account in entries if addresses else ():
            try:
                report = account.read_report(addresses, Scope(now - _RECORDED_PERIOD, now), ALL_PARTS)
            except InterlockError as error:
                request.report(f"not recorded: resources of {account.name} ({error.message})")
                continue
            if report.resources:
                reports.append(report.model_dump(mode="json", exclude_defaults=True))
        return {"accounts": reports} if reports else {}

    def build_entries(self) -> Sequence[CloudAccount]:
        """Build the accounts of the settings, or those of the replay."""
        if replay := self.runtime.replay:
            return load_recorded_accounts(replay.cloud) if replay.cloud else []
        if not self.runtime.settings.get_raw_value(self.name):
            return []  # The validator of this section is slow to build.
        entries = self.runtime.settings.get_section(CloudsSettings).sources
        return [build_cloud_account(name, entry, self.runtime.environment) for name, entry in entries.items()]

    def list_unused_arguments(self) -> Mapping[str, Iterable[str]]:
        """Return `source` if there is only one account."""
        return {self.set_type.tool: ["source"] if len(self._entries) == 1 else []}


def _list_dependency_addresses(request: RecordingRequest) -> list[str]:
    """Return the host names and node provider ids that the dependency maps resolve to cloud resources."""
    addresses: list[str] = []
    with request.open_runtime() as runtime:
        tools = runtime.calls(runtime.principal, "")
        namespaces = request.namespaces or [
            namespace.name
            for namespace in tools.get_cluster_reader(request.cluster).list_metadata("namespaces").objects
        ]
        for namespace in namespaces:
            try:
                data = tools.call_tool(
                    "dependencies", {"namespace": namespace, "cluster": request.cluster, "minutes": 1}
                ).data
            except InterlockError as error:
                request.report(f"not recorded: cloud resources of {namespace} ({error.message})")
                continue
            for resource in view_json(data).get_children("cloud_resources"):
                addresses += resource.get_string_list("addresses")
    return list(dict.fromkeys(addresses))


SOURCE = CloudSource
