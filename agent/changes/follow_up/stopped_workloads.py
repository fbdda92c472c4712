"""Notices a symptom that ended only because its workload no longer runs.

To stop a workload so that another one recovers is a real fix.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.changes.follow_up.outcome import NO_DOUBT, Doubt
from interlock.agent.changes.follow_up.symptom import mask_name_outside_namespace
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


def find_stop_doubt(
    tool_runner: ToolRunner, symptom: SymptomToEnd, targets: Sequence[ObjectRef], namespace: str
) -> Doubt:
    """Say whether the symptom may be gone only because something stopped. The fix changed `targets`."""
    with suppress_read_errors():
        if symptom.measured:
            return _find_measured_doubt(tool_runner, symptom.measured.probe, targets, namespace)
        return _find_diagnosed_doubt(tool_runner, symptom, namespace)
    return Doubt("I could not read whether its workload still runs", is_temporary=True)


def _find_diagnosed_doubt(tool_runner: ToolRunner, symptom: SymptomToEnd, namespace: str) -> Doubt:
    """The first subject is the cause, and the others suffer from it. Only the cause may stop."""
    subjects = list(filter(None, map(parse_object_ref, symptom.subjects)))
    for sufferer in subjects[1:] or subjects:
        if stop_text := _describe_stop(tool_runner, sufferer, namespace):
            return Doubt(stop_text, is_temporary=True)
    if len(subjects) > 1 and (stop_text := _describe_stop(tool_runner, subjects[0], namespace)):
        return Doubt(caveat=f"Its cause is stopped, not repaired: {stop_text}.")
    return NO_DOUBT


def _find_measured_doubt(
    tool_runner: ToolRunner, probe: SymptomProbe, targets: Sequence[ObjectRef], namespace: str
) -> Doubt:
    # A healthy number from logs needs lines of work, and a backlog does not fall when its consumer stops.
    if not probe.query:
        return NO_DOUBT
    stop_text_by_target = {target: _describe_stop(tool_runner, target, namespace) for target in targets}
    stopped_targets = [target for target, stop_text in stop_text_by_target.items() if stop_text]
    if not stopped_targets:
        return NO_DOUBT
    for target in stopped_targets:
        if _is_named_in_query(target.name, probe.query):
            return Doubt(stop_text_by_target[target], is_temporary=True)
    if probe.at_least is not None or _names_running_workload(tool_runner, probe.query, namespace):
        return NO_DOUBT
    stop_text = stop_text_by_target[stopped_targets[0]]
    return Doubt(f"{stop_text}, and the number names no other workload that runs", is_temporary=True)


def _names_running_workload(tool_runner: ToolRunner, query: str, default_namespace: str) -> bool:
    namespace_match = _NAMESPACE_MATCHER.search(query)
    namespace = namespace_match[1] if namespace_match else default_namespace
    list_args = {"kind": "workloads", "namespace": namespace, "limit": _MAX_LISTED_WORKLOADS}
    rows = tool_runner.call_tool("kubernetes_query", list_args).parse_data(QueryData).rows
    workloads = [ObjectRef(row.kind, row.namespace, row.name) for row in rows]
    named_workloads = [workload for workload in workloads if _is_named_in_query(workload.name, query)]
    return any(not _describe_stop(tool_runner, workload, namespace) for workload in named_workloads)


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
