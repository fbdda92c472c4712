"""Table printers for workloads: the controllers that keep pods running, and jobs."""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.formats.json_view import JsonView
from interlock.replay.kube_api.printers.cells import (
    NONE,
    UNSET,
    Value,
    build_printer,
    format_label_selector,
    format_label_set,
    format_short_duration,
    get_count,
)

_DAEMON_SET_COUNT_FIELDS = (
    "desiredNumberScheduled",
    "currentNumberScheduled",
    "numberReady",
    "updatedNumberScheduled",
    "numberAvailable",
)


def _format_containers(pod_spec: JsonView) -> list[Value]:
    """Return the comma-separated names and the comma-separated images of the containers."""
    containers = pod_spec.get_children("containers")
    return [",".join(container.get_text(key) for container in containers) for key in ("name", "image")]


def _read_wide_values(workload: JsonView) -> list[Value]:
    selector = format_label_selector(workload.get_child("spec", "selector"))
    return [*_format_containers(get_pod_spec(workload)), selector or NONE]


def _format_ready_replicas(workload: KubeObject) -> str:
    return f"{get_count(workload, 'status', 'readyReplicas')}/{get_count(workload, 'spec', 'replicas')}"


def _read_deployment(deployment: KubeObject) -> list[Value]:
    return [
        _format_ready_replicas(deployment),
        get_count(deployment, "status", "updatedReplicas"),
        get_count(deployment, "status", "availableReplicas"),
        *_format_containers(get_pod_spec(deployment)),
        format_label_selector(deployment.get_child("spec", "selector")),
    ]


def _read_replica_set(replica_set: KubeObject) -> list[Value]:
    return [*_read_replica_counts(replica_set), *_read_wide_values(replica_set)]


def _read_replication_controller(controller: KubeObject) -> list[Value]:
    selector = format_label_set(controller.get_child("spec", "selector"))
    return [*_read_replica_counts(controller), *_format_containers(get_pod_spec(controller)), selector]


def _read_replica_counts(controller: KubeObject) -> list[Value]:
    return [
        get_count(controller, "spec", "replicas"),
        get_count(controller, "status", "replicas"),
        get_count(controller, "status", "readyReplicas"),
    ]


def _read_stateful_set(stateful_set: KubeObject) -> list[Value]:
    return [_format_ready_replicas(stateful_set), *_format_containers(get_pod_spec(stateful_set))]


def _read_daemon_set(daemon_set: KubeObject) -> list[Value]:
    counts = [get_count(daemon_set, "status", count_field) for count_field in _DAEMON_SET_COUNT_FIELDS]
    node_selector = format_label_set(get_pod_spec(daemon_set).get_child("nodeSelector"))
    return [*counts, node_selector, *_read_wide_values(daemon_set)]


def _read_job(job: KubeObject) -> list[Value]:
    return [_format_job_completions(job), _read_job_duration(job), *_read_wide_values(job)]


def _format_job_completions(job: KubeObject) -> str:
    succeeded = get_count(job, "status", "succeeded")
    if desired := job.get_text("spec", "completions"):
        return f"{succeeded}/{desired}"
    parallelism = get_count(job, "spec", "parallelism")
    return f"{succeeded}/1 of {parallelism}" if parallelism > 1 else f"{succeeded}/1"


def _read_job_duration(job: KubeObject) -> Value:
    start = job.get_time("status", "startTime")
    end = job.get_time("status", "completionTime")
    if start and end:
        return format_short_duration(end - start)
    return start or ""


def _read_cron_job(cron_job: KubeObject) -> list[Value]:
    is_suspended = cron_job.get_bool("spec", "suspend")
    return [
        cron_job.get_text("spec", "schedule"),
        UNSET if is_suspended is None else str(is_suspended),
        len(cron_job.get_children("status", "active")),
        cron_job.get_time("status", "lastScheduleTime") or NONE,
        *_read_wide_values(cron_job.get_child("spec", "jobTemplate")),
    ]


def _read_pod_template(template: KubeObject) -> list[Value]:
    labels = format_label_set(template.get_child("template", "metadata", "labels"))
    return [*_format_containers(template.get_child("template", "spec")), labels]


def _read_controller_revision(revision: KubeObject) -> list[Value]:
    owners = revision.get_children("metadata", "ownerReferences")
    owner = next((reference for reference in owners if reference.get_bool("controller")), None)
    return [_format_owner_reference(owner) if owner else NONE, get_count(revision, "revision")]


def _format_owner_reference(owner: JsonView) -> str:
    group = owner.get_text("apiVersion").rpartition("/")[0]
    kind = f"{owner.get_text('kind')}.{group}" if group else owner.get_text("kind")
    return f"{kind.lower()}/{owner.get_text('name')}"


_REPLICA_COLUMN_SPECS = "Desired:integer|Current:integer|Ready:integer|Age||Containers|Images|Selector"
_DAEMON_SET_COLUMN_SPECS = (
    "Desired:integer|Current:integer|Ready:integer|Up-to-date:integer|Available:integer|Node Selector|Age"
)

PRINTERS = {
    ("apps", "deployments"): build_printer(
        "Ready|Up-to-date|Available|Age||Containers|Images|Selector", _read_deployment
    ),
    ("apps", "replicasets"): build_printer(_REPLICA_COLUMN_SPECS, _read_replica_set),
    ("", "replicationcontrollers"): build_printer(_REPLICA_COLUMN_SPECS, _read_replication_controller),
    ("apps", "statefulsets"): build_printer("Ready|Age||Containers|Images", _read_stateful_set),
    ("apps", "daemonsets"): build_printer(
        _DAEMON_SET_COLUMN_SPECS + "||Containers|Images|Selector", _read_daemon_set
    ),
    ("batch", "jobs"): build_printer("Completions|Duration|Age||Containers|Images|Selector", _read_job),
    ("batch", "cronjobs"): build_printer(
        "Schedule|Suspend:boolean|Active:integer|Last Schedule|Age||Containers|Images|Selector",
        _read_cron_job,
    ),
    ("", "podtemplates"): build_printer("Containers|Images|Pod Labels", _read_pod_template),
    ("apps", "controllerrevisions"): build_printer("Controller|Revision|Age", _read_controller_revision),
}
