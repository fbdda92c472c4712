"""The action that deletes one pod, so that its controller creates a replacement."""

from __future__ import annotations

from typing import override

from interlock.approvals.clusters.pods import PodArgs, PodRemovalAction
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.writes import Delete


class DeletePod(PodRemovalAction):
    """Delete a pod that a controller will replace, ignoring its disruption budgets."""

    name = "delete-pod"
    title = "Delete a pod"
    risks = ("high",)

    @override
    def write(self, args: PodArgs, observed: ObservedState) -> Delete:
        return Delete("pods", args.namespace, args.name, observed.object.uid)

    @override
    def warnings(self, args: PodArgs, observed: ObservedState) -> tuple[str, ...]:
        return ("a deletion does not ask disruption budgets; evict-pod does",)


ACTIONS = (DeletePod(),)
