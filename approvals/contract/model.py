"""The data types of a change: arguments, target, preconditions, preview, write intent and outcome.

Nothing here has side effects.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Annotated, Literal, TypeVar

from pydantic import BaseModel, ConfigDict, Field, JsonValue, StringConstraints

from interlock.approvals.clusters.blast_radius import BlastRadius
from interlock.approvals.clusters.job_endings import EndedJob
from interlock.approvals.contract.errors import Stale
from interlock.approvals.contract.writes import OutgoingWrite, Verb
from interlock.approvals.pull_requests.repositories import PullRequest
from interlock.core.assessment.bounds import BoundChange, FieldPath
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import Diff, FieldChange, Object
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.relations import ManagedBy
from interlock.core.drafts.preview import AddressChange, ChangePreview
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.text.untrusted import Untrusted
from interlock.core.text.wording import join_first_names

Risk = Literal["low", "medium", "high"]
ObjectVersions = tuple[Object, Object]
"""An object before and after. An absent version is empty."""
Name = Annotated[str, StringConstraints(pattern=r"^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$")]
Namespace = Annotated[str, StringConstraints(pattern=r"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$")]
BINDING_ARG = "bound_to"
"""The argument that Interlock adds to an undo. Lists of an action's arguments leave it out."""


class ActionArgs(BaseModel):
    """Base class for the arguments of all actions.

    Unknown arguments are rejected, and numbers and strings are not converted into each other.
    """

    model_config = ConfigDict(extra="forbid", frozen=True, strict=True)

    cluster: str = Field(
        min_length=1, max_length=100, description="the cluster, by the name it is configured under"
    )
    bound_to: str = Field(
        default="",
        max_length=100,
        exclude_if=lambda binding: not binding,
        description="set by an undo: the uid that the object must still have",
    )
    until: str = Field(
        default="",
        max_length=40,
        exclude_if=lambda until: not until,
        description="when a change of fields goes back by itself, such as 2h or 2027-01-05T18:00:00Z",
    )


class ObjectArgs(ActionArgs):
    """Arguments that name one object in a namespace."""

    namespace: Namespace = Field(description="its namespace")
    name: Name = Field(description="its name")


ArgsT = TypeVar("ArgsT", bound=ActionArgs)


@dataclass(frozen=True)
class Target:
    """The object that a change modifies.

    `kind` is the plural resource name with its API group, or `silences` for Alertmanager.
    """

    cluster: str
    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        qualified_name = f"{self.namespace}/{self.name}" if self.namespace else self.name
        return f"{self.kind} {qualified_name} in {self.cluster}"


@dataclass(frozen=True)
class Preconditions:
    """The conditions that must still be true when a change is executed.

    The resourceVersion and the generation are not among them, because unrelated edits move both.
    """

    uid: str
    generation: int | None
    """After a lost response, it shows whether anybody wrote the object."""
    fields: Digest
    unscaled: Digest = Digest("")  # noqa: RUF009 - a string
    """Unused. It is part of the digest of stored proposals."""
    effect: str = ""
    """The digest of the observed fields and of all others that decide what the write does."""
    parts: tuple[tuple[str, str], ...] = ()
    """The path and a short digest of each of those fields, to name the one that changed.

    An empty digest marks a section that binds only in some states, such as the template of what has no pods.
    """
    changes_no_value: bool = False
    """Whether the dry run showed no difference, so that the write only makes a temporary value last.

    Only the server can tell, because it rewrites values: it stores `1024Mi` as `1Gi`.
    """

    def list_changed_fields(self, current: Preconditions) -> tuple[str, ...]:
        """Return what differs in `current`: "uid", the paths of fields, or "fields" if no path is known.

        Without a signed `effect`, any edit of the object counts.
        """
        if self.uid != current.uid:
            return ("uid",)
        if not self.effect:
            is_unchanged = self.fields == current.fields and current.generation in (None, self.generation)
            return () if is_unchanged else ("fields",)
        if self.effect == current.effect:
            return ()
        differing_parts = set(self.parts) ^ set(current.parts)
        # What only one of the two previews was bound to is not known to have changed.
        unshared_sections = tuple(
            path.partition(" (step ")[0] for path, digest in differing_parts if not digest
        )
        shared_paths = dict(self.parts).keys() & dict(current.parts).keys()
        changed_paths = {
            path
            for path, digest in differing_parts
            if digest and (path in shared_paths or not path.startswith(unshared_sections))
        }
        return tuple(sorted(changed_paths)) or ("fields",)


