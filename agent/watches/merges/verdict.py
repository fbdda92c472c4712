"""Checks a followed merge once, and decides whether to wait or to report. Good news needs every read.

It reports harm early, when two checks about a minute apart find it. A report lists the other changes of that time,
and blames none. It cannot confirm a merge if a sync failed, or a later merge changed the workload again. It waits a day
for Argo CD and Flux.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from operator import itemgetter
from typing import Literal

from interlock.agent.intake.watches import CONDITION_TIMEOUT, FollowedMerge, Watch
from interlock.agent.watches.merges.health import Remark, judge_subject
from interlock.agent.watches.merges.status import MergeStatus, ReadMergeStatus, Subject
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError, PolicyDenied, StoreFailed
from interlock.core.evidence.gaps import Gap, capture_gaps
from interlock.core.evidence.good_news import Unproven, conclude_good_news
from interlock.core.text.wording import format_duration, format_name_list
from interlock.tools.registry import ToolRunner

_OPEN_TIMEOUT = timedelta(days=14)
_PIPELINE_TIMEOUT = timedelta(hours=2)
_FAILURE_TIMEOUT = timedelta(minutes=15)
_MIN_HARM_DURATION = timedelta(seconds=55)
_MAX_SUBJECTS = 12
_MAX_LINES = 8
_MAX_CHANGES = 20
Verdict = Literal["worse", "unchanged", "healthy", "unproven", "not_deployed"]
_HEADLINES: dict[Verdict, str] = {
    "worse": "Something got worse after {}.",
    "unchanged": "Nothing got worse after {}.",
    "healthy": "The pods are ready after {}, but I could not compare their behaviour.",
    "unproven": "I cannot confirm that {} went well.",
    "not_deployed": "I saw no deployment of {}.",
}


@dataclass(frozen=True)
class MergeCheck:
    """The progress to store. With a verdict, the watch reports and ends."""

    merge: FollowedMerge
    verdict: Verdict | None = None
    details: Sequence[str] = ()
    harms: Sequence[Remark] = ()
    revisions: str = ""
    other_changes: str = ""

    def list_report_lines(self) -> list[str]:
        assert self.verdict
        details = list(dict.fromkeys(self.details))
        if len(details) > _MAX_LINES:
            details[_MAX_LINES:] = [f"{len(details) - _MAX_LINES} more remarks are left out."]
        return [_HEADLINES[self.verdict].format(self.merge), *details, *filter(None, [self.other_changes])]


def check_merge(
    tool_runner: ToolRunner,
    watch: Watch,
    period: timedelta,
    now: datetime,
    open_harms: Sequence[tuple[ObjectRef, datetime]] = (),
) -> MergeCheck:
    """`period` is how long deployed workloads are watched. Raises PolicyDenied and StoreFailed.

    `open_harms` are the objects that have not recovered from a merge, with the time of its report.
    """
    merge = watch.merge
    assert merge
    try:
        evidence = tool_runner.call_tool(
            ReadMergeStatus.name, {"repository": merge.repository, "number": merge.number}
        )
    except PolicyDenied, StoreFailed:
        raise
    except InterlockError as error:
        failing_since = merge.failing_since or now
        if watch.is_team_watch or now - failing_since < _FAILURE_TIMEOUT:
            return MergeCheck(merge.model_copy(update={"failing_since": failing_since}))
        return MergeCheck(merge, "unproven", [f"It could not be read: {error.message}."])
    status = evidence.parse_data(MergeStatus)
    if reason := _explain_early_end(status, now - watch.created):
        return MergeCheck(merge, "not_deployed", [reason])
    if status.merged_at and watch.created - status.merged_at > CONDITION_TIMEOUT:
        return MergeCheck(
            merge, "unproven", ["It was merged more than a day ago. Ask me about its workloads."]
        )
    with capture_gaps() as gap_log:
        subjects = sorted(status.subjects, key=lambda subject: subject.is_rolled_out)[:_MAX_SUBJECTS]
        subjects = [_mark_earlier_harm(subject, open_harms) for subject in subjects]
        remarks = [remark for subject in subjects for remark in judge_subject(tool_runner, subject, status)]
    harms = [remark for remark in remarks if remark.kind == "harm"]
    harms += [Remark("harm", ref, f"The upgrade of {ref} has failed.") for ref in status.failed_releases]
    merge = _record_stages(merge, status, now, is_harmed=bool(harms))
    deployment_lines = list(_iter_deployment_lines(status, watch.cluster))
    other_changes = _describe_other_changes(status, evidence.gaps)
    if harms and now - (merge.harmed_at or now) >= _MIN_HARM_DURATION:
        details = [*deployment_lines, *(harm.text for harm in harms)]
        return MergeCheck(merge, "worse", details, harms, status.revisions, other_changes)
    unread = list(_iter_missing_reads(evidence.gaps, gap_log.list_gaps()))
    if unread or not all(subject.is_rolled_out for subject in status.subjects):
        period *= 2
    if harms or not _has_waited_enough(merge, status, period, now):
        return MergeCheck(merge)
    verdict, details = _conclude_without_harm(merge, status, remarks, unread, now)
    return MergeCheck(merge, verdict, [*deployment_lines, *details], other_changes=other_changes)


def _mark_earlier_harm(subject: Subject, open_harms: Sequence[tuple[ObjectRef, datetime]]) -> Subject:
    was_harmed = any(ref == subject.ref and at < subject.changed_at for ref, at in open_harms)
    return subject.model_copy(update={"was_failing": subject.was_failing or was_harmed})


def _conclude_without_harm(
    merge: FollowedMerge, status: MergeStatus, remarks: Sequence[Remark], unread: Sequence[str], now: datetime
) -> tuple[Verdict, list[str]]:
    doubts = [remark.text for remark in remarks if remark.kind == "doubt"]
    doubts += [*unread, *_iter_doubts(merge, status)]
    if not (status.name_deployers("deployed") or status.subjects or unread):
        return "not_deployed", []
    if doubts or merge.deployed_at is None:
        return "unproven", doubts
    names = format_name_list([str(subject.ref) for subject in status.subjects], _MAX_SUBJECTS)
    summary = f"After {format_duration(now - merge.deployed_at)}, no check finds a problem in {names}."
    return "healthy" if remarks else "unchanged", [summary, *(remark.text for remark in remarks)]


def _explain_early_end(status: MergeStatus, age: timedelta) -> str:
    if status.state == "closed":
        return "It was closed without a merge."
    if status.state == "open" and age > _OPEN_TIMEOUT:
        return f"It is still open after {format_duration(_OPEN_TIMEOUT)}, so I stop."
    return "" if status.has_code else "Its commit changes no file other than Markdown."


def _record_stages(
    merge: FollowedMerge, status: MergeStatus, now: datetime, *, is_harmed: bool
) -> FollowedMerge:
    stages = {"merged_at": status.merged_at, "deployed_at": None, "failing_since": None}
    if status.name_deployers("failed"):
        stages["failing_since"] = merge.failing_since or now
    elif status.name_deployers("deployed") and not status.name_deployers("pending"):
        stages["deployed_at"] = merge.deployed_at or now
    if is_harmed:
        stages["harmed_at"] = merge.harmed_at or now
    return merge.model_copy(update=stages)


def _has_waited_enough(merge: FollowedMerge, status: MergeStatus, period: timedelta, now: datetime) -> bool:
    if merge.deployed_at:
        return now - merge.deployed_at >= period
    if merge.failing_since:
        return now - merge.failing_since >= _FAILURE_TIMEOUT
    if status.deployers and not status.name_deployers("pending"):
        return True
    timeout = CONDITION_TIMEOUT if status.deployers and not status.subjects else _PIPELINE_TIMEOUT
    return merge.merged_at is not None and now - merge.merged_at >= timeout


def _iter_deployment_lines(status: MergeStatus, cluster: str) -> Iterator[str]:
    if not status.deployers:
        yield f"I found no application in {cluster} that reads its files, and no rollout with its values or its commit."
    if names := status.name_deployers("deployed"):
        yield f"“{status.title}” was deployed to {cluster} by {format_name_list(names)}."
    if names := status.name_deployers("failed"):
        yield f"The deployment by {format_name_list(names)} has failed."
    if names := status.name_deployers("pending"):
        yield f"I have not seen it deployed by {format_name_list(names)}."
    if names := status.name_deployers("elsewhere"):
        yield f"Not followed into another cluster: {format_name_list(names)}."


def _describe_other_changes(status: MergeStatus, gaps: Sequence[Gap]) -> str:
    """Name the commits for the same workloads, and all other changes in their namespaces."""
    names = [neighbour.title for neighbour in status.neighbours]
    names += [f"{ref} at {at:%H:%M} UTC" for ref, _, at in sorted(status.foreign_changes, key=itemgetter(2))]
    sentences = []
    if names:
        sentences.append(
            f"Also changed around that time: {format_name_list([*dict.fromkeys(names)], _MAX_CHANGES)}."
        )
    if isinstance(conclude_good_news("none found", gaps), Unproven):
        sentences.append("I could not read every other change.")
    return " ".join(sentences)


def _iter_missing_reads(deployment_gaps: Sequence[Gap], health_gaps: Sequence[Gap]) -> Iterator[str]:
    for news in (
        conclude_good_news("none found", deployment_gaps),
        conclude_good_news("healthy", health_gaps),
    ):
        if isinstance(news, Unproven):
            yield f"{news.describe('A read is missing')}."


def _iter_doubts(merge: FollowedMerge, status: MergeStatus) -> Iterator[str]:
    if titles := [neighbour.title for neighbour in status.neighbours if neighbour.is_later]:
        yield f"Merged on top of it, for the same workloads: {format_name_list(titles)}. I cannot judge it alone."
    if merge.harmed_at:
        yield f"A check at {merge.harmed_at:%H:%M} UTC found it worse than before, but a later one did not."
    if not status.subjects:
        yield "I found no workload to judge."
    if len(status.subjects) > _MAX_SUBJECTS:
        yield f"I checked {_MAX_SUBJECTS} of its {len(status.subjects)} workloads and Services."
    yield from status.caveats
