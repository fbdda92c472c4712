"""Reads CloudWatch metrics and alarms. Metrics are asked for by name and dimension, never by an expression."""

from __future__ import annotations

import json
import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from interlock.core.clock import format_time, parse_time
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.cloud.kinds.aws import resources
from interlock.tools.sources.cloud.kinds.aws.clients import AwsClients
from interlock.tools.sources.cloud.kinds.aws.functions import FUNCTION
from interlock.tools.sources.cloud.model import Alarm, CloudResource, MetricSeries
from interlock.tools.sources.cloud.provider import Scope
from interlock.tools.sources.platforms.shapes import Found

_MAX_POINTS, _MAX_ALARMS, _MAX_TRANSITIONS, _MAX_NODES, _MAX_NAMES_PER_CALL = 240, 2_000, 500, 3, 100
_DIMENSION_BY_COMPONENT = {"instance": "DBInstanceIdentifier", "cluster": "DBClusterIdentifier"}
_ALARM_TYPES = ("MetricAlarm", "CompositeAlarm")


@dataclass(frozen=True)
class _MetricFamily:
    namespace: str
    dimension: str
    units_by_name: Mapping[str, str]
    """The metrics that are read by default."""
    part: str = ""
    """The property that holds the dimension's values, if that is not the resource's name."""


_DATABASE_METRICS = {
    "CPUUtilization": "percent", "DatabaseConnections": "count", "FreeableMemory": "bytes", "ReadLatency": "seconds",
    "WriteLatency": "seconds",
}  # fmt: skip
_FAMILY_BY_KIND = {
    resources.RDS_INSTANCE: _MetricFamily("AWS/RDS", "DBInstanceIdentifier", {**_DATABASE_METRICS, "FreeStorageSpace": "bytes"}),
    resources.RDS_CLUSTER: _MetricFamily("AWS/RDS", "DBClusterIdentifier", _DATABASE_METRICS),
    resources.CACHE: _MetricFamily(
        "AWS/ElastiCache", "CacheClusterId",
        {"EngineCPUUtilization": "percent", "DatabaseMemoryUsagePercentage": "percent", "CurrConnections": "count", "Evictions": "count"},
        resources.CACHE_NODES,
    ),
    resources.NODE_GROUP: _MetricFamily(
        "AWS/EC2", "AutoScalingGroupName", {"CPUUtilization": "percent", "StatusCheckFailed": "count"}, resources.AUTO_SCALING_GROUP
    ),
    FUNCTION: _MetricFamily(
        "AWS/Lambda", "FunctionName",
        {"Invocations": "count", "Errors": "count", "Throttles": "count", "Duration": "milliseconds", "ConcurrentExecutions": "count"},
    ),
}  # fmt: skip
_STATISTIC_BY_METRIC = {
    **dict.fromkeys(("Invocations", "Errors", "Throttles", "DeadLetterErrors", "AsyncEventsDropped"), "Sum"),
    **dict.fromkeys(("Duration", "ConcurrentExecutions", "IteratorAge"), "Maximum"),
}
"""Lambda reports a value for each call, so an average would hide the number of errors and the calls that time out."""


