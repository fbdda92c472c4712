"""Tracks a pull request until its change reaches the cluster.

The forge reports the merge. The change counts as synced when the live object has the new value, whichever
commit or deployment tool delivered it. The status of Argo CD or Flux is used only to explain a delay. A draft has
no single value, so `draft_sync` decides for it.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.agent.access.interfaces import CallsTools, HasPolicy, HasRepositories, HasSettings, HasStore
from interlock.agent.changes.follow_up.draft_sync import list_affected_applications, list_commits_since_merge
from interlock.agent.changes.follow_up.pull_request_checks import iter_plan_results, read_ci_result
from interlock.approvals.clusters.edits.arguments import get_kind_name
from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.approvals.record.follow_ups import Progress
from interlock.approvals.record.request_phrases import unwrap_pull_request_action
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.quantities import is_same_quantity
from interlock.core.errors import InterlockError, StoreFailed, suppress_read_errors
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.changes.model import parse_changes_from_tool_data
from interlock.tools.sources.platforms.forge import Forge
from interlock.tools.sources.platforms.shapes import PullRequest

if TYPE_CHECKING:
    from interlock.approvals.pull_requests.repositories import PullRequest as OpenedPull
    from interlock.approvals.record.changes import Change
    from interlock.core.drafts.preview import ChangePreview
    from interlock.core.identity import Principal
    from interlock.tools.registry import ToolRunner

_MAX_CHECK_MILESTONES = 8
_SYNC_TIMEOUT = timedelta(days=1)
_MERGE_DETECTION_DELAY = timedelta(minutes=3)
"""Maximum time between a merge and the poll that detects it."""
_GITOPS_DISPLAY_NAMES = {"argocd": "Argo CD", "flux": "Flux"}
_KIND_BY_ACTION = {
    "hpa-limits": "HorizontalPodAutoscaler",
    **dict.fromkeys(("cordon", "uncordon", "drain"), "Node"),
    **dict.fromkeys(("cronjob-resume", "cronjob-suspend", "cronjob-run"), "CronJob"),
    **dict.fromkeys(("rollout-pause", "rollout-resume"), "Deployment"),
    "restart-statefulset-pod": "StatefulSet",
    "rerun-job": "Job",
}
"""The Kubernetes kind that an action changes, for actions whose arguments do not name a kind."""


class FollowUpServices(HasSettings, HasPolicy, HasStore, HasRepositories, CallsTools, Protocol):
    """What following a change needs."""


@dataclass(frozen=True)
class _TrackedPull:
    """A pull request as it was opened, and as its forge shows it now."""

    forge: Forge
    opened: OpenedPull
    current: PullRequest


def resolve_change_target(change: Change) -> ObjectRef | None:
    """Return the object whose problem a change may fix.

    Return None for a change to a pod, a silence or a page, and for the actions `label`, `annotate` and
    `flux-reconcile`.
    """
    action, args = unwrap_pull_request_action(change.action, change.args)
    kind = args.get_text("kind") or _KIND_BY_ACTION.get(action, "")
    if not kind or not args.get_text("name") or action in ("label", "annotate", "flux-reconcile"):
        return None
    return ObjectRef(get_kind_name(kind), args.get_text("namespace"), args.get_text("name"))


def poll_pull_request_progress(
    runtime: FollowUpServices, requester: Principal, change: Change, progress: Progress, now: datetime
) -> tuple[Progress, bool]:
    """Check once whether the pull request is merged and synced.

    Return the new progress and whether to keep waiting.
    """
    pull, target = change.outcome.pull_request if change.outcome else None, resolve_change_target(change)
    if pull is None or pull.state == "closed":
        return progress, False
    if not progress.milestones:
        progress = progress.copy_with_milestone(
            "opened", now, f"Pull request {pull.number} of {pull.repository} was opened."
        )
    tool_runner = runtime.calls(requester, change.conversation, cluster=change.cluster)
    preview = change.card.preview if change.card else None
    is_merged = bool(progress.find_stage_time("merged"))
    tracked_pull = _fetch_pull_request(runtime, requester, pull) if preview or not is_merged else None
    if preview and tracked_pull is None:
        return progress.copy_with_waiting_text("I cannot read the pull request (platforms.sources)."), True
    if not is_merged and tracked_pull is None:
        progress = progress.copy_with_waiting_text(
            "I cannot read the pull request (platforms.sources), so I wait for its effect."
        )
    if not is_merged and tracked_pull:
        if tracked_pull.current.state == "closed":
            return progress.copy_with_milestone(
                "closed", now, "It was closed without a merge: nothing has changed."
            ), False
        progress = _record_check_results(tool_runner, tracked_pull, progress, now)
        if tracked_pull.current.state == "open":
            return progress, True
        progress = progress.copy_with_milestone(
            "merged", now, f"Merged as commit {tracked_pull.current.commit[:10]}."
        )
    if preview and tracked_pull:
        return _poll_draft_sync(
            tool_runner, change, tracked_pull, preview=preview, progress=progress, now=now
        )
    if target is None:
        return progress.copy_with_waiting_text(""), False
    return _poll_cluster_sync(tool_runner, change, target, progress, now)


def is_action_applied(action: str, args: JsonView, live_object: JsonView) -> bool:
    """Return whether a live object already has the values that an action sets.

    Only `scale`, `hpa-limits`, `set-image` and `set-resources` are compared. Return False for any other
    action.
    """
    if action in ("scale", "hpa-limits"):
        fields = {"replicas": "replicas", "min_replicas": "minReplicas", "max_replicas": "maxReplicas"}
        requested_counts = {
            field: args.get_int(name) for name, field in fields.items() if args.get_int(name) is not None
        }
        return all(live_object.get_int("spec", field) == count for field, count in requested_counts.items())
    containers = live_object.get_children("spec", "template", "spec", "containers")
    container = next(
        (candidate for candidate in containers if candidate.get_text("name") == args.get_text("container")),
        None,
    )
    if container is None:
        return False
    if action == "set-image":
        return container.get_text("image") == args.get_text("image")
    return action == "set-resources" and all(
        is_same_quantity(
            container.get_text("resources", part, resource), args.get_text(part, resource) or None
        )
        for part in ("limits", "requests")
        for resource in args.get_child(part).raw
    )


def _record_check_results(
    tool_runner: ToolRunner, pull: _TrackedPull, progress: Progress, now: datetime
) -> Progress:
    """Add a milestone for each new result of CI or of a plan's review, and drop the oldest of many."""
    ci_result = read_ci_result(pull.forge, pull.opened.repository, pull.current)
    versions = dict(progress.check_versions)
    for check in (ci_result, *iter_plan_results(tool_runner, pull.opened.repository, pull.current, versions)):
        if check.version and versions.get(check.name) != check.version:
            versions[check.name] = check.version
            progress = progress.copy_with_milestone("opened", now, str(tool_runner.redact_value(check.text)))
    opening, *check_milestones = progress.milestones
    milestones = (opening, *check_milestones[-(_MAX_CHECK_MILESTONES + len(versions)) :])
    waiting = "It waits for a person to merge it."
    if not ci_result.version:
        waiting += f" {ci_result.text}"
    return progress.model_copy(
        update={"milestones": milestones, "check_versions": versions, "waiting": waiting}
    )


