"""Verifies a change by polling until its effect is present and stable, or until a deadline passes.

Verification changes nothing.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta

from interlock.approvals.clusters.rollouts import check_generation_seen, get_required_ready_count
from interlock.approvals.clusters.stability import StabilityWindow, add_unready_pods_to_failure
from interlock.approvals.contract.action import Action
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ArgsT, EffectStatus, WriteIntent, build_effect_status
from interlock.approvals.contract.steps import Wait
from interlock.core.errors import InterlockError, NotFound
from interlock.core.text.untrusted import Untrusted

UNTIL_SEEN_MARK = "until_seen"
"""With this mark in the intent, verification waits only until the target's controller has seen the write."""
_FIRST_POLL_SECONDS, _MAX_POLL_SECONDS = 0.25, 5.0
_BUSY_TIMEOUT_FACTOR = 12
"""Multiplies the timeout while a controller is still working. The default of five minutes becomes one hour.
"""


def verify_change_effect(
    action: Action[ArgsT],
    args: ArgsT,
    context: ActionContext,
    intent: WriteIntent,
    *,
    timeout: timedelta,
    wait: Wait,
    stable_for: timedelta = timedelta(0),
    report_deadline: Callable[[datetime], None] = lambda _: None,
) -> EffectStatus:
    """Poll the effect of a change and return "verified" or "failed".

    Return "not yet" if `wait` signals a stop.

    `timeout` counts from the last progress. The change fails if it makes no progress for that long, or for
    `_BUSY_TIMEOUT_FACTOR` times as long while its controller is working. A cluster that does not answer or
    denies the read is polled again until then. The action's pods must stay up for `stable_for`; that time
    does not count towards `timeout`. `report_deadline` gets the end of the current `timeout`, whenever it moves.
    """
    statuses = iter_effect_statuses(
        action, args, context, intent, timeout=timeout, stable_for=stable_for, report_deadline=report_deadline
    )
    _, status = next(iter_final_statuses([statuses], wait))
    return status


def iter_final_statuses(
    watches: Sequence[Iterator[EffectStatus]], wait: Wait
) -> Iterator[tuple[int, EffectStatus]]:
    """Poll several effects side by side, and yield the index and the status of each as soon as it is final.

    If `wait` signals a stop, the remaining ones are yielded as "not yet".
    """
    open_watches = dict(enumerate(watches))
    poll_seconds = _FIRST_POLL_SECONDS
    while open_watches:
        open_statuses = {}
        for index, watch in list(open_watches.items()):
            status = next(watch)
            if status.state == "not yet":
                open_statuses[index] = status
            else:
                del open_watches[index]
                yield index, status
        if open_watches and wait(poll_seconds):
            yield from open_statuses.items()
            return
        poll_seconds = min(poll_seconds * 2, _MAX_POLL_SECONDS)


def iter_effect_statuses(
    action: Action[ArgsT],
    args: ArgsT,
    context: ActionContext,
    intent: WriteIntent,
    *,
    timeout: timedelta,
    stable_for: timedelta,
    report_deadline: Callable[[datetime], None],
) -> Iterator[EffectStatus]:
    """Read the effect once for each status, until one is final. `verify_change_effect` explains the arguments."""
    undo_request = None
    with suppress(InterlockError):
        undo_request = action.find_undo_after_write(args, context, intent)
    window = StabilityWindow(stable_for, required_ready=get_required_ready_count(intent))
    statuses = _iter_statuses_until_timeout(
        lambda: _check_effect_once(action, args, context, intent, window),
        context,
        window,
        timeout=timeout,
        report_deadline=report_deadline,
    )
    for status in statuses:
        explained_status = status
        if status.state == "failed" and not status.not_working:
            with suppress(InterlockError):
                explained_status = add_unready_pods_to_failure(
                    status, action.list_pods_to_monitor(args, context, intent)
                )
        yield replace(explained_status, inverse=status.inverse or undo_request)


def _iter_statuses_until_timeout(
    read_status: Callable[[], EffectStatus],
    context: ActionContext,
    window: StabilityWindow,
    *,
    timeout: timedelta,
    report_deadline: Callable[[datetime], None],
) -> Iterator[EffectStatus]:
    last_progress_at = context.clock.now()
    best_progress = None
    reported_deadline = None
    while True:
        status = read_status()
        if status.state != "not yet":
            yield status
            return
        now, progress = context.clock.now(), status.progress
        if progress is not None and (best_progress is None or progress > best_progress):
            last_progress_at, best_progress = last_progress_at if best_progress is None else now, progress
        effective_timeout = timeout * _BUSY_TIMEOUT_FACTOR if status.busy else timeout
        waiting_since = max(last_progress_at, window.first_window_end or last_progress_at)
        if now >= waiting_since + effective_timeout:
            timeout_prefix = Untrusted(f"not after {effective_timeout.total_seconds():.0f} s: ")
            yield EffectStatus("failed", timeout_prefix + status.evidence)
            return
        # A controller is busy in one poll and idle in the next. So the longer timeout is told in parts.
        elapsed_timeouts = (now - waiting_since) // timeout if now > waiting_since else 0
        deadline = waiting_since + timeout * (elapsed_timeouts + 1)
        if deadline != reported_deadline:
            report_deadline(deadline)
            reported_deadline = deadline
        yield status


def _check_effect_once(
    action: Action[ArgsT], args: ArgsT, context: ActionContext, intent: WriteIntent, window: StabilityWindow
) -> EffectStatus:
    try:
        if intent.marks.get(UNTIL_SEEN_MARK):
            return check_generation_seen(action.fetch_target(args, context))
        status = action.check_effect(args, context, intent)
        if window.duration and (
            status.state == "verified" or (status.state == "not yet" and window.first_window_end)
        ):
            status = window.evaluate_stability(
                status, action.list_pods_to_monitor(args, context, intent), context.clock.now()
            )
        return status
    except NotFound as error:
        return build_effect_status("failed", error.message)
    except InterlockError as error:
        return build_effect_status("not yet", error.message)
