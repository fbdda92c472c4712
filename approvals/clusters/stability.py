"""Checks that the pods that a change started keep running.

A pod can be Ready for a moment and be killed seconds later.

Restart counts and the transition time of the Ready condition are compared between reads, so a crash between
two reads is detected.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.approvals.clusters.blast_radius import is_pod_ready
from interlock.approvals.contract.model import EffectStatus
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_status import compute_pod_status, has_pod_ended
from interlock.core.text.untrusted import Untrusted

_MAX_LISTED_PODS = 3


class StabilityWindow:
    """The period for which the effect of a change must last.

    It starts when the change has taken effect and all its pods are Ready.

    It starts again when all of those pods have been replaced. A pod that is added or deleted meanwhile, for
    example by an autoscaler, does not count against the change. While `required_ready` pods are Ready, further
    pods may still be starting.
    """

    def __init__(self, duration: timedelta, *, required_ready: int | None = None) -> None:
        self.duration = duration
        self._required_ready = required_ready
        self.first_window_end: datetime | None = None
        self._started_at: datetime | None = None
        self._uids_at_start: frozenset[str] = frozenset()
        self._pods_when_first_ready: dict[str, KubeObject] = {}

    def evaluate_stability(
        self, status: EffectStatus, pods: Sequence[KubeObject], now: datetime
    ) -> EffectStatus:
        """Return the effect status, adjusted for how long `pods` have been stable at the time `now`."""
        if unstable_pods := [pod for pod in pods if self._has_pod_become_unstable(pod)]:
            return _build_unhealthy_pods_failure(status, "it did not last: ", unstable_pods)
        live_pods = _filter_live_pods(pods)
        if self._required_ready and sum(map(is_pod_ready, live_pods)) >= self._required_ready:
            live_pods = [pod for pod in live_pods if is_pod_ready(pod) or compute_pod_status(pod).restarts]
        # The last known pods are being deleted. The workload's status does not show that yet, and their
        # replacements do not exist yet.
        awaiting_replacements = not live_pods and any(pod.uid in self._pods_when_first_ready for pod in pods)
        if status.state != "verified" or not (live_pods or awaiting_replacements):
            return status
        if awaiting_replacements or _filter_unready_pods(live_pods):
            return replace(status, state="not yet")
        self._pods_when_first_ready = {pod.uid: pod for pod in live_pods} | self._pods_when_first_ready
        uids = frozenset(pod.uid for pod in live_pods)
        if self._started_at is None or not uids & self._uids_at_start:
            self._started_at, self._uids_at_start = now, uids
            self.first_window_end = self.first_window_end or now + self.duration
        stable_time = now - self._started_at
        evidence = status.evidence + Untrusted(f"; stable for {stable_time.total_seconds():.0f} s")
        return EffectStatus("verified" if stable_time >= self.duration else "not yet", evidence)

    def _has_pod_become_unstable(self, pod: KubeObject) -> bool:
        earlier_pod = self._pods_when_first_ready.get(pod.uid)
        if earlier_pod is None or not _is_pod(pod) or pod.get_text("metadata", "deletionTimestamp"):
            return False
        return not is_pod_ready(pod) or _get_restarts_and_ready_time(pod) != _get_restarts_and_ready_time(
            earlier_pod
        )


def add_unready_pods_to_failure(failure: EffectStatus, pods: Sequence[KubeObject]) -> EffectStatus:
    """Return the failure with a description of the pods that are not Ready, and with `not_working` set.

    Return it unchanged if there are no such pods. Finished and terminating pods are ignored.
    """
    unready_pods = _filter_unready_pods(_filter_live_pods(pods))
    return _build_unhealthy_pods_failure(failure, "not Ready: ", unready_pods) if unready_pods else failure


def _is_pod(subject: KubeObject) -> bool:
    """An action may also have a Job or a custom resource watched. Its own check then judges that object."""
    return subject.kind in ("Pod", "")


def _filter_live_pods(pods: Sequence[KubeObject]) -> list[KubeObject]:
    return [
        pod for pod in pods if not has_pod_ended(pod) and not pod.get_text("metadata", "deletionTimestamp")
    ]


def _filter_unready_pods(live_pods: Sequence[KubeObject]) -> list[KubeObject]:
    return [pod for pod in live_pods if _is_pod(pod) and not is_pod_ready(pod)]


def _get_restarts_and_ready_time(pod: KubeObject) -> tuple[int, str]:
    return compute_pod_status(pod).restarts, pod.get_condition("Ready").get_text("lastTransitionTime")


def _build_unhealthy_pods_failure(
    status: EffectStatus, prefix: str, pods: Sequence[KubeObject]
) -> EffectStatus:
    omitted_note = f"; and {len(pods) - _MAX_LISTED_PODS} more" if len(pods) > _MAX_LISTED_PODS else ""
    descriptions = "; ".join(map(_describe_pod_health, pods[:_MAX_LISTED_PODS]))
    return EffectStatus(
        "failed", status.evidence + Untrusted(f"\n{prefix}{descriptions}{omitted_note}"), not_working=True
    )


def _describe_pod_health(pod: KubeObject) -> str:
    status = compute_pod_status(pod)
    container_statuses = pod.get_children("status", "initContainerStatuses") + pod.get_children(
        "status", "containerStatuses"
    )
    exit_reasons = sorted(
        {container.get_text("lastState", "terminated", "reason") for container in container_statuses} - {""}
    )
    facts = [f"{pod} is {status.status_text}", f"{status.ready} of {status.total} containers ready"]
    if status.restarts:
        facts.append(
            f"restarts: {status.restarts}"
            + (f" (last exit: {', '.join(exit_reasons)})" if exit_reasons else "")
        )
    if transition_time := pod.get_condition("Ready").get_text("lastTransitionTime"):
        facts.append(f"readiness changed at {transition_time}")
    return ", ".join(facts)
