"""The action that evicts one pod if its disruption budgets allow it."""

from __future__ import annotations

from typing import override

from interlock.approvals.clusters.pods import PodArgs, PodRemovalAction
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.writes import Evict


class EvictPod(PodRemovalAction):
    """Evict a pod that a controller will replace, if its disruption budgets allow it now."""

    name = "evict-pod"
    title = "Evict a pod"
    risks = ("medium",)

    @override
    def write(self, args: PodArgs, observed: ObservedState) -> Evict:
        return Evict(args.namespace, args.name, observed.object.uid)


ACTIONS = (EvictPod(),)
