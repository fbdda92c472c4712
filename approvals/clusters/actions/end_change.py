"""The requests that move the end of an earlier change. Neither has a write of its own.

`review/returns.py` turns `end-change` into the signed return, and `policy/ends.py` rates `keep-change`.
"""

from __future__ import annotations

from typing import ClassVar, NoReturn, override

from pydantic import Field

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.model import ActionArgs, Preconditions, Preview, Risk, Target, WriteIntent
from interlock.approvals.contract.writers import Previewer
from interlock.core.clusters.object_diff import Diff, FieldChange
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import Digest, compute_json_digest

END_ACTION = "end-change"
KEEP_ACTION = "keep-change"
_NO_WRITE = "this request has no write of its own, and cannot be a step"


class EndArgs(ActionArgs):
    """The change whose end is meant."""

    change: str = Field(pattern=r"^chg-[0-9a-f]{1,28}$", description="the id of a change that has an end")
    namespaces: list[str] = Field(
        default_factory=list, max_length=20, description="set by Interlock: that change's namespaces"
    )


class _EndAction(Action[EndArgs]):
    risks: ClassVar[tuple[Risk, ...]] = ("low",)
    undo_description = "nothing"
    history_args = previewed_args = ("namespaces",)
    can_be_gitops_managed = has_writes = False
    args = EndArgs

    @override
    def resolve_target(self, args: EndArgs) -> Target:
        return Target(args.cluster, "changes", "".join(args.namespaces[:1]), args.change)

    @override
    def read_current_state(self, args: EndArgs, context: ActionContext) -> ObservedState:
        return ObservedState(EMPTY_OBJECT, None)

    @override
    def write(self, args: EndArgs, observed: ObservedState) -> NoReturn:
        raise BadInput(_NO_WRITE)

    @override
    def check_effect(self, args: EndArgs, context: ActionContext, intent: WriteIntent) -> NoReturn:
        raise BadInput(_NO_WRITE)

    @override
    def build_undo_request(self, args: EndArgs, before: ObservedState, digest: Digest) -> NoReturn:
        raise BadInput(_NO_WRITE)


class EndChange(_EndAction):
    """End a change now, instead of at its end.

    Only its requester can. The return needs no approval, because the change's approvers signed it.
    """

    name = END_ACTION
    title = "End a change"
    effect_description = "its fields hold their earlier values"
    undo_description = "requesting the change again"


class KeepChange(_EndAction):
    """Keep a change that has an end: for good, or with `until` to another time.

    It needs the approvers that the change needed. A pause of Argo CD or Flux is never kept for good.
    """

    name = KEEP_ACTION
    title = "Keep a change"
    effect_description = "its earlier end no longer applies"
    risks = ("low", "medium", "high")
    can_end = True

    @override
    def preview_offline(self, args: EndArgs, context: ActionContext, *, allow_owned: bool = False) -> Preview:
        diff = Diff((FieldChange(("end",), "as signed", args.until or None),))
        preconditions = Preconditions("", None, compute_json_digest(args.change))
        return Preview(self.resolve_target(args), "reckoned", diff, preconditions, BlastRadius())

    @override
    def preview_with_dry_run(
        self, args: EndArgs, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        return self.preview_offline(args, context)


def reject_cancelled_return(action: str) -> None:
    """Raise PolicyDenied for a return, because cancelling it would keep a change without an approval."""
    if action == END_ACTION:
        raise PolicyDenied(
            "a return is not cancelled",
            rule="return",
            hint="an approver can deny it, and `interlock halt` stops it",
        )


ACTIONS = (EndChange(), KeepChange())