def _poll_draft_sync(
    tool_runner: ToolRunner,
    change: Change,
    pull: _TrackedPull,
    *,
    preview: ChangePreview,
    progress: Progress,
    now: datetime,
) -> tuple[Progress, bool]:
    try:
        applications = list_affected_applications(tool_runner, change, pull.opened, preview)
        commits = list_commits_since_merge(pull.forge, pull.opened, pull.current.commit)
    except StoreFailed:
        raise
    except InterlockError:
        return _wait_for_draft_sync("I cannot read whether it is deployed.", progress, now)
    if not applications:
        text = f"I see no application of Argo CD or Flux in {change.cluster} that deploys these files, so I stop here."
        return progress.copy_with_milestone("merged", now, text), False
    if gap := applications[0].gap:
        return progress.copy_with_milestone("merged", now, f"I cannot tell {gap}, so I stop here."), False
    systems = " and ".join(sorted({application.system for application in applications}))
    failed_names = [application.name for application in applications if application.has_failed]
    failure_note = (
        f" {systems} reports a failure of {format_name_list(failed_names, 5)}." if failed_names else ""
    )
    pending_names = [
        application.name for application in applications if commits.isdisjoint(application.synced_commits)
    ]
    if pending_names:
        return _wait_for_draft_sync(
            f"{systems} has not synced {format_name_list(pending_names, 5)} yet.{failure_note}", progress, now
        )
    names = format_name_list([application.name for application in applications], 5)
    return progress.copy_with_milestone("synced", now, f"Synced by {systems}: {names}.{failure_note}"), True


