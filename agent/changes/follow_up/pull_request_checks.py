"""Reports CI's result and the review of the team's Terraform plans while a pull request is open.

CI has passed if the newest commit has a successful check, and none that failed, waits, was cancelled or is unknown.
On GitHub, the combined status and the count of checks must also agree with the list.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.evidence.gaps import Gap, capture_gaps, format_unread
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.policy import AuthzRequest
from interlock.core.text.wording import format_name_list
from interlock.tools.iac.terraform.pipeline.model import PlannedCommit, select_worst_plan
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.sources.platforms.unread_notes import UnreadNote

if TYPE_CHECKING:
    from interlock.tools.iac.terraform.team_plans import PlanSearch
    from interlock.tools.registry import ToolRunner
    from interlock.tools.sources.platforms.forge import Forge
    from interlock.tools.sources.platforms.shapes import PullRequest, Run

_OUTCOME_BY_STATUS = {
    "manual": "waiting",
    "action_required": "waiting",
    "waiting": "waiting",
    "skipped": "skipped",
    "notApplicable": "skipped",
    "neutral": "neutral",
    "partiallySucceeded": "partly succeeded",
}
"""The forges' statuses that say more about a check than the state of its run."""
_INCONCLUSIVE_OUTCOMES = ("skipped", "neutral")


@dataclass(frozen=True)
class CheckResult:
    """One check. `version` changes when there is something new to report, and is '' while there is no result."""

    name: str
    version: str
    text: str


def read_ci_result(forge: Forge, repository: str, pull: PullRequest) -> CheckResult:
    """Summarize the current run of each CI check. CI has passed only if every check was read."""
    try:
        with capture_gaps() as gap_log:
            listing = forge.fetch_pull_request_checks(repository, pull) if pull.head_commit else None
    except InterlockError:
        listing = None
    if listing is None:
        return CheckResult("ci", "", "CI's result cannot be read.")
    described_gaps = tuple(map(_convert_limit_to_gap, listing.limits))
    return _summarize_checks(pull, listing.items, described_gaps or gap_log.list_gaps())


def _convert_limit_to_gap(limit: str) -> Gap:
    if isinstance(limit, UnreadNote):
        return limit.gap
    return Gap("platform", "cut", f"further checks ({limit})")


def _summarize_checks(pull: PullRequest, runs: Sequence[Run], gaps: Sequence[Gap]) -> CheckResult:
    outcome_counts = Counter(sorted(map(_classify_check, runs)))
    gaps_text = "; ".join(gap.text for gap in gaps)
    limits = f" ({format_unread(gaps_text)})" if gaps else ""
    if failed_names := _format_check_names(runs, "failed"):
        text = f"CI failed: {failed_names}. Ask me why, or for a correction."
        return CheckResult("ci", f"{pull.head_commit} failed", text)
    if waiting_names := _format_check_names(runs, "waiting"):
        text = f"CI waits for a person or a deployment rule: {waiting_names}{limits}."
        return CheckResult("ci", f"{pull.head_commit} waiting", text)
    if outcome_counts.keys() & {"queued", "running"}:
        return CheckResult("ci", "", "CI is running.")
    if not runs:
        text = f"CI's result cannot be read{limits}." if gaps else "CI has reported nothing."
        return CheckResult("ci", "", text)
    counts_text = ", ".join(f"{count} {outcome}" for outcome, count in outcome_counts.items())
    is_green = outcome_counts.keys() - set(_INCONCLUSIVE_OUTCOMES) == {"succeeded"}
    if is_green and pull.has_unpassed_checks:
        return CheckResult("ci", "", f"CI has a check that has not passed, beside {counts_text}{limits}.")
    if is_green and isinstance(conclude_good_news("passed", gaps), GoodNews):
        text = f"CI passed: {_format_check_names(runs, 'succeeded')}."
        for outcome in _INCONCLUSIVE_OUTCOMES:
            if names := _format_check_names(runs, outcome):
                text += f" {outcome.capitalize()}: {names}."
        return CheckResult("ci", f"{pull.head_commit} passed", text)
    if gaps or "unknown" in outcome_counts:
        # The next poll may get past an outage, so an outage is not announced.
        is_lasting = all(gap.reason in ("denied", "cut") for gap in gaps)
        version = f"{pull.head_commit} unproven" if is_lasting else ""
        return CheckResult("ci", version, f"CI's result is known only in part: {counts_text}{limits}.")
    return CheckResult("ci", f"{pull.head_commit} ended", f"CI ended: {counts_text}.")


def _classify_check(run: Run) -> str:
    return _OUTCOME_BY_STATUS.get(run.status, run.state)


def _format_check_names(runs: Sequence[Run], outcome: str) -> str:
    names = {" ".join(run.name.split())[:80] or "a check" for run in runs if _classify_check(run) == outcome}
    return format_name_list(sorted(names), 5) if names else ""


def iter_plan_results(
    tool_runner: ToolRunner, repository: str, pull: PullRequest, reported_versions: Mapping[str, str]
) -> Iterator[CheckResult]:
    """Yield the verdict of each plan of the head commit that the requester may read.

    The findings are left out, because the readers of the change may not be allowed to read the workspace.
    """
    from interlock.tools.iac.terraform.team_plans import TeamPlans

    workspaces = tool_runner.get_backend(Workspaces)
    if workspaces is None or not pull.head_commit:
        return
    team_plans = TeamPlans(workspaces, PlannedCommit(repository, pull.head_commit, pull.number))
    posted_names = workspaces.find_workspaces_with_posted_plan(repository, pull.number)
    for place in workspaces.list_state_places():
        name = place.name
        reported_version = reported_versions.get(f"plan:{name}", "")
        is_expected = workspaces.settings.workspaces[name].has_commit_plans and place.matches_repository(
            repository
        )
        is_downloaded = reported_version.startswith(pull.head_commit)
        if name not in posted_names and (is_downloaded or not is_expected):
            continue
        try:
            tool_runner.require_permission(AuthzRequest("terraform_review", name, kind="Workspace"))
        except PolicyDenied:
            continue
        search = team_plans.search_plans(name)
        if search.plans or search.errors or reported_version or name in posted_names:
            yield _describe_plan_search(name, search, pull)


def _describe_plan_search(name: str, search: PlanSearch, pull: PullRequest) -> CheckResult:
    """Only the version of a sufficient plan starts with the commit, so that the search goes on without one."""
    head = pull.head_commit
    if search.errors or not search.plans:
        problem = "could not be read" if search.errors else "has not arrived"
        return CheckResult(
            f"plan:{name}", f"{problem}:{head}", f"The plan of {name} at commit {head[:10]} {problem}."
        )
    plan = select_worst_plan(search.plans)
    action_counts = Counter(sorted(change.action for change in plan.review.changes))
    counts_text = ", ".join(f"{count} {action}" for action, count in action_counts.items()) or "no changes"
    verdict = (
        "incomplete" if plan.review.verdict == "pass" and not plan.is_sufficient else plan.review.verdict
    )
    text = f"Review of the plan for {name}: {verdict} ({counts_text}). It was {plan.describe_origin(head)}."
    version = f"{head}:{verdict}:{counts_text}"
    if not plan.is_sufficient:
        version = f"insufficient:{version}"
    return CheckResult(f"plan:{name}", version, f"{text} Ask me about the plan of PR {pull.number}.")
