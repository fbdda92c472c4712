"""Serves recorded account reports in a replay. What was not recorded is reported as such, never as empty."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from pydantic import ValidationError

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.text_file import read_text_file
from interlock.core.strict_model import LazyModel
from interlock.tools.sources.cloud.accounts import CloudAccount
from interlock.tools.sources.cloud.model import (
    AccountReport,
    Alarm,
    CloudResource,
    HealthEvent,
    MetricSeries,
    ResourceChange,
    ResourceRecord,
)
from interlock.tools.sources.cloud.provider import CloudProvider, Scope
from interlock.tools.sources.platforms.shapes import Found
from interlock.tools.sources.shared.entries import LoginCheck

_PARTIAL_RECORDING_NOTE = "only the resources that the recorded workloads use were recorded"


class _RecordingFile(LazyModel):
    accounts: list[AccountReport]


class RecordedCloud(CloudProvider):
    """An account as one report recorded it."""

    def __init__(self, report: AccountReport) -> None:
        self._report, self.product = report, report.product

    def find_resources(self, names: Sequence[str], group: str) -> Found[CloudResource]:
        wanted_names = {name.lower() for name in names}
        resources = tuple(
            resource
            for resource in self._report.resources
            if group.lower() in ("", resource.group.lower())
            and (
                not names
                or wanted_names & {name.lower() for name in (resource.id, resource.name, *resource.addresses)}
            )
        )
        notes = () if names and resources else (_PARTIAL_RECORDING_NOTE,)
        return Found(resources, (*notes, *self._report.not_read))

    def list_changes(self, scope: Scope) -> Found[ResourceChange]:
        return self._select_records(
            "changes", (change for change in self._report.changes if change.at >= scope.since), scope
        )

    def list_health_events(self, scope: Scope) -> Found[HealthEvent]:
        events = (event for event in self._report.health if (event.until or scope.until) >= scope.since)
        return self._select_records("health", events, scope)

    def list_alarms(self, scope: Scope) -> Found[Alarm]:
        alarms = (
            alarm for alarm in self._report.alarms if alarm.state == "firing" or alarm.at >= scope.since
        )
        return self._select_records("alarms", alarms, scope)

    def read_metrics(
        self, resource: CloudResource, names: Sequence[str], scope: Scope
    ) -> Found[MetricSeries]:
        start = scope.since.timestamp()
        series = tuple(
            metric.model_copy(update={"points": tuple(point for point in metric.points if point[0] >= start)})
            for metric in self._report.metrics
            if metric.resource_id == resource.id and (not names or metric.name in names)
        )
        missing_names = [name for name in names if name not in {metric.name for metric in series}]
        return Found(series, tuple(f"the metric {name} was not recorded" for name in missing_names))

    def check_login(self) -> LoginCheck:
        return LoginCheck("is recorded")

    def _select_records[RecordT: ResourceRecord](
        self, part: str, records: Iterable[RecordT], scope: Scope
    ) -> Found[RecordT]:
        if part not in self._report.parts:
            raise NotServed("not recorded")
        resource_ids = {
            resource.id for resource in scope.resources or self.find_resources((), scope.group).items
        }
        notes = (f"{part} before {format_time(self._report.since)} were not recorded",)
        return Found(
            tuple(record for record in records if record.resource_id in (*resource_ids, "")),
            notes if scope.since < self._report.since else (),
        )


def load_recorded_accounts(path: Path) -> list[CloudAccount]:
    """Return the accounts of a recording. Raises BadInput if the file holds something else."""
    try:
        recording = _RecordingFile.model_validate_json(read_text_file(path, "the recorded cloud resources"))
    except ValidationError:
        hint = "record again with interlock replay record, or take `cloud` out of replay.yaml"
        raise BadInput(f"{path.name} holds no recorded cloud resources", hint=hint) from None
    return [CloudAccount(name=report.source, provider=RecordedCloud(report)) for report in recording.accounts]
