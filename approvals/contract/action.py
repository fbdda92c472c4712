"""The base class of actions. An action is a typed change from a fixed catalogue.

An action has no side effects except through the readers and the sender that it receives. It defines the
state that it reads (`read_current_state`), its write (`write`), the check for its effect (`check_effect`) and
the request that undoes it (`build_undo_request`). From these, the base class builds the preview, the
preconditions and the single write in the same way for all actions.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import TYPE_CHECKING, ClassVar

from pydantic import JsonValue, ValidationError

from interlock.approvals.clusters.assessment import WriteFindings, add_findings, assess_written_objects
from interlock.approvals.clusters.autoscaling import (
    build_autoscaling_marks,
    find_autoscaled_path,
    omit_autoscaled_fields,
)
from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.helm_releases import list_upgrade_warnings
from interlock.approvals.clusters.manual_sync import excuse_manual_sync
from interlock.approvals.clusters.ownership import (
    find_managing_system,
    is_deployer_paused,
    narrow_owner_to_write,
    reject_gitops_managed_object,
)
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.contract.errors import AlreadyThere, Conflict, NothingToDo
from interlock.approvals.contract.lost_writes import build_stamp_marks
from interlock.approvals.contract.model import (
    ActionArgs,
    ApplyResult,
    ArgsT,
    Assessment,
    EffectStatus,
    ObjectVersions,
    Preconditions,
    Preview,
    PreviewSource,
    Risk,
    Target,
    UndoRequest,
    WriteIntent,
    WriteOutcome,
    require_unchanged_preconditions,
)
from interlock.approvals.contract.undo_binding import bind_undo_request, require_bound_object
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.contract.writes import (
    PLACEHOLDER_DIGEST,
    Create,
    CreateSilence,
    Delete,
    Evict,
    ExpireSilence,
    OutgoingWrite,
    Patch,
    Sender,
    Write,
    compute_write_diff,
    get_write_verb,
    predict_object_after_write,
    send_cluster_write,
    stamp_write_with_digest,
)
from interlock.approvals.gate.effect_fields import iter_field_digests, read_effect_fields
from interlock.core.assessment.bounds import list_bound_changes
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.json_view import JsonView
from interlock.core.policy.source_access import SourceAccess
from interlock.core.strict_model import drop_null_options

if TYPE_CHECKING:
    from interlock.core.history.versions import ObjectVersion

VersionFinder = Callable[[Target, str], "ObjectVersion"]
"""Returns the recorded version with an id. Raises NotFound if the requester sees no such version."""
CODE_NOT_CHECKED_NOTE = "nothing that the cluster names; no code was looked at"
MAX_CONFLICT_ATTEMPTS = 10
"""Maximum number of attempts to apply one change.