def read_metrics(
    clients: AwsClients, resource: CloudResource, names: Sequence[str], scope: Scope
) -> Found[MetricSeries]:
    """Return the named metrics, or the usual ones, in at most `_MAX_POINTS` steps."""
    family, values = _FAMILY_BY_KIND[resource.kind], _list_dimension_values(resource)
    period = _choose_period_seconds(scope)
    series_keys = [(value, name) for value in values[:_MAX_NODES] for name in names or family.units_by_name]
    if not series_keys:
        return Found((), (f"metrics of {resource.name}: it has no nodes",))
    queries = [
        {
            "Id": f"m{index}",
            "MetricStat": {
                "Metric": {"Namespace": family.namespace, "MetricName": name, "Dimensions": [{"Name": family.dimension, "Value": value}]},
                "Period": period,
                "Stat": _get_statistic(name),
            },
        }
        for index, (value, name) in enumerate(series_keys)
    ]  # fmt: skip
    arguments = {"MetricDataQueries": queries, "StartTime": scope.since, "EndTime": scope.until}
    # One call returns up to 100,800 points, which is far more than these queries ask for.
    response = clients.get_client("cloudwatch").call_operation("GetMetricData", arguments)
    results = {result.get_text("Id"): result for result in response.get_children("MetricDataResults")}
    series, limits = [], []
    for index, (value, name) in enumerate(series_keys):
        result = results.get(f"m{index}", JsonView({}))
        if result.get_text("StatusCode") != "Complete":
            limits.append(
                f"all of the metric {name} of {value} ({result.get_text('StatusCode') or 'no result'})"
            )
        series.append(
            MetricSeries(
                resource_id=resource.id,
                resource=value if len(values) > 1 else resource.name,
                name=name,
                unit=family.units_by_name.get(name, ""),
                statistic=f"{_get_statistic(name).lower()} per {period} seconds",
                points=_parse_points(result),
            )
        )
    if values[_MAX_NODES:]:
        limits.append(f"metrics of {len(values) - _MAX_NODES} more nodes of {resource.name}")
    return Found(tuple(series), tuple(limits))


def list_alarms(clients: AwsClients, scope: Scope) -> Found[Alarm]:
    """Return the alarms that fire now or changed their state from or to ALARM in the window."""
    definitions, is_truncated = _describe_alarms(clients, {"StateValue": "ALARM", "AlarmTypes": _ALARM_TYPES})
    history = _list_transitions(clients, scope)
    fired_at = _find_firing_times(history.items, scope.since)
    resolved_names = sorted(fired_at.keys() - definitions.keys())
    for start in range(0, len(resolved_names), _MAX_NAMES_PER_CALL):
        names = resolved_names[start : start + _MAX_NAMES_PER_CALL]
        definitions |= _describe_alarms(clients, {"AlarmNames": names, "AlarmTypes": _ALARM_TYPES})[0]
    alarms = []
    for name, definition in definitions.items():
        dimensions = _list_alarm_dimensions(definition)
        subjects = [
            (resource.id, resource.name)
            for resource in scope.resources
            if not _list_resource_dimensions(resource).isdisjoint(dimensions)
        ]
        if not scope.resources:
            subjects = [("", " ".join(value for _, value in dimensions) or clients.name)]
        is_firing = definition.get_text("StateValue") == "ALARM"
        changed_at = definition.get_time("StateTransitionedTimestamp") or definition.get_time(
            "StateUpdatedTimestamp"
        )
        alarms += [
            Alarm(
                resource_id=resource_id,
                resource=resource_name,
                at=(changed_at if is_firing else fired_at.get(name)) or scope.since,
                name=name,
                state="firing" if is_firing else "resolved",
                summary=definition.get_text("StateReason")
                if is_firing
                else definition.get_text("MetricName"),
            )
            for resource_id, resource_name in subjects
        ]
    limits = [f"alarms beyond the first {_MAX_ALARMS} that fire"] if is_truncated else []
    return Found(tuple(alarms), (*limits, *history.limits))


def _list_transitions(clients: AwsClients, scope: Scope) -> Found[JsonView]:
    """Return the newest state changes of all alarms. The API cannot filter them by resource."""
    arguments = {
        "HistoryItemType": "StateUpdate",
        "AlarmTypes": _ALARM_TYPES,
        "StartDate": scope.since,
        "EndDate": scope.until,
        "ScanBy": "TimestampDescending",
        "MaxRecords": 100,
    }
    try:
        history = clients.get_client("cloudwatch").list_items(
            "DescribeAlarmHistory", arguments, "AlarmHistoryItems", _MAX_TRANSITIONS
        )
    except InterlockError as error:
        return Found((), (f"alarms that are resolved ({error.message})",))
    if not history.is_truncated:
        return Found(history.items)
    oldest = min(
        filter(None, (transition.get_time("Timestamp") for transition in history.items)), default=scope.until
    )
    return Found(history.items, (f"alarms that were resolved before {format_time(oldest)}",))


