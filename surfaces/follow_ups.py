"""Creates the workers that advise and follow up on changes, with a Slack connection to approvers if one is configured."""

from __future__ import annotations

from typing import TYPE_CHECKING

from interlock.core.clock import SystemClock
from interlock.surfaces.slack.settings import SlackSettings

if TYPE_CHECKING:
    from interlock.agent.changes.advice.worker import AdviceWorker
    from interlock.agent.changes.follow_up.worker import FollowUpWorker
    from interlock.agent.runtime import Runtime
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.core.messaging.work_queue import WorkQueue
    from interlock.surfaces.slack.approvers import SlackApprovers


def register_change_jobs(runtime: Runtime, queue: WorkQueue) -> None:
    for worker in (create_follow_up_worker(runtime), create_advice_worker(runtime)):
        if worker:
            worker.join_queue(queue)


def create_follow_up_worker(runtime: Runtime) -> FollowUpWorker | None:
    """Create the follow-up worker, or return None if changes are disabled."""
    if runtime.approvals is None:
        return None
    from interlock.agent.changes.follow_up.worker import FollowUpWorker

    change_client = runtime.approvals.change_client
    approvers = _open_slack_approvers(runtime, change_client)
    update_approvers = approvers.refresh_requests if approvers else None
    return FollowUpWorker(runtime, change_client, SystemClock(), approvers, update_approvers)


def create_advice_worker(runtime: Runtime) -> AdviceWorker | None:
    """Create the worker that advises on proposals, or return None if advice is off."""
    if runtime.approvals is None or not runtime.limits.advice or not runtime.has_language_model:
        return None
    from interlock.agent.changes.advice.worker import AdviceWorker
    from interlock.agent.changes.follow_up.follower import ChangeFollower

    change_client = runtime.approvals.change_client
    approvers = _open_slack_approvers(runtime, change_client)
    follower = ChangeFollower(runtime, change_client, SystemClock(), None)
    return AdviceWorker(
        runtime,
        change_client,
        SystemClock(),
        resolve_requester=follower.resolve_requester_principal,
        update_approvers=approvers.add_advice if approvers else None,
    )


def _open_slack_approvers(runtime: Runtime, change_client: ChangeClient) -> SlackApprovers | None:
    if runtime.settings.get_section(SlackSettings).bot_token is None:
        return None
    from interlock.surfaces.slack.approvers import SlackApprovers

    return SlackApprovers(runtime, change_client)