def find_highest_risk(*risks: Risk) -> Risk:
    """Return the highest of one or more risk levels."""
    return max(risks, key=("low", "medium", "high").index)


@dataclass(frozen=True)
class Assessment:
    """What only the preview shows about the rules for a change. Only `replaces_action_risk` can loosen them.

    `reasons` explain the risk to the approver. No policy can lower the quorum below `min_quorum`.
    Hourly caps count the change `step_count` times.
    """

    risk: Risk = "low"
    implied_actions: tuple[ImpliedAction, ...] = ()
    reasons: tuple[str, ...] = ()
    min_quorum: int = 1
    step_count: int = 1
    findings: tuple[ChangeFinding, ...] = ()
    """Worst first, and not redacted. A harm among them makes the change high risk."""
    is_removal_final: bool = False
    """Whether no undo brings back the object that the change deletes. The finding of the removal then says so."""
    has_gaps: bool = False
    """Whether a neighbouring object could not be read, so that a finding may be missing."""
    replaces_action_risk: bool = False
    """Whether `risk` follows from the whole effect, so that the action's name adds nothing."""
    minor_paths: frozenset[FieldPath] = frozenset()
    """With `replaces_action_risk`, the changed fields that are not high risk."""
    exceeds_routine_growth: bool = False
    """Whether a bound grows too much for a routine change, together with its recent changes."""
    sets_variable: bool = False
    """Whether a variable's new value is medium risk only because of `urgent_fixes`."""
    inherited_actions: tuple[ImpliedAction, ...] = ()
    """Those of `implied_actions` that only keeping another change brings. They do not limit who requests."""
    measured_actions: tuple[ImpliedAction, ...] = ()
    """Those of `implied_actions` that only a finding from live figures brings."""

    def list_harm_digests(self) -> tuple[Digest, ...]:
        """Return what a proposal signs of the findings that set the risk."""
        digests = set()
        for finding in self.findings:
            if finding.is_harm:
                digests.add(compute_json_digest(finding.identity))
                digests.update(
                    compute_json_digest([finding.identity, name]) for name in finding.affected_names
                )
        return tuple(sorted(digests))

    def omit_measured_findings(self) -> Assessment:
        """Return the assessment without the findings that come and go with live figures."""
        return replace(
            self,
            findings=tuple(finding for finding in self.findings if not finding.is_measured),
            implied_actions=tuple(
                implied for implied in self.implied_actions if implied not in self.measured_actions
            ),
            measured_actions=(),
        )

    def raise_risk(self, risk: Risk) -> Risk:
        """Return the highest of `risk`, the assessed risk and the risks of the implied actions."""
        if any(finding.is_harm for finding in self.findings):
            return "high"
        if self.replaces_action_risk:
            risk = self.risk
        return find_highest_risk(risk, self.risk, *(implied.risk for implied in self.implied_actions))


@dataclass(frozen=True)
class Preview:
    """The predicted result of a change.

    `source` says where the prediction comes from. "dry run" is a server-side dry run. "reckoned" is computed
    locally, for a service that has no dry run. "replay" is computed locally for a replay, which has no
    server; such a change can never be executed.
    """

    target: Target
    source: PreviewSource
    diff: Diff
    preconditions: Preconditions
    radius: BlastRadius
    owner: ManagedBy | None = None
    warnings: tuple[str, ...] = ()
    ownership_caveat: str = ""
    """A note that the configured code was not searched for an owner of the object.

    It is empty if the code was searched, an owner was found, or GitOps cannot manage the target.
    """
    writes: tuple[OutgoingWrite, ...] = field(default=(), repr=False, kw_only=True)
    """Everything that the change may send, not redacted. The proposal signs their digests."""
    assessment: Assessment = Assessment()
    repository_change: ChangePreview | None = None
    """The redacted preview of a draft. The preconditions cover it."""
    quoted_repository: str = ""
    quoted_lines: tuple[FieldChange, ...] = ()
    """The entries of `diff` that are lines of a file in `quoted_repository`, or fields read from that source."""
    address_changes: tuple[AddressChange, ...] = ()
    """Who a draft adds or removes. It follows from the signed bytes."""
    versions: tuple[ObjectVersions, ...] = field(default=(), repr=False)
    """The written objects, not redacted."""
    has_unread_neighbours: bool = False
    """Whether the findings lack objects that could not be read."""
    high_risk_steps: tuple[Preview, ...] = field(default=(), repr=False)
    """Of several steps, the previews of those that would be high risk alone."""
    bounds: tuple[BoundChange, ...] = ()
    """The sizes, limits and counts that change, step by step."""
    other_targets: tuple[Target, ...] = ()
    """The objects that a task is known to write."""
    step_uids: tuple[str, ...] = ()
    """Of several steps, the uids of their targets. Their combined preconditions name none."""
    step_previews: tuple[Preview, ...] = field(default=(), repr=False)
    lacks_dry_run: bool = False
    """Whether the server could not try this creation, because it needs an object that the same change creates."""

    @property
    def net_versions(self) -> list[ObjectVersions]:
        return list_net_versions(self.versions)

    @property
    def public_diff(self) -> Diff:
        """The difference without `quoted_lines`."""
        return Diff(tuple(change for change in self.diff.changes if change not in self.quoted_lines))


