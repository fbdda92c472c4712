"""Finds platform jobs whose last run failed, among the jobs that a workload's settings or an error message
name.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Iterator
from functools import partial

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.changes.commits import MAX_PARALLEL_READS
from interlock.tools.analysis.changes.time_budget import MINUTE_SECONDS, PlatformTimeBudget, read_with_cache
from interlock.tools.sources.platforms.custom_resources import RUN_KINDS, find_installed_kinds
from interlock.tools.sources.platforms.forge import Forge
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.run_filter import ALL_RUNS
from interlock.tools.sources.platforms.shapes import Run

_JOB_NAME_PATTERN = compile_linear(r"[A-Za-z0-9]+(?:[-_][A-Za-z0-9]+)+")
"""Matches names of at least two words. A one-word name such as `export` can appear in any text by chance."""
_MAX_JOBS, _MAX_CHARACTERS = 5, 200_000


def extract_candidate_job_names(settings: Iterable[JsonView], error: str) -> set[str]:
    """Return the words in pod specs, ConfigMaps and an error message that could be job names."""
    texts = (
        error,
        *(json.dumps(document.raw)[:_MAX_CHARACTERS].replace("\\n", " ") for document in settings),
    )
    return {match[0] for text in texts for match in _JOB_NAME_PATTERN.finditer(text)}


def find_failed_platform_runs(time_budget: PlatformTimeBudget, job_names: Collection[str]) -> list[Run]:
    """Return the last finished run of each named job, if that run failed.

    On a platform that lists its jobs, at most `_MAX_JOBS` of them are read. Git hosting services are skipped,
    because their jobs are repositories.
    """

    def fetch_runs(platform: Platform) -> list[Run]:
        jobs = read_with_cache(platform, "jobs", platform.list_jobs, MINUTE_SECONDS).items
        matching_jobs = [job for job in jobs if job.name in job_names][:_MAX_JOBS] if jobs else [None]
        run_listings = (
            read_with_cache(
                platform, ("runs", job), partial(platform.search_runs, job, ALL_RUNS), MINUTE_SECONDS
            )
            for job in matching_jobs
        )
        return [
            run.model_copy(update={"source": platform.name})
            for run_listing in run_listings
            for run in run_listing.items
        ]

    def fetch_runs_within_budget(platform: Platform) -> list[Run]:
        return time_budget.read_within_budget(platform, "runs", lambda: fetch_runs(platform)) or []

    run_platforms = time_budget.platforms.find_platforms_providing("runs") if job_names else []
    platforms = [platform for platform in run_platforms if not isinstance(platform, Forge)]
    return [
        run
        for runs in map_in_threads(fetch_runs_within_budget, platforms, MAX_PARALLEL_READS)
        for run in _select_failed_last_runs(runs, job_names)
    ]


def iter_failed_cluster_runs(
    cluster: ClusterReads, namespace: str, job_names: Collection[str], limits: list[str]
) -> Iterator[Run]:
    """Yield the last finished run of each named workflow or training job in a namespace, if it failed.

    A kind that cannot be listed is skipped and noted in `limits`.
    """
    for kind, title in find_installed_kinds(cluster, RUN_KINDS).items():
        try:
            objects = cluster.list_objects(kind, namespace).objects
        except InterlockError as error:
            limits.append(report_error_gap("platform", error))
            continue
        yield from _select_failed_last_runs(
            (RUN_KINDS[kind][1](kube_object).model_copy(update={"source": title}) for kube_object in objects),
            job_names,
        )


def _select_failed_last_runs(runs: Iterable[Run], job_names: Collection[str]) -> list[Run]:
    finished_runs = (
        run
        for run in runs
        if run.name in job_names and run.state in ("failed", "succeeded") and (run.ended or run.started)
    )
    last_run_by_job = {
        run.name: run for run in sorted(finished_runs, key=lambda run: run.ended or run.started or 0)
    }
    return [run for run in last_run_by_job.values() if run.state == "failed"]
