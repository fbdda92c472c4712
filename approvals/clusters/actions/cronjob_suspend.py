"""The actions that suspend and resume a CronJob."""

from __future__ import annotations

from typing import override

from interlock.approvals.clusters.switch import SwitchAction
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.model import ObjectArgs


class CronJobArgs(ObjectArgs):
    """The CronJob to act on."""


class CronJobSuspend(SwitchAction):
    """Stop a CronJob from starting new Jobs. Running Jobs continue."""

    name = "cronjob-suspend"
    title = "Suspend a CronJob"
    effect_description = "the CronJob is suspended"
    undo_description = inverse_action = "cronjob-resume"
    risks = ("medium",)
    kind, field, target_value = "cronjobs.batch", "suspend", True
    args = CronJobArgs

    @override
    def warnings(self, args: ObjectArgs, observed: ObservedState) -> tuple[str, ...]:
        return ("Jobs that run go on; runs missed meanwhile may start at once when it is resumed",)


class CronJobResume(SwitchAction):
    """Let a suspended CronJob start Jobs again."""

    name = "cronjob-resume"
    title = "Resume a CronJob"
    effect_description = "the CronJob is not suspended"
    undo_description = inverse_action = "cronjob-suspend"
    risks = ("medium",)
    kind, field, target_value = "cronjobs.batch", "suspend", False
    args = CronJobArgs


ACTIONS = (CronJobSuspend(), CronJobResume())