@dataclass(frozen=True)
class EffectStatus:
    """Whether a change has taken effect, with the evidence that was read.

    In the state "not yet", `progress` increases as the change gets closer to completion, or is None if it
    cannot be measured. `busy` means that the controller is still working and has not passed its own deadline.
    In the state "failed", `not_working` means that the pods are not running properly. In the state "unknown", a
    declared request may have been sent.
    """

    state: Literal["verified", "not yet", "failed", "unknown"]
    evidence: Untrusted
    progress: int | None = None
    busy: bool = False
    not_working: bool = False
    pull_request: PullRequest | None = None
    note: str = ""
    """Replaces the usual note on the finished change."""
    job: EndedJob | None = None
    """The Job that the change started, if it has ended. Its end is then the note on the finished change."""
    inverse: UndoRequest | None = None
    """The undo, if only the effect reveals it."""
    has_changed: bool = True
    """False if a failed task is known to have changed nothing."""


@dataclass(frozen=True)
class UndoRequest:
    """The request that would undo a change. If there is none, `action` is None and `reason` explains why."""

    action: str | None
    args: Mapping[str, JsonValue] = field(default_factory=dict)
    reason: str = ""

    def to_json(self) -> dict[str, JsonValue]:
        return {"action": self.action, "args": dict(self.args), "reason": self.reason}


@dataclass(frozen=True)
class WriteIntent:
    """A write that is about to be sent.

    It is stored first, so that a restarted process can verify and undo the change.

    `marks` are the few facts that are needed to recognise the effect. `version` is the resourceVersion to
    which the write was locked.
    """

    target: Target
    digest: Digest
    verb: Verb
    version: str
    marks: Mapping[str, JsonValue]
    inverse: UndoRequest


@dataclass(frozen=True)
class ApplyResult:
    """The result of an action's single write.

    `already_applied` means that this digest was applied earlier and was not applied again.
    """

    intent: WriteIntent
    response: Mapping[str, JsonValue] = field(repr=False)
    already_applied: bool = False


PreviewSource = Literal["dry run", "reckoned", "replay"]
WriteOutcome = Literal["applied", "not applied", "unknown"]


def list_net_versions(versions: Iterable[ObjectVersions]) -> list[ObjectVersions]:
    """Return each written object as it is now, and as the last write leaves it."""
    versions_by_ref: dict[ObjectRef, ObjectVersions] = {}
    for before, after in versions:
        ref = build_ref(KubeObject(before or after))
        original, _ = versions_by_ref.get(ref, (before, after))
        versions_by_ref[ref] = (original, after)
    return list(versions_by_ref.values())


def require_unchanged_preconditions(target: Target, approved: Preconditions, current: Preconditions) -> None:
    """Require that the current preconditions equal the approved ones.

    Raises Stale, naming the preconditions that changed.
    """
    changed_fields = approved.list_changed_fields(current)
    if changed_fields:
        raise Stale(describe_changed_fields(target, changed_fields), changed_fields=changed_fields)


def describe_changed_fields(target: Target, changed_fields: tuple[str, ...]) -> str:
    """Say in one sentence what `Preconditions.list_changed_fields` found."""
    if changed_fields == ("uid",):
        return f"{target} was deleted and created again after the preview"
    if changed_fields == ("fields",):
        return f"{target} is no longer as it was previewed"
    return f"{target} changed after the preview, in {join_first_names(changed_fields, 3)}"


def build_effect_status(
    state: Literal["verified", "not yet", "failed"],
    *evidence_lines: str,
    progress: int | None = None,
    busy: bool = False,
) -> EffectStatus:
    """Build an `EffectStatus` from a state and lines of evidence."""
    return EffectStatus(state, Untrusted("\n".join(evidence_lines)), progress, busy)
