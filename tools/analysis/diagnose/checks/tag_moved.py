"""Pods of one workload that run different images under the same tag: the tag was moved between their starts.

Detects: containers of one name and one image reference whose `imageID` differs between pods. It is a trouble where the
pods of one digest fail or log errors and those of another do not, or where nothing else explains the errors or the missing
pods of the workload. Elsewhere it is a note.
Source: Kubernetes docs, "Images", imagePullPolicy; ContainerStatus.imageID.
Severity: critical
Fix: use a tag for each build, or the digest.
Example: registry.test/shop/rules:stable is two different images in the pods of Deployment shop/rules.
Elsewhere: Popeye container.go (101, tag latest only).
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.image_names import shorten_image_name
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.workload_state import (
    has_all_pods_ready,
    list_not_ready_node_names,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_DIGEST_DISPLAY_LENGTH = 12


def find_moved_image_tags(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose pods run different digests under one image reference.

    Jobs and CronJobs are skipped.
    """
    digests_by_image: dict[tuple[ObjectRef, str], dict[str, list[Pod]]] = defaultdict(dict)
    for pod in context.pods:
        for container in pod.containers if pod.workload.kind != "Pod" and pod.deletion_time is None else ():
            digest = container.status.get_text("imageID").rpartition("@")[2]
            if digest.startswith("sha256:") and "@" not in container.image:
                digests_by_image[pod.workload, container.image].setdefault(digest, []).append(pod)
    for (workload, image), pods_by_digest in digests_by_image.items():
        if len(pods_by_digest) > 1 and workload.kind not in ("Job", "CronJob"):
            yield _build_moved_tag_finding(context, workload, image, pods_by_digest)


def _build_moved_tag_finding(
    context: DiagnosisContext, workload: ObjectRef, image: str, pods_by_digest: dict[str, list[Pod]]
) -> Finding:
    has_impact = not has_all_pods_ready(context, workload) or any(
        line.bad for line in context.lines_by_workload.get(workload, ())
    )
    tag = shorten_image_name(image)
    short_digests = " and ".join(
        digest[: len("sha256:") + _DIGEST_DISPLAY_LENGTH] for digest in sorted(pods_by_digest)[:2]
    )
    problem = f"runs {len(pods_by_digest)} different images under the same tag {tag} ({short_digests})"
    next_step = "restart it so that all its pods run one image, and use a new tag for each build"
    finding = build_object_finding("tag_moved", workload, problem, next_step, key=image, sure=False, severity="critical" if has_impact else "info",
                    part="fault" if has_impact else "context")  # fmt: skip
    return (
        finding.with_facts(last_resort="yes")
        if has_impact and not _has_healthy_and_failing_images(context, pods_by_digest.values())
        else finding
    )


def _has_healthy_and_failing_images(context: DiagnosisContext, pods_per_image: Collection[list[Pod]]) -> bool:
    """Return whether the pods of one image fail or log errors while the pods of another image do not.

    A log that was not read, or that ends before the first error, does not prove that its pod is healthy. Pods
    on a node that is down are ignored, because they show nothing about their image.
    """
    down_nodes = list_not_ready_node_names(context)
    pods_per_image = [
        reachable_pods
        for pods in pods_per_image
        if (reachable_pods := [pod for pod in pods if pod.node not in down_nodes])
    ]
    logs = [[line for pod in pods for line in context.list_pod_log_lines(pod.ref)] for pods in pods_per_image]
    ready_per_image = [all(pod.ready for pod in pods) for pods in pods_per_image]
    error_free_logs = [
        log
        for log, is_ready in zip(logs, ready_per_image, strict=True)
        if is_ready and not any(line.bad for line in log)
    ]
    if not all(ready_per_image):
        return bool(error_free_logs)
    first_error_at = min((line.at for log in logs for line in log if line.bad and line.at), default=None)
    return first_error_at is not None and any(
        line.at and line.at >= first_error_at for log in error_free_logs for line in log
    )


CHECK = Check(
    find_moved_image_tags,
    explains=frozenset({"application_errors", "crash_loop", "probe_failing"}),
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.RESTART,
)
