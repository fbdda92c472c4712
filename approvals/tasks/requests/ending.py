"""Tells from the Job of a declared request whether its call was made."""

from __future__ import annotations

from interlock.approvals.tasks.requests.bound_request import NOT_MADE_EXIT_CODE
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads


def is_call_known_as_not_made(cluster: ClusterReads, failed_job: KubeObject) -> bool:
    """Return whether every pod of the Job says so. A pod that was killed or deleted may have sent the call."""
    pods = cluster.list_objects(
        "pods", failed_job.namespace, label_selector=f"job-name={failed_job.name}"
    ).objects
    exit_codes = [
        status.get_int("state", "terminated", "exitCode")
        for pod in pods
        if pod.controller == ("Job", failed_job.name)
        for status in pod.get_children("status", "containerStatuses")
    ]
    is_every_pod_read = len(exit_codes) == len(pods) == failed_job.get_int("status", "failed")
    return is_every_pod_read and set(exit_codes) == {NOT_MADE_EXIT_CODE}
