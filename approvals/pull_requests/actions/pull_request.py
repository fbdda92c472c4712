"""The actions that make a change through a pull request when Git manages the object, and that undo such a
change.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import pairwise
from typing import Any, Literal, Self, TypeVar, override

from pydantic import Field, JsonValue, model_validator

from interlock.approvals.clusters.actions import hpa_limits, rollout_undo, scale, set_image, set_resources
from interlock.approvals.clusters.assessment import assess_written_objects
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import EMPTY_OBJECT, ActionContext, ObservedState
from interlock.approvals.contract.errors import ApiStatusError, NothingToDo
from interlock.approvals.contract.model import ActionArgs, Preview, Risk, Target, UndoRequest
from interlock.approvals.contract.writers import Previewer
from interlock.approvals.contract.writes import predict_object_after_write
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.approvals.pull_requests.action import (
    PullRequestAction,
    require_committable_path,
    validate_pull_request_plan,
)
from interlock.approvals.pull_requests.forge_writes import DEFAULT_BRANCH_PREFIX
from interlock.approvals.pull_requests.plan import (
    PlannedFile,
    PullRequestPlan,
    extract_pull_request_plan,
    wrap_plan_as_observed_state,
)
from interlock.approvals.pull_requests.repositories import (
    Forges,
    Splice,
    compute_git_blob_hash,
    format_proposal_branch_name,
)
from interlock.approvals.pull_requests.text import (
    MAX_EVIDENCE_QUOTES,
    MAX_TEXT_LENGTH,
    Quote,
    build_pull_request_description,
    build_pull_request_title,
    format_title_suffix,
)
from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.object_diff import (
    Diff,
    FieldChange,
    Object,
    diff_objects,
    escape_invisible_chars,
)
from interlock.core.clusters.quantities import is_same_quantity
from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.canonical_json import Digest
from interlock.core.formats.json_view import JsonView

GIT_CAPABLE_ACTIONS: Mapping[str, Action[Any]] = {
    module.ACTIONS[0].name: module.ACTIONS[0]
    for module in (set_resources, set_image, scale, hpa_limits, rollout_undo)
}
"""The direct actions that can also be made as a pull request, by name."""
_HTTP_UNPROCESSABLE = 422


class ChangeInGit(ActionArgs):
    """The change to make in Git, and the reason for it."""

    change: Literal["set-resources", "set-image", "scale", "hpa-limits", "rollout-undo"] = Field(
        description="set-resources, set-image, scale, hpa-limits or rollout-undo"
    )
    arguments: dict[str, JsonValue] = Field(description="that action's arguments, without the cluster")
    cause: str = Field(
        default="", max_length=MAX_TEXT_LENGTH, description="why; every reader of the repository sees it"
    )
    evidence: list[Quote] = Field(
        default_factory=list,
        max_length=MAX_EVIDENCE_QUOTES,
        description="`origin` and `text` of what was seen; published as far as `readers_may_see` allows",
    )

    @model_validator(mode="after")
    def _validate_wrapped_action_args(self) -> Self:
        if "cluster" in self.arguments:
            raise ValueError("name the cluster beside `arguments`, not in them")
        try:
            _parse_wrapped_action(self)
        except BadInput as error:
            raise ValueError(error.message) from None
        return self


class UndoInGit(ChangeInGit):
    """The pull request to undo, and the change that reverses it."""

    repository: str = Field(min_length=3, max_length=200, description="where the pull request is")
    base: str = Field(min_length=1, max_length=200, description="the branch that it goes into")
    proposal: str = Field(pattern=r"^[0-9a-f]{64}$", description="the digest of the proposal that opened it")


A = TypeVar("A", bound=ChangeInGit)


class _GitEditAction(PullRequestAction[A]):
    """Base class that carries out an action by editing the file in Git instead of the object in the cluster."""

    risks = ("medium", "high")

    @override
    def assess_risk(self, args: A) -> Risk:
        action, arguments = _parse_wrapped_action(args)
        return action.assess_risk(arguments)

    @override
    def resolve_target(self, args: A) -> Target:
        action, arguments = _parse_wrapped_action(args)
        return action.resolve_target(arguments)

    @override
    def read_current_state(self, args: A, context: ActionContext) -> ObservedState:
        forges = context.forges
        if forges.editor is None:
            raise BadInput("this process cannot edit repositories")
        action, arguments = _parse_wrapped_action(args)
        live_state = action.read_current_state(arguments, context)
        diff = _compute_requested_diff(args, live_state)
        changed_object = _predict_changed_object(args, live_state)
        _require_no_secret_in_diff(diff, changed_object, forges)
        site = context.gitops_site or GitOpsSite(context.cluster)
        edit = forges.editor.find_source_edit(site, live_state.object, diff.changes, forges)
        repository = edit.repository
        content = repository.fetch_file(edit.commit, edit.path)
        if content is None or compute_git_blob_hash(content) != edit.blob:
            raise BadInput(f"{edit.path} differs between Git and its archive", hint="see .gitattributes")
        require_committable_path(edit.path)
        splices = tuple(_redact_splice(splice, forges) for splice in edit.splices)
        checks = (*edit.checks, *edit.gaps)
        object_harms = _list_object_harms(live_state, changed_object, context)
        plan = PullRequestPlan(
            forge=repository.forge,
            repository=repository.name,
            base=edit.base,
            title=forges.redact_for_publishing(
                build_pull_request_title(self.resolve_target(args), diff.changes)
            ),
            commit=edit.commit,
            files=(PlannedFile(edit.path, edit.blob, splices),),
            text=build_pull_request_description(
                repository,
                forges.redact_for_publishing,
                diff=diff,
                cause=args.cause,
                evidence=args.evidence,
                checks=checks,
                harms=sort_findings((*edit.findings, *object_harms)),
            ),
            warnings=edit.gaps,
            inputs=edit.inputs,
            findings=edit.findings,
        )
        return wrap_plan_as_observed_state(
            validate_pull_request_plan(plan, repository), live_state.object, live_state.related_objects
        )

    @override
    def build_display_diff(self, args: A, observed: ObservedState) -> Diff:
        return _compute_requested_diff(args, observed)

    @override
    def preview_with_dry_run(
        self, args: A, context: ActionContext, previewer: Previewer, *, allow_owned: bool = False
    ) -> Preview:
        preview = super().preview_with_dry_run(args, context, previewer)
        if preview.preconditions.uid:
            _validate_change_with_dry_run(args, context, previewer)
        return preview

    @override
    def build_undo_request(self, args: A, before: ObservedState, digest: Digest) -> UndoRequest:
        plan = extract_pull_request_plan(before)
        if plan.closes:
            return UndoRequest(
                None, reason="reopen the pull request on its page, or request the change again"
            )
        action, arguments = _parse_wrapped_action(args)
        undo_request = action.build_undo_request(arguments, before, digest)
        if undo_request.action is None:
            return undo_request
        pull_request_args = {"repository": plan.repository, "base": plan.base, "proposal": digest}
        cause = f"Reverses the pull request from {plan.format_branch_name(digest)}."
        return UndoRequest(
            "pull-request-undo",
            build_pull_request_args(undo_request.action, undo_request.args, cause=cause) | pull_request_args,
        )


class OpenPullRequest(_GitEditAction[ChangeInGit]):
    """Make a change as a pull request, for an object that Git manages.

    Only the literals that hold the values are edited. A value that is computed, or shared with another object
    or environment, is refused, and the error names its file ([pull requests](../guides/pull-requests.md)).
    """

    name = "pull-request"
    title = "Open a pull request"
    args = ChangeInGit


class UndoPullRequest(_GitEditAction[UndoInGit]):
    """Close a pull request that a proposal opened, or open a reverting one if it was merged.

    A request to undo the change fills in the arguments.
    """

    name = "pull-request-undo"
    title = "Undo a pull request"
    effect_description = "the pull request is closed, or the reverse one exists"
    args = UndoInGit

    @override
    def read_current_state(self, args: UndoInGit, context: ActionContext) -> ObservedState:
        repository = context.forges.get_repository_by_name(args.repository)
        # The pull request may be older than the setting.
        for prefix in dict.fromkeys((DEFAULT_BRANCH_PREFIX, repository.settings.branch_prefix)):
            branch = format_proposal_branch_name(args.proposal, prefix)
            if pull_request := repository.find_pull_request(branch, args.base):
                break
        if pull_request is None:
            raise NotFound(f"{repository.name} has no pull request from {branch}")
        if pull_request.state == "closed":
            raise NothingToDo(f"{pull_request.url} is closed already")
        if pull_request.state == "open":
            target = self.resolve_target(args)
            # The policy was checked for this target, so the pull request must be about the same target.
            if not pull_request.title.endswith(format_title_suffix(target)):
                raise BadInput(
                    f"{pull_request.url} is not titled as a change of {target}", hint="close it on its page"
                )
            closing_plan = PullRequestPlan(
                repository.forge, repository.name, args.base, pull_request.title, closes=branch
            )
            return wrap_plan_as_observed_state(closing_plan, EMPTY_OBJECT)
        try:
            return super().read_current_state(args, context)
        except NothingToDo as error:
            raise NothingToDo(
                error.message, hint=error.hint or f"{pull_request.url} is merged: wait for its sync"
            ) from None


def build_pull_request_args(
    action: str, args: Mapping[str, JsonValue], *, cause: str = "", evidence: Sequence[tuple[str, str]] = ()
) -> dict[str, JsonValue]:
    """Build the arguments of the `pull-request` action from a direct action and its arguments.

    `evidence` holds (origin, text) pairs.
    """
    quotes: list[JsonValue] = [
        {"origin": origin, "text": text[:MAX_TEXT_LENGTH]}
        for origin, text in evidence[:MAX_EVIDENCE_QUOTES]
        if text
    ]
    arguments = {key: value for key, value in args.items() if key != "cluster"}
    request_args: dict[str, JsonValue] = {
        "cluster": args.get("cluster"),
        "change": action,
        "arguments": arguments,
    }
    explanation_args: dict[str, JsonValue] = {"cause": cause[:MAX_TEXT_LENGTH], "evidence": quotes}
    return request_args | {key: value for key, value in explanation_args.items() if value}


def predict_diff_in_git(args: Mapping[str, JsonValue], context: ActionContext) -> Diff:
    """Return the field changes that the `pull-request` action would look for in Git. No repository is read.

    Raises NothingToDo if there are none, and the errors of the wrapped action.
    """
    change_in_git = OpenPullRequest().parse_args(args)
    action, arguments = _parse_wrapped_action(change_in_git)
    live_state = action.read_current_state(arguments, context)
    return _compute_requested_diff(change_in_git, live_state)


def _parse_wrapped_action(args: ChangeInGit) -> tuple[Action[Any], ActionArgs]:
    action = GIT_CAPABLE_ACTIONS[args.change]
    return action, action.parse_args({**args.arguments, "cluster": args.cluster})


def _predict_changed_object(args: ChangeInGit, live_state: ObservedState) -> Object:
    """Return the object as it would be if the action in `args.change` were applied to the cluster."""
    action, arguments = _parse_wrapped_action(args)
    return predict_object_after_write(action.write(arguments, live_state), live_state.object.raw) or {}


def _list_object_harms(
    live_state: ObservedState, changed_object: Object, context: ActionContext
) -> list[ChangeFinding]:
    """Return the harms that the object alone shows. The text is signed, so no live figure may enter it."""
    versions = (live_state.object.raw, changed_object)
    offline_context = replace(context, cluster_reader=None)
    findings = assess_written_objects([versions], offline_context, [live_state.related_objects]).findings
    return [finding for finding in findings if finding.is_harm and not finding.is_measured]


def _compute_requested_diff(args: ChangeInGit, live_state: ObservedState) -> Diff:
    """Return the field changes that the action in `args.change` would make and that belong in Git.

    Raises NothingToDo if there are none.
    """
    changes = tuple(
        filter(
            _is_change_relevant_to_git,
            diff_objects(live_state.object.raw, _predict_changed_object(args, live_state)).changes,
        )
    )
    if not changes:
        action, arguments = _parse_wrapped_action(args)
        raise NothingToDo(f"{action.resolve_target(arguments)} is already as asked")
    return Diff(changes)


def _is_change_relevant_to_git(change: FieldChange) -> bool:
    """Return whether a field change belongs in Git.

    It does not if the field is the restart annotation, which Git never stores, or if a resource quantity only
    changes its notation.
    """
    if "resources" in change.path and isinstance(change.before, str) and isinstance(change.after, str):
        with suppress(BadInput):
            return not is_same_quantity(change.before, change.after)
    return change.path[-1] != RESTARTED_AT_ANNOTATION


def _require_no_secret_in_diff(diff: Diff, changed_object: Object, forges: Forges) -> None:
    """Raise BadInput if a new value looks like a secret.

    An earlier revision may contain a value that someone set by hand and never intended to commit to Git.
    """
    pod_spec = JsonView(changed_object).get_child("spec", "template", "spec")
    containers = (*pod_spec.get_children("initContainers"), *pod_spec.get_children("containers"))
    argument_pairs = [
        pair
        for container in containers
        for pair in pairwise(container.get_string_list("command") + container.get_string_list("args"))
    ]
    for change in diff.changes:
        field_name = change.path[-2] if change.path[-1] == "value" else change.path[-1]
        flag_assignments = (
            f"{flag} {argument}"
            for flag, argument in argument_pairs
            if argument == change.after and flag[:1] == "-"
        )
        if any(
            forges.redact_for_publishing(text) != text
            for text in (f"{field_name.strip('[]')}={change.after}", *flag_assignments)
        ):
            raise BadInput(
                f"the new value of {change.dotted_path} looks like a secret: it is not written to Git"
            )


def _redact_splice(splice: Splice, forges: Forges) -> Splice:
    """Redact the old and new text of a splice (one replacement in a file).

    The pull request plan is stored, and the line around a value may contain a secret.
    """
    return replace(
        splice,
        old=forges.redact_for_publishing(escape_invisible_chars(splice.old)),
        new=forges.redact_for_publishing(escape_invisible_chars(splice.new)),
    )


def _validate_change_with_dry_run(args: ChangeInGit, context: ActionContext, previewer: Previewer) -> None:
    """Raise an error if the API server would reject the change after the merge, for example because a limit
    is below the request.
    """
    action, arguments = _parse_wrapped_action(args)
    live_state = action.read_current_state(arguments, context)
    try:
        action.send_dry_run(action.write(arguments, live_state), live_state, previewer)
    except ApiStatusError as error:
        # Any other refusal concerns our credential, which does not need permission to patch objects that Git
        # manages.
        if error.status == _HTTP_UNPROCESSABLE:
            raise


ACTIONS = (OpenPullRequest(), UndoPullRequest())
