"""Links a stopped workload to a ready one that lacks data, if that names it or both use one data resource.

A cluster does not record this relationship, so every link found here is only probable.
"""

from __future__ import annotations

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.pod_template import (
    get_pod_spec,
    list_claim_names,
)
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear, contains_whole_name
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding

STALE_DATA_PATTERN = compile_linear(
    r"\b(?:stale(?:ness)?|out ?(?:of ?)?dated?|fresh(?:ness)?|not (?:been )?(?:updated|refreshed)|too old"
    r"|older than|old data|(?:data|features?|rates?|prices?|model|index|snapshot|cache|report)s? (?:\w+ ){0,3}(?:age|old))\b"
    r"|\b(?:is|are) \d+(?:\.\d+)? ?(?:h|hours?|d|days?) old\b"
    r"|\blast (?:import|export|update|refresh|sync|load|write|run)\b.{0,60}\bago\b",
    ignore_case=True,
)
"""Matches the phrases that programs and monitors use to report stale data."""
_RESOURCE_IDENTIFIER_PATTERN = compile_linear(r"[\w-]+[/:._-][\w/:._-]*\w{2}")
_MAX_SHARING_WORKLOADS = 3


def explain_producer_consumer_link(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Return why a stopped workload may supply data to a ready workload that has stale data or a firing
    monitor.

    Returns '' if nothing suggests such a link.
    """
    producer, consumer = cause.workload, effect.workload
    if producer == consumer or (consumer in context.workloads and not has_all_pods_ready(context, consumer)):
        return ""
    reported_text = effect.facts.get("said", "")
    if contains_whole_name(reported_text, producer.name):
        return f"{effect.subject} speaks of {producer.name}, and {producer} does not run"
    if shared_setting := _find_shared_data_resource(context, producer, consumer):
        return f"{producer} and {consumer} are both set to use {shared_setting}"
    return ""


def _find_shared_data_resource(context: DiagnosisContext, producer: ObjectRef, consumer: ObjectRef) -> str:
    """Return a topic, table, bucket or volume that both workloads are configured to use, or ''.

    At most `_MAX_SHARING_WORKLOADS` workloads in all may use it.
    """
    shared_resources = _collect_configured_data_resources(
        context, producer
    ) & _collect_configured_data_resources(context, consumer)
    user_counts = {
        resource: sum(
            resource in _collect_configured_data_resources(context, ref) for ref in context.workloads
        )
        for resource in shared_resources
    }
    return min(
        (resource for resource, count in user_counts.items() if count <= _MAX_SHARING_WORKLOADS), default=""
    )


def _collect_configured_data_resources(context: DiagnosisContext, ref: ObjectRef) -> set[str]:
    workload = context.workloads.get(ref)
    spec = get_pod_spec(workload or JsonView({}))
    variables = [
        env_entry
        for container in spec.get_children("containers")
        for env_entry in container.get_children("env")
    ]
    identifiers = {
        value
        for variable in variables
        if _RESOURCE_IDENTIFIER_PATTERN.match(value := variable.get_text("value"))
    }
    return identifiers.union(list_claim_names(spec)) - {""}