def _wait_for_draft_sync(status_text: str, progress: Progress, now: datetime) -> tuple[Progress, bool]:
    if now - (progress.find_stage_time("merged") or now) > _SYNC_TIMEOUT:
        return progress.copy_with_milestone("unknown", now, f"A day after the merge: {status_text}"), False
    return progress.copy_with_waiting_text(status_text), True


def _poll_cluster_sync(
    tool_runner: ToolRunner, change: Change, target: ObjectRef, progress: Progress, now: datetime
) -> tuple[Progress, bool]:
    target_args = {"kind": target.kind.lower(), "namespace": target.namespace, "name": target.name}
    live_object = KubeObject(_fetch_tool_data(tool_runner, "kubernetes_get", target_args))
    owner, merged_at = find_gitops_owner_in_metadata(live_object), progress.find_stage_time("merged")
    system = _GITOPS_DISPLAY_NAMES.get(owner.system, "") if owner else ""
    action, args = unwrap_pull_request_action(change.action, change.args)
    if (
        _has_rolled_out(tool_runner, target_args, progress)
        if action == "rollout-undo"
        else live_object.raw and is_action_applied(action, args, live_object)
    ):
        message = f"Synced{f' by {system}' if system else ''}: {target.name} has the new {'revision' if action == 'rollout-undo' else 'value'}."
        return progress.copy_with_milestone("synced", now, message), True
    if merged_at is None:
        return progress, True
    status_text = (
        f"{target.name} does not have the new value" if live_object.raw else f"{target.name} cannot be read"
    )
    if now - merged_at > _SYNC_TIMEOUT:
        return progress.copy_with_milestone("unknown", now, f"A day after the merge {status_text}."), False
    applications = JsonView(
        _fetch_tool_data(tool_runner, "platform_endpoints", {"name": owner.name}) if owner else {}
    )
    has_failed = any(
        owner and (application.get_text("name"), application.get_text("state")) == (owner.name, "failed")
        for application in applications.get_children("endpoints")
    )
    failure_note = f"; {system} reports a failure of {owner.name}" if owner and has_failed else ""
    return progress.copy_with_waiting_text(
        f"It waits for {system or 'its deployment'}: {status_text}{failure_note}."
    ), True


def _has_rolled_out(
    tool_runner: ToolRunner, target_args: Mapping[str, JsonValue], progress: Progress
) -> bool:
    """Return whether the workload has a new revision since the merge.

    A rollback sets no explicit values to compare, so a new revision is the evidence that it was synced.
    """
    opened_at, merged_at = progress.find_stage_time("opened"), progress.find_stage_time("merged")
    if opened_at is None or merged_at is None:
        return False
    since = max(opened_at, merged_at - _MERGE_DETECTION_DELAY)
    return any(
        revision.at and revision.at >= since
        for revision in parse_changes_from_tool_data(
            dict(_fetch_tool_data(tool_runner, "rollout_history", target_args))
        )
    )


def _fetch_pull_request(
    runtime: FollowUpServices, requester: Principal, pull: OpenedPull
) -> _TrackedPull | None:
    """Fetch the pull request from the forge that lists its repository and returns the same URL.

    Return None if no forge does.
    """
    platforms = runtime.platforms.seen_by(runtime.policy, requester) if runtime.platforms else None
    for forge in platforms.readable if platforms else ():
        if isinstance(forge, Forge) and pull.repository in forge.settings.repositories:
            try:
                forge_pull = forge.fetch_pull_request(pull.repository, pull.number)
            except InterlockError:
                continue
            if forge_pull.url == pull.url:
                return _TrackedPull(forge, pull, forge_pull)
    return None


def _fetch_tool_data(
    tool_runner: ToolRunner, tool: str, args: Mapping[str, JsonValue]
) -> Mapping[str, JsonValue]:
    with suppress_read_errors():
        data = tool_runner.call_tool(tool, args).data
        return data if isinstance(data, dict) else {}
    return {}
