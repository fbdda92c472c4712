"""The `platform_runs` tool.

It lists runs of pipelines, DAGs, training jobs and workflows, and shows why the newest failed run failed.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial

from pydantic import BaseModel, Field

from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Locator
from interlock.tools.sources.platforms.custom_resources import read_cluster_runs
from interlock.tools.sources.platforms.failure_log import extract_failure_excerpt
from interlock.tools.sources.platforms.long_runs import search_with_long_runs
from interlock.tools.sources.platforms.name_matching import mask_names, match_names
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.report import (
    PlatformArgs,
    PlatformTool,
    build_no_platform_error,
    build_platform_result,
    get_readable_platforms,
)
from interlock.tools.sources.platforms.run_filter import FilterState, RunFilter
from interlock.tools.sources.platforms.shapes import Found, Job, JobNotice, Run
from interlock.tools.sources.platforms.sources import build_platform_locators, merge_platform_results
from interlock.tools.tool import Context, Result

_MAX_JOBS, _MAX_RUNS_SHOWN = 5, 50
_QUEUED_SORT_TIME = datetime.max.replace(tzinfo=UTC)


class RunsArgs(PlatformArgs):
    """The arguments that select runs."""

    id: str = Field("", max_length=300, description="one run of that name, for its failure")
    minutes: int = Field(0, ge=0, le=525_600, description="how far back; 0: the newest")
    state: FilterState = ""
    branch: str = Field("", max_length=255)
    cluster: str = Field("", description="empty: the default cluster")


class PlatformRuns(PlatformTool[RunsArgs]):
    """The tool that lists runs on the connected platforms and in the cluster."""

    name = "platform_runs"
    title = "Runs of CI, DAGs and training jobs"
    description = "The newest runs of CI pipelines, DAGs, training jobs, workflows and feature materializations. With a name also the step, error and log of its last failure."
    argument_uses = (("branch", "text"), ("id", "unchanged"))  # a long id can pass for a card number
    args = RunsArgs

    def run(self, args: RunsArgs, context: Context) -> Result:
        """List the runs. If a name or an id is given, also fetch the details of the newest failure."""
        platforms = get_readable_platforms(context)
        run_platforms = platforms.find_platforms_providing("runs", args.source)
        in_cluster = None if args.source else read_cluster_runs(context, args.cluster)
        if not run_platforms and in_cluster is None:
            raise build_no_platform_error("runs")
        names = [cluster_run.name for cluster_run in in_cluster.listing.items] if in_cluster else []
        since = context.clock.now() - timedelta(minutes=args.minutes) if args.minutes else None
        run_filter = RunFilter(since, args.state, args.branch)
        notices: list[JobNotice] = []
        fetched_runs = platforms.query_platforms_in_parallel(
            run_platforms,
            lambda platform: _fetch_matching_runs(platform, args.name, run_filter, names, notices),
        )
        if in_cluster:
            with platforms.hide_values_in_names():
                cluster_runs = _filter_runs_by_query(in_cluster.listing, args.name)
            fetched_runs = merge_platform_results([fetched_runs, cluster_runs])
        runs = sort_runs_newest_first(
            [run for run in fetched_runs.items if args.id in ("", run.id) and run_filter.is_match(run)]
        )
        limits = list(fetched_runs.limits)
        failed_run = next((run for run in runs if run.state == "failed" and (args.name or args.id)), None)
        platforms_by_name = {platform.name: platform for platform in run_platforms}
        if failed_run and (platform := platforms_by_name.get(failed_run.source)):
            try:
                runs[runs.index(failed_run)] = _summarize_failure_log(
                    platforms.query_platform(
                        platform, lambda client: client.fetch_failure_details(failed_run)
                    ),
                    context,
                )
            except InterlockError as error:
                limits.append(f"the failure of {failed_run.name} was not read: {error.message}")
        if len(runs) > _MAX_RUNS_SHOWN:
            limits.append(f"{len(runs) - _MAX_RUNS_SHOWN} runs are left out: ask by name")
        query_description = run_filter.describe_runs(args.name)
        source_locators: tuple[Locator, ...] = (
            *build_platform_locators(run_platforms, query_description),
            *(in_cluster.locators if in_cluster else ()),
        )
        records: dict[str, Sequence[BaseModel]] = {"runs": _select_runs_to_show(runs)}
        if notices:
            records["notices"] = notices
        result = build_platform_result(
            query_description, records, platforms.sort_names(names), limits, source_locators, context=context
        )
        if runs and args.branch and not any(run.branch for run in runs):
            return replace(result, echoes=(f"on {args.branch}",))
        return result


def sort_runs_newest_first(runs: Sequence[Run]) -> list[Run]:
    """Sort runs by start time, or else by end time, newest first.

    A run with neither time comes first if it is queued, and last otherwise.
    """
    earliest_time = datetime.min.replace(tzinfo=UTC)
    return sorted(
        runs,
        key=lambda run: (
            run.started or run.ended or (_QUEUED_SORT_TIME if run.state == "queued" else earliest_time)
        ),
        reverse=True,
    )


def _fetch_matching_runs(
    platform: Platform, query: str, run_filter: RunFilter, names: list[str], notices: list[JobNotice]
) -> Found[Run]:
    """Fetch the runs of up to `_MAX_JOBS` jobs that match `query`.

    If `query` is empty or no job matches, search the newest runs of all jobs. Also append the job and run
    names that were found to `names`, and the reasons why matching jobs do not run to `notices`.
    """
    jobs = platform.list_jobs()
    names += [job.name for job in jobs.items]
    matched_names = set(match_names(query, (job.name for job in jobs.items))) if query else set()
    matched_jobs = [job for job in jobs.items if job.name in matched_names]
    if not matched_jobs:
        newest_runs = _search_runs(platform, None, run_filter)
        names += [run.name for run in newest_runs.items]
        return merge_platform_results([Found((), jobs.limits), _filter_runs_by_query(newest_runs, query)])
    notes = [f"{job.name} {job.note}" for job in matched_jobs[:_MAX_JOBS] if job.note]
    if len(matched_jobs) > _MAX_JOBS:
        notes.append(f"{len(matched_jobs) - _MAX_JOBS} more jobs of {platform.name} have such a name")
    notices += [
        JobNotice(source=platform.name, name=job.name, note=job.note)
        for job in matched_jobs[:_MAX_JOBS]
        if job.note
    ]
    return merge_platform_results(
        [
            Found((), tuple(notes)),
            *(_search_runs(platform, job, run_filter) for job in matched_jobs[:_MAX_JOBS]),
        ]
    )


def _search_runs(platform: Platform, job: Job | None, run_filter: RunFilter) -> Found[Run]:
    if platform.filters_by_start_time:
        return search_with_long_runs(partial(platform.search_runs, job), run_filter, platform.name)
    return platform.search_runs(job, run_filter)


def _filter_runs_by_query(all_runs: Found[Run], query: str) -> Found[Run]:
    """Return the runs whose job name matches `query`.

    If there are none, return the runs whose id or title equals it.
    """
    matched_names = set(match_names(query, (run.name for run in all_runs.items)))
    runs = tuple(run for run in all_runs.items if run.name in matched_names)
    if not runs:
        titles = mask_names(query, [run.title for run in all_runs.items])
        runs = tuple(
            run for run, title in zip(all_runs.items, titles, strict=True) if query in (run.id, title)
        )
    return Found(runs, all_runs.limits)


def _select_runs_to_show(runs: Sequence[Run]) -> list[Run]:
    """Select at most `_MAX_RUNS_SHOWN` runs, and return them newest first.

    The latest run of each job and branch is chosen before older runs, so that an hourly job does not hide a
    nightly job. Within each of these two groups, failed runs are chosen first.
    """
    latest_by_job = {(run.source, run.name, run.branch): run for run in reversed(runs)}
    prioritized_runs = sorted(
        runs,
        key=lambda run: (latest_by_job[run.source, run.name, run.branch] is not run, run.state != "failed"),
    )
    return sort_runs_newest_first(prioritized_runs[:_MAX_RUNS_SHOWN])


def _summarize_failure_log(run: Run, context: Context) -> Run:
    error, log = extract_failure_excerpt(run.log, lambda text: str(context.redact_value(text)))
    return run.model_copy(update={"why": run.why or error, "log": log})


TOOL = PlatformRuns()
