"""Reads the unchanged fields around a change in the live cluster, for its card. They decide nothing."""

from __future__ import annotations

import json
from collections.abc import Sequence

from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ObjectVersions, list_net_versions
from interlock.core.assessment.cluster import WORKLOAD_KINDS
from interlock.core.assessment.live_objects import LiveObjects
from interlock.core.assessment.related_fields import collect_terms, limit_related_lines, list_related_lines
from interlock.core.clusters.object_diff import Object, diff_objects, escape_invisible_chars, normalize_object
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref, get_scale_target
from interlock.core.clusters.pod_template import get_pod_spec, list_config_references
from interlock.core.redaction import Redactor

_MAX_NEIGHBOURS = 30


def read_related_lines(
    versions: Sequence[ObjectVersions], context: ActionContext, redactor: Redactor
) -> tuple[str, ...]:
    """Return redacted lines from the changed objects, the workloads of their namespace, and their ConfigMaps."""

    def redact_object(document: Object) -> Object:
        content, _ = redactor.clean_value(normalize_object(document))
        return content if isinstance(content, dict) else {}

    live = LiveObjects(context.cluster_reader)
    net_versions = list_net_versions(versions)
    written_refs = {build_ref(KubeObject(before or after)) for before, after in net_versions}
    lines = []
    for before, after in net_versions:
        subject = KubeObject(before or after)
        changes = diff_objects(before, after).changes
        if (
            subject.kind == "Pod"
            or not subject.namespace
            or all("annotations" in change.path for change in changes)
        ):
            continue
        old_object = redact_object(before)
        new_object = redact_object(after)
        neighbours = _list_neighbours(
            KubeObject(after or before), collect_terms(old_object, new_object), live
        )
        documents = {
            _name_document(neighbour): redact_object(neighbour.raw)
            for neighbour in neighbours
            if build_ref(neighbour) not in written_refs  # Its present values need not stay.
        }
        name = _name_document(subject)
        lines += list_related_lines(documents | {name: old_object}, documents | {name: new_object})
    return limit_related_lines([redactor.clean_text(escape_invisible_chars(line)) for line in lines])


def _name_document(document: KubeObject) -> str:
    return f"{document.kind} {document.name}"


def _list_neighbours(subject: KubeObject, terms: Sequence[str], live: LiveObjects) -> list[KubeObject]:
    """Select the few objects that are worth redacting."""
    target_ref = get_scale_target(subject)
    workload = (live.find_object(target_ref) if target_ref.kind in WORKLOAD_KINDS else None) or subject
    neighbours = [workload]
    for reference in list_config_references(get_pod_spec(workload)):
        if reference.kind == "ConfigMap":
            neighbours += filter(
                None, [live.find_object(ObjectRef("ConfigMap", subject.namespace, reference.name))]
            )
    for kind in WORKLOAD_KINDS if terms else ():
        for other_workload in (live.list_objects(kind, subject.namespace) or {}).values():
            text = json.dumps(other_workload.get_value("spec"), ensure_ascii=False)
            if any(term in text for term in terms):
                neighbours.append(other_workload)
    return [neighbour for neighbour in neighbours if build_ref(neighbour) != build_ref(subject)][
        :_MAX_NEIGHBOURS
    ]
