"""Notices a symptom that cannot be measured, because its workload no longer runs.

A workload may stop while the symptom of another one is measured.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from pydantic import JsonValue

from interlock.agent.changes.follow_up.symptom import SymptomObservation, mask_name_outside_namespace
from interlock.agent.investigation.names import parse_object_ref
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.approvals.record.symptoms import SymptomProbe
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import NotFound, suppress_read_errors
from interlock.core.formats.json_view import view_json
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.kubernetes.query import QueryData

_READY_FIELD_BY_KIND = {
    "Deployment": "readyReplicas",
    "StatefulSet": "readyReplicas",
    "DaemonSet": "numberReady",
}
_WORKLOAD_KINDS = (*_READY_FIELD_BY_KIND, "CronJob", "Job", "Pod")
_MAX_LISTED_WORKLOADS = 100
_NAMESPACE_MATCHER = re.compile(r'namespace ?= ?"([a-z0-9-]{1,63})"')
_NAME_PATTERN = re.compile(r"[a-z0-9-]+")


def check_workloads_run(
    tool_runner: ToolRunner, symptom: SymptomToEnd, targets: Sequence[ObjectRef], namespace: str
) -> SymptomObservation:
    """Return `unread` if the symptom may be absent only because something stopped. The change wrote `targets`.

    Otherwise the state is `gone`, and the description can be a sentence that limits the verdict.
    """
    with suppress_read_errors():
        if symptom.measured is None:
            return _check_diagnosed_workloads(tool_runner, symptom, namespace)
        stop_text = _describe_measured_stop(tool_runner, symptom.measured.probe, targets, namespace)
        return SymptomObservation("unread" if stop_text else "gone", stop_text)
    return SymptomObservation("unread", "I could not read whether its workload still runs")


def _check_diagnosed_workloads(
    tool_runner: ToolRunner, symptom: SymptomToEnd, namespace: str
) -> SymptomObservation:
    """The first subject is the cause, and the others suffer from it. Only the cause may stop."""
    subjects = list(filter(None, map(parse_object_ref, symptom.subjects)))
    for sufferer in subjects[1:] or subjects:
        if stop_text := _describe_stop(tool_runner, sufferer, namespace):
            return SymptomObservation("unread", stop_text)
    if len(subjects) > 1 and (stop_text := _describe_stop(tool_runner, subjects[0], namespace)):
        return SymptomObservation("gone", f"But {stop_text}.")
    return SymptomObservation("gone")


def _describe_measured_stop(
    tool_runner: ToolRunner, probe: SymptomProbe, targets: Sequence[ObjectRef], namespace: str
) -> str:
    # A healthy number from logs needs lines of work, and a backlog does not fall when its consumer stops.
    if not probe.query:
        return ""
    stop_text_by_target = {target: _describe_stop(tool_runner, target, namespace) for target in targets}
    stopped_targets = [target for target, stop_text in stop_text_by_target.items() if stop_text]
    for target in stopped_targets:
        if _is_named_in_query(target.name, probe.query):
            return stop_text_by_target[target]
    if probe.at_least is not None:
        return ""
    namespace_match = _NAMESPACE_MATCHER.search(probe.query)
    query_namespace = namespace_match[1] if namespace_match else namespace
    if not (stopped_targets or (namespace and query_namespace == namespace)):
        return ""  # The requester may have no right to list the workloads there.
    named_workloads = _list_named_workloads(tool_runner, probe.query, query_namespace)
    stop_texts = [_describe_stop(tool_runner, workload, namespace) for workload in named_workloads]
    if not all(stop_texts):
        return ""
    if stopped_targets:
        return f"{stop_text_by_target[stopped_targets[0]]}, and the number names no other workload that runs"
    return stop_texts[0] if stop_texts else ""


def _list_named_workloads(tool_runner: ToolRunner, query: str, namespace: str) -> list[ObjectRef]:
    list_args: dict[str, JsonValue] = {
        "kind": "workloads",
        "namespace": namespace,
        "limit": _MAX_LISTED_WORKLOADS,
    }
    rows = tool_runner.call_tool("kubernetes_query", list_args).parse_data(QueryData).rows
    return [
        ObjectRef(row.kind, row.namespace, row.name) for row in rows if _is_named_in_query(row.name, query)
    ]


def _is_named_in_query(name: str, query: str) -> bool:
    return name in list_query_words(query)


def list_query_words(query: str) -> list[str]:
    """Return what may name a workload. A pattern for its pods ends with a hyphen, as in `pod=~"web-.*"`."""
    return [word.removesuffix("-") for word in _NAME_PATTERN.findall(_NAMESPACE_MATCHER.sub("", query))]


def _describe_stop(tool_runner: ToolRunner, workload: ObjectRef, namespace: str) -> str:
    """Say how a workload has stopped. Return '' if it runs, or is no workload."""
    if workload.kind not in _WORKLOAD_KINDS:
        return ""
    name = mask_name_outside_namespace(workload, namespace)
    object_args = {"kind": workload.kind.lower(), "namespace": workload.namespace, "name": workload.name}
    try:
        document = view_json(tool_runner.call_tool("kubernetes_get", object_args).data)
    except NotFound:
        return f"{name} no longer exists"
    if document.get_bool("spec", "suspend"):
        return f"{name} is suspended"
    if document.get_int("spec", "replicas") == 0:
        return f"{name} is scaled to zero"
    ready_field = _READY_FIELD_BY_KIND.get(workload.kind)
    if ready_field and not document.get_int("status", ready_field):
        return f"{name} has no ready pod"
    return ""