A retry is safe, because a conflict response means that nothing was changed. An object whose status changes
every second may cause a few conflicts, and each step of an autoscaler is followed by a burst of such changes.
"""


class Action[ArgsT: ActionArgs](ABC):
    """One kind of change in the action catalogue."""

    name: ClassVar[str]
    title: ClassVar[str]
    effect_description: ClassVar[str]
    waiting_template: ClassVar[str] = "{} is made; waits for its effect"
    """The status between the write and its effect. `{}` is the change or its step."""
    undo_description: ClassVar[str]
    risks: ClassVar[tuple[Risk, ...]]
    risk_description: ClassVar[str] = ""
    can_be_gitops_managed: ClassVar[bool] = True
    """False if no GitOps tool can manage the target.

    This applies to a GitOps tool's own objects and to targets outside a cluster.
    """
    has_writes: ClassVar[bool] = True
    can_end: ClassVar[bool] = False
    """Whether its write only changes fields, so that `until` can set them back."""
    history_args: ClassVar[tuple[str, ...]] = ()
    """The arguments that `resolve_history_args` fills in."""
    previewed_args: ClassVar[tuple[str, ...]] = ()
    """The arguments that the card leaves out, because its preview shows them in full."""
    args: type[ArgsT]

    def assess_risk(self, args: ArgsT) -> Risk:
        """Return the risk level of the change with these arguments."""
        return self.risks[0]

    def describe_undo(self, args: ArgsT) -> str:
        """Say what undoes the change with these arguments."""
        return self.undo_description

    def assess_preview(
        self, args: ArgsT, observed: ObservedState, diff: Diff, context: ActionContext
    ) -> Assessment:
        """Say which rules the difference falls under. The result is signed, and compared again before execution.

        The base class adds the findings about the written object.

        Raises PolicyDenied or BadInput if the difference may not be made.
        """
        return Assessment()

    def rate_findings(self, assessment: Assessment) -> Assessment:
        """Return the assessment with the levels that the findings about its write have for this action."""
        return assessment

    def can_wait_for_days(self, args: ArgsT) -> bool:
        """Return whether the policy's `approval_days` apply to this change."""
        return False

    def list_owner_groups(self, args: ArgsT, context: ActionContext) -> Sequence[str]:
        """Return the groups that own the target. They are asked first, and gain no right to approve."""
        return ()

    def list_other_targets(self, args: ArgsT, observed: ObservedState) -> tuple[Target, ...]:
        """Return the objects that the change writes through a Job."""
        return ()

    def reduce_diff(self, args: ArgsT, diff: Diff) -> Diff:
        """Return the assessed difference in the form that is shown and signed."""
        return diff

    def find_owner(self, observed: ObservedState, context: ActionContext) -> ManagedBy | None:
        """Return the system that manages what the change writes, if one is known."""
        return find_managing_system(context, observed.object) if self.can_be_gitops_managed else None

    def removes_target(self, args: ArgsT, observed: ObservedState) -> bool:
        """Return whether the target is gone after the write."""
        return isinstance(self.write(args, observed), Delete | Evict)

    def fetch_target(self, args: ArgsT, context: ActionContext) -> KubeObject:
        """Read the target from the cluster. Raises NotFound if it does not exist."""
        target = self.resolve_target(args)
        return context.cluster.get(target.kind, target.name, target.namespace or None)

    @abstractmethod
    def resolve_target(self, args: ArgsT) -> Target:
        """Return the target that these arguments change."""

    @abstractmethod
    def read_current_state(self, args: ArgsT, context: ActionContext) -> ObservedState:
        """Read the current state that the change depends on.

        Raises BadInput if the change makes no sense in that state.
        """

    @abstractmethod
    def write(self, args: ArgsT, observed: ObservedState) -> Write:
        """Return the action's single write as data. Nothing is sent."""

    @abstractmethod
    def check_effect(self, args: ArgsT, context: ActionContext, intent: WriteIntent) -> EffectStatus:
        """Read the target again and report whether the change has taken effect."""

    @abstractmethod
    def build_undo_request(self, args: ArgsT, before: ObservedState, digest: Digest) -> UndoRequest:
        """Return the request that would undo the change identified by `digest`."""

    def find_undo_after_write(
        self, args: ArgsT, context: ActionContext, intent: WriteIntent
    ) -> UndoRequest | None:
        """Return a more exact undo than the intent's, if reading the written object reveals one."""
        return None

    def list_pods_to_monitor(
        self, args: ArgsT, context: ActionContext, intent: WriteIntent
    ) -> Sequence[KubeObject]:
        """Return the pods, or the Job, that must keep running for the change to count as verified.

        If there are none, the change is verified as soon as it takes effect.
        """
        return ()

    def build_verification_marks(self, args: ArgsT, observed: ObservedState) -> dict[str, JsonValue]:
        """Return the few facts that `check_effect` later needs to recognise the effect."""
        return {}

    def compute_blast_radius(
        self, args: ArgsT, observed: ObservedState, context: ActionContext
    ) -> BlastRadius:
        """Return the pods and other objects that the change affects."""
        return BlastRadius(
            dependants=tuple(context.relations.list_dependants(context.cluster.name, observed.object))
        )

    def parse_args(self, raw_args: Mapping[str, JsonValue]) -> ArgsT:
        """Validate raw arguments and return them as the action's typed arguments.

        Raises BadInput with a one-line message that lists the problems.
        """
        try:
            return self.args.model_validate(drop_null_options(self.args, raw_args))
        except ValidationError as error:
            problems = [
                f"{'.'.join(map(str, detail['loc'])) or 'arguments'}: {detail['msg']}"
                for detail in error.errors()
            ]
            hint = f"`interlock manual reference/actions` lists the arguments of {self.name}"
            raise BadInput(f"{self.name}: {'; '.join(problems)}", hint=hint) from None

    def resolve_time_args(self, args: ArgsT, now: datetime) -> ArgsT:
        """Return the arguments with every time set to a fixed value.

        This is done once, when the change is requested.
        """
        return args

    def normalize_args(self, args: ArgsT, context: ActionContext) -> ArgsT:
        """Return the arguments in the one spelling by which equal changes are recognised."""
        return args

    def resolve_history_args(self, args: ArgsT, find_version: VersionFinder) -> ArgsT:
        """Return the arguments with what they name in the cluster's history copied into them.

        This is done once, by the requester's side, so that the approvals never depend on the history.
        """
        return args

    def build_write_intent(self, args: ArgsT, observed: ObservedState, digest: Digest) -> WriteIntent:
        """Build the write intent: the record, stored before the write is sent, for verifying and undoing it."""
        marks = self.build_verification_marks(args, observed) | build_autoscaling_marks(observed)
        verb = get_write_verb(self.write(args, observed))
        marks |= build_stamp_marks(observed.object, verb)
        undo_request = bind_undo_request(
            self.build_undo_request(args, observed, digest), verb, uid=observed.object.uid, digest=digest
        )
        if observed.changes_no_value:
            undo_request = UndoRequest(None, reason="it changed no value")
        return WriteIntent(
            self.resolve_target(args), digest, verb, observed.resource_version, marks, undo_request
        )

    def build_preconditions(self, observed: ObservedState) -> Preconditions:
        """Return the conditions that must still be true when the change is executed."""
        path, fields = observed.path, observed.fields
        if observed.own_fields is not None:
            path, fields = "", observed.own_fields
        if isinstance(fields, dict):
            fields = omit_autoscaled_fields(fields, observed.autoscaled_path)
        parts = {*iter_field_digests(path, fields), *iter_field_digests("", observed.effect_fields)}
        parts.update((root, "") for root in observed.effect_fields)
        return Preconditions(
            uid=observed.object.uid,
            generation=observed.object.get_int("metadata", "generation"),
            fields=compute_json_digest(observed.fields),
            effect=compute_json_digest([fields, observed.effect_fields]),
            parts=tuple(sorted(parts)),
        )

    def preview_with_dry_run(
        self, args: ArgsT, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        """Preview the change with a server-side dry run.

        Raises PolicyDenied if GitOps manages the object and `allow_owned` is false. Raises NothingToDo if
        nothing would change. Raises NotSent, ApiStatusError or Unreachable if the dry run fails.
        """

        def attempt_preview() -> Preview:
            observed, owner = self._read_state_and_check_owner(args, context, allow_owned=allow_owned)
            return self._simulate_write_for_preview(args, context, observed, owner, previewer)

        return retry_on_conflict(attempt_preview)

    def preview_offline(self, args: ArgsT, context: ActionContext, *, allow_owned: bool = False) -> Preview:
        """Preview the change by applying the patch locally.

        This is for replays, which have no server, and the preview is marked as a replay.

        Raises PolicyDenied or NothingToDo in the same cases as `preview_with_dry_run`.
        """
        observed, owner = self._read_state_and_check_owner(args, context, allow_owned=allow_owned)
        write = self.write(args, observed)
        after = predict_object_after_write(write, observed.object.raw)
        return self._build_preview(
            args,
            context,
            observed,
            owner,
            compute_write_diff(write, observed.object.raw, after),
            source="replay",
            writes=(write,),
        )

    def apply(
        self,
        sender: Sender,
        args: ArgsT,
        context: ActionContext,
        preconditions: Preconditions,
        digest: Digest,
        record_intent: Callable[[WriteIntent], None],
        *,
        allow_owned: bool = False,
    ) -> ApplyResult:
        """Apply the change once.

        The write is locked to the resourceVersion that was just read. `digest` is the stamp that `sender` adds.

        `record_intent` is called right before anything is sent. It must store the intent on disk or raise an
        error.

        Raises Stale if a precondition changed. Raises NotSent or ApiStatusError if the write was not sent or
        was rejected. In these cases nothing was changed. Raises OutcomeUnknown if the request was sent and
        its result is not known; then call `determine_write_outcome`, and never apply the change again.
        """

        def attempt_write() -> ApplyResult:
            observed, _ = self._read_state_and_check_owner(args, context, allow_owned=allow_owned)
            require_unchanged_preconditions(
                self.resolve_target(args), preconditions, self.build_preconditions(observed)
            )
            observed = replace(observed, changes_no_value=preconditions.changes_no_value)
            write = self.write(args, observed)
            intent = self.build_write_intent(args, observed, digest)
            record_intent(intent)
            try:
                return ApplyResult(intent, sender.send(write, observed.resource_version))
            except AlreadyThere:
                return ApplyResult(
                    intent, self._require_created_object(write, context, digest).raw, already_applied=True
                )

        return retry_on_conflict(attempt_write)

    def determine_write_outcome(
        self, args: ArgsT, context: ActionContext, preconditions: Preconditions, digest: Digest
    ) -> WriteOutcome:
        """Determine whether a write whose response was lost was applied, by looking for its digest stamp.

        Without a stamp, return "not applied" if the target is as it was before, and otherwise "unknown". "not
        applied" is reliable only if the request is certainly no longer in flight.

        Raises Unreachable or Forbidden if the target cannot be read now.
        """
        if self.is_target_stamped(args, context, digest):
            return "applied"
        try:
            observed = self._observe_target(args, context)
        except BadInput, NotFound:
            return "unknown"
        write = self.write(args, observed)
        if isinstance(write, Create):
            return "applied" if self._find_created_object(write, context, digest) else "not applied"
        if not isinstance(write, Patch):
            still_exists = observed.object.uid == preconditions.uid and not observed.object.get_text(
                "metadata", "deletionTimestamp"
            )
            return "not applied" if still_exists else "unknown"
        current = self.build_preconditions(observed)
        # A later change may have set the fields back and replaced the stamp.
        was_written = (
            current.generation not in (None, preconditions.generation) and not observed.autoscaled_path
        )
        return "unknown" if was_written or preconditions.list_changed_fields(current) else "not applied"

    def is_target_stamped(self, args: ArgsT, context: ActionContext, digest: Digest) -> bool:
        """Return whether the target's proposal annotation holds `digest`, as it does from the first write on.

        Return False if the object does not exist.

        Raises Unreachable or Forbidden if the object cannot be read now.
        """
        # Read the object directly. Data that `read_current_state` needs, such as a revision number, may be
        # gone because the change was applied.
        try:
            live_object = self.fetch_target(args, context)
        except NotFound:
            return False
        return live_object.annotations.get(PROPOSAL_ANNOTATION) == digest

    def has_taken_first_step(
        self, args: ArgsT, context: ActionContext, digest: Digest, marks: JsonView
    ) -> bool:
        """Return whether a run that was interrupted in its first step changed anything.

        `marks` are the facts from `build_verification_marks` that were stored before the write.

        Raises InterlockError if the target cannot be read now.
        """
        return self.is_target_stamped(args, context, digest)

    def _observe_target(self, args: ArgsT, context: ActionContext) -> ObservedState:
        observed = self.read_current_state(args, context)
        require_bound_object(args, observed.object)
        write = self.write(args, observed)
        is_undo = bool(args.bound_to)
        effect_fields = read_effect_fields(write, observed.object, context, is_undo=is_undo)
        return replace(
            observed,
            own_fields=None if is_undo else observed.own_fields,
            effect_fields=observed.effect_fields | effect_fields,
            autoscaled_path=find_autoscaled_path(write, observed.object, context),
        )

    def _read_state_and_check_owner(
        self, args: ArgsT, context: ActionContext, *, allow_owned: bool
    ) -> tuple[ObservedState, ManagedBy | None]:
        observed = self._observe_target(args, context)
        owner = self.find_owner(observed, context)
        if owner and owner.system in ("argocd", "flux") and is_deployer_paused(context, observed.object):
            owner = replace(owner, reverts=False, evidence=f"{owner.evidence}; Interlock pauses it")
        reverted_fields: tuple[str, ...] = ()
        if owner and context.edits.ownership_by_field and not self.removes_target(args, observed):
            owner, reverted_fields = narrow_owner_to_write(owner, observed.object, self.write(args, observed))
        if owner and owner.reverts and not allow_owned:
            owner = excuse_manual_sync(owner, observed.object, context, has_end=bool(args.until))
        reject_gitops_managed_object(owner, allow=allow_owned, fields=reverted_fields)
        return observed, owner

    def _simulate_write_for_preview(
        self,
        args: ArgsT,
        context: ActionContext,
        observed: ObservedState,
        owner: ManagedBy | None,
        previewer: Previewer,
    ) -> Preview:
        write = self.write(args, observed)
        predict_locally = isinstance(write, CreateSilence | ExpireSilence)
        after = (
            predict_object_after_write(write, observed.object.raw)
            if predict_locally
            else self.send_dry_run(write, observed, previewer)
        )
        before = observed.object.raw
        if isinstance(write, Delete):
            before = omit_autoscaled_fields(before, observed.autoscaled_path)
        diff = compute_write_diff(write, before, after)
        source: PreviewSource = "reckoned" if predict_locally else "dry run"
        return self._build_preview(args, context, observed, owner, diff, source=source, writes=(write,))

    def require_effect(self, args: ArgsT, diff: Diff, context: ActionContext) -> None:
        """Raise NothingToDo unless the write changes a value, or makes a temporary one last."""
        target = self.resolve_target(args)
        makes_value_last = (
            self.can_end and (target.kind, target.namespace, target.name) in context.objects_with_ends
        )
        if not (diff or makes_value_last):
            raise NothingToDo(f"{target} is already as asked")

    def send_dry_run(
        self, write: Write, observed: ObservedState, previewer: Previewer
    ) -> Mapping[str, JsonValue]:
        """Send a write as a dry run and return the server's result."""
        return send_cluster_write(
            stamp_write_with_digest(write, PLACEHOLDER_DIGEST, observed.object.raw),
            previewer,
            observed.resource_version,
        )

    def _build_preview(
        self,
        args: ArgsT,
        context: ActionContext,
        observed: ObservedState,
        owner: ManagedBy | None,
        diff: Diff,
        *,
        source: PreviewSource,
        writes: tuple[OutgoingWrite, ...],
        warnings: tuple[str, ...] = (),
    ) -> Preview:
        self.require_effect(args, diff, context)
        observed = replace(observed, changes_no_value=self.can_end and not diff)
        assessment = self.assess_preview(args, observed, diff, context) if diff else Assessment()
        write_findings = WriteFindings()
        bounds = []
        if versions := self._find_object_versions(args, observed, diff):
            if not context.defers_findings:
                write_findings = assess_written_objects([versions], context, [observed.related_objects])
            assessment = self.rate_findings(add_findings(assessment, write_findings.findings))
            assessment = replace(assessment, has_gaps=assessment.has_gaps or bool(write_findings.warnings))
            warnings += write_findings.warnings
            bounds = list_bound_changes(*versions, running_count=_count_autoscaled_pods(observed.object))
        radius = self.compute_blast_radius(args, observed, context)
        warnings += list_upgrade_warnings(observed.object, owner, self.write(args, observed), diff, context)
        all_warnings = (*assessment.reasons, *self.warnings(args, observed), *warnings)
        ownership_caveat = (
            "" if owner or context.code or not self.can_be_gitops_managed else CODE_NOT_CHECKED_NOTE
        )
        preconditions = replace(
            self.build_preconditions(observed), changes_no_value=observed.changes_no_value
        )
        return Preview(
            self.resolve_target(args),
            source,
            self.reduce_diff(args, diff) if diff else diff,
            preconditions,
            radius,
            owner,
            all_warnings,
            ownership_caveat,
            writes=writes,
            assessment=assessment,
            other_targets=self.list_other_targets(args, observed),
            bounds=tuple(bounds),
            versions=(versions,) if versions else (),
            has_unread_neighbours=write_findings.has_unread_neighbours,
        )

    def _find_object_versions(
        self, args: ArgsT, observed: ObservedState, diff: Diff
    ) -> ObjectVersions | None:
        """Return the written object before and after, or None if the action writes no content of its own."""
        if self.removes_target(args, observed):
            return observed.object.raw, {}
        write = self.write(args, observed)
        is_copy = isinstance(write, Create) and not write.has_exact_name  # a task, or the Job of a CronJob
        if is_copy or isinstance(write, CreateSilence | ExpireSilence):
            return None
        return next((change.objects for change in diff.changes if change.objects), None)

    def get_shown_repository(self, args: ArgsT) -> str:
        """Return the clone address of the repository whose readers alone may see this change, or ''."""
        return ""

    def resolve_source_args(self, args: ArgsT, sources: Sequence[SourceAccess]) -> ArgsT:
        """Fill in the arguments that come from the knowledge sources of the shown repository."""
        return args

    def list_replaced_proposals(self, args: ArgsT) -> Sequence[str]:
        """Return the digests of the proposals that this change corrects."""
        return ()

    def warnings(self, args: ArgsT, observed: ObservedState) -> tuple[str, ...]:
        """Return additional warnings to show to the approver."""
        return ()

    def _require_created_object(self, write: Write, context: ActionContext, digest: Digest) -> KubeObject:
        created_object = (
            self._find_created_object(write, context, digest) if isinstance(write, Create) else None
        )
        if created_object is None:
            raise BadInput(f"{self.name}: an object of the new one's name exists and is not of this proposal")
        return created_object

    def _find_created_object(
        self, write: Create, context: ActionContext, digest: Digest
    ) -> KubeObject | None:
        candidates = context.cluster.list_objects(
            write.kind, write.namespace, field_selector=f"metadata.name={write.format_object_name(digest)}"
        ).objects
        return next(
            (
                candidate
                for candidate in candidates
                if candidate.annotations.get(PROPOSAL_ANNOTATION) == digest
            ),
            None,
        )


def _count_autoscaled_pods(subject: KubeObject) -> int:
    if subject.kind != "HorizontalPodAutoscaler":
        return 0
    return subject.get_int("status", "currentReplicas") or 0


def retry_on_conflict[T](attempt: Callable[[], T]) -> T:
    """Call `attempt` and return its result, trying up to `MAX_CONFLICT_ATTEMPTS` times on a Conflict.

    A conflict means that the object changed between the attempt's read and its write, and that nothing was
    written. Each attempt reads the object again and decides whether the difference matters. The last
    attempt's Conflict is raised.
    """
    for _ in range(MAX_CONFLICT_ATTEMPTS - 1):
        with suppress(Conflict):
            return attempt()
    return attempt()