def _describe_alarms(
    clients: AwsClients, arguments: Mapping[str, object]
) -> tuple[dict[str, JsonView], bool]:
    """Return metric alarms and composite alarms by name, and whether there are more."""
    alarms: dict[str, JsonView] = {}
    paging: dict[str, object] = {"MaxRecords": 100}
    for _ in range(_MAX_ALARMS // 100):
        page = clients.get_client("cloudwatch").call_operation("DescribeAlarms", {**arguments, **paging})
        for alarm in (*page.get_children("MetricAlarms"), *page.get_children("CompositeAlarms")):
            alarms[alarm.get_text("AlarmName")] = alarm
        if not page.get_text("NextToken"):
            return alarms, False
        paging["NextToken"] = page.get_text("NextToken")
    return alarms, True


def _find_firing_times(transitions: Sequence[JsonView], since: datetime) -> dict[str, datetime]:
    """Return when each alarm last began to fire. For one that fired before the window, that is `since`."""
    fired_at: dict[str, datetime] = {}
    for transition in sorted(transitions, key=lambda transition: transition.get_text("Timestamp")):
        try:
            states = JsonView(dict(json.loads(transition.get_text("HistoryData"))))
        except ValueError, TypeError:
            continue
        if states.get_text("newState", "stateValue") == "ALARM":
            fired_at[transition.get_text("AlarmName")] = transition.get_time("Timestamp") or since
        elif states.get_text("oldState", "stateValue") == "ALARM":
            fired_at.setdefault(transition.get_text("AlarmName"), since)
    return fired_at


def _list_alarm_dimensions(alarm: JsonView) -> list[tuple[str, str]]:
    metrics = (alarm, *(query.get_child("MetricStat", "Metric") for query in alarm.get_children("Metrics")))
    return [
        (dimension.get_text("Name"), dimension.get_text("Value"))
        for metric in metrics
        for dimension in metric.get_children("Dimensions")
    ]


def _list_resource_dimensions(resource: CloudResource) -> set[tuple[str, str]]:
    """Return the dimensions by which an alarm can name the resource or one of its members."""
    own_dimension = _FAMILY_BY_KIND[resource.kind].dimension
    dimensions = {(own_dimension, value) for value in _list_dimension_values(resource)}
    for component in resource.components:
        if component.kind in _DIMENSION_BY_COMPONENT:
            dimensions.add((_DIMENSION_BY_COMPONENT[component.kind], component.name))
    if resource.kind == resources.CACHE:
        dimensions.add(("ReplicationGroupId", resource.name))
    return dimensions


def _list_dimension_values(resource: CloudResource) -> list[str]:
    part = _FAMILY_BY_KIND[resource.kind].part
    return resource.properties.get(part, "").split() if part else [resource.name]


def _get_statistic(metric_name: str) -> str:
    return _STATISTIC_BY_METRIC.get(metric_name, "Average")


def _choose_period_seconds(scope: Scope) -> int:
    """Choose the step. Data older than 15 days is returned only for a multiple of five minutes."""
    window = scope.until - scope.since
    unit_seconds = 300 if window.days >= 14 else 60
    return max(math.ceil(window.total_seconds() / _MAX_POINTS / unit_seconds), 1) * unit_seconds


def _parse_points(result: JsonView) -> tuple[tuple[float, float], ...]:
    values = result.get_value("Values")
    pairs = zip(
        result.get_string_list("Timestamps"), values if isinstance(values, list) else [], strict=False
    )
    return tuple(
        sorted(
            (parse_time(time).timestamp(), float(value))
            for time, value in pairs
            if isinstance(value, int | float)
        )
    )
