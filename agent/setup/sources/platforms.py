"""The data source for platforms (CI, model registries, cost).

A reader needs access to each platform that was queried.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from pydantic import JsonValue

from interlock.agent.access.backends.platforms import (
    TOOL_BY_SHAPE,
    ConnectedPlatformsTool,
    collect_readable_shapes,
)
from interlock.agent.access.source_contract.named_source import NamedSource
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart
from interlock.agent.access.source_contract.trial_reads import try_read
from interlock.agent.health import Health
from interlock.core.errors import Forbidden, InterlockError
from interlock.core.evidence.gaps import dismiss_failed_read
from interlock.core.policy.egress import Origins
from interlock.core.settings import Settings
from interlock.tools.registry import ToolRunner, find_tool
from interlock.tools.sources.platforms.forge import Forge
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.run_filter import ALL_RUNS
from interlock.tools.sources.platforms.settings import PlatformsSettings
from interlock.tools.sources.platforms.shapes import Found, Run
from interlock.tools.sources.platforms.sources import (
    PLATFORM_SOURCE_PREFIX,
    SYSTEM,
    Platforms,
    build_configured_platforms,
)
from interlock.tools.tool import Tool


class PlatformSource(NamedSource[Platforms]):
    """The data source for ML, CI and cost platforms such as MLflow, from `platforms.sources` or a replay."""

    name = "platforms"
    set_type = Platforms
    settings_type = PlatformsSettings
    systems = frozenset({SYSTEM})
    tool_names = frozenset({ConnectedPlatformsTool.name})
    prefix = PLATFORM_SOURCE_PREFIX
    toolsets = {"platforms": ("platform_",)}  # noqa: RUF012

    @classmethod
    def list_default_tools(cls, settings: Settings) -> Iterable[Tool[Any]]:
        """Return the tool for each kind of data (shape) that a configured platform provides."""
        platforms = build_configured_platforms(settings.get_section(PlatformsSettings), {})
        return [
            find_tool(TOOL_BY_SHAPE[shape])
            for platform in platforms
            for shape in platform.shapes
            if shape in TOOL_BY_SHAPE
        ]

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Return the part that records the platforms that the user may read, if the user opted in."""
        return (
            {cls.name: partial(_record_readable_platforms, request)}
            if cls.name in request.optional_parts
            else {}
        )

    def open_backends(self) -> Iterable[object]:
        """Return one backend that holds all configured platforms, or those of a replay, if there are any."""
        from interlock.agent.access.backends.model_aliases import load_alias_history
        from interlock.tools.sources.platforms.recording import load_recorded_platforms

        runtime = self.runtime
        if runtime.replay:
            return [load_recorded_platforms(runtime.replay.platforms)] if runtime.replay.platforms else []
        platforms = build_configured_platforms(
            runtime.settings.get_section(PlatformsSettings), runtime.environment
        )
        return [Platforms(platforms, partial(load_alias_history, runtime.store))] if platforms else []

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Return the tools for the kinds of data (shapes) that none of this user's platforms provides."""
        shapes = collect_readable_shapes(tool_runner)
        return [tool for shape, tool in TOOL_BY_SHAPE.items() if shape not in shapes]

    def list_unconfigured_tools(self, tool_runner: ToolRunner) -> Iterable[str]:
        """Any cluster may have runs and endpoints as custom resources."""
        platforms = tool_runner.get_backend(Platforms)
        shapes = {"runs", "endpoints"} if tool_runner.cluster_names else set()
        for platform in platforms.readable if platforms else ():
            shapes.update(platform.shapes)
        return [tool for shape, tool in TOOL_BY_SHAPE.items() if shape not in shapes]

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the platform that the arguments name, or else all platforms.

        The tool that lists platform names has no origin, because it reads only Interlock's settings.
        """
        return Origins() if tool in self.tool_names else super().predict_origins(tool, args, default_cluster)

    def check_entry_health(self, entries: Platforms, name: str) -> Health:
        platform = entries.configured[name]
        now = self.runtime.clock.now()
        try:
            listings: dict[str, Found[Any]] = {
                "runs": platform.search_runs(None, ALL_RUNS),
                "model versions": platform.list_model_versions(""),
                "endpoints": platform.list_endpoints(""),
                "teams with cost": platform.fetch_costs("team", now.date() - timedelta(1), now.date()),
                "events": platform.list_change_events("interlock-doctor", now - timedelta(minutes=1), now),
            }
        except Forbidden as error:
            # A GitOps repository often has no CI, and its token may read only the commits.
            if _can_read_commits(platform):
                detail = f"{platform.name}: commits can be read, but CI runs cannot: {error.message}"
                dismiss_failed_read(error)
                return Health("platforms", "warn", detail, "to ask about CI runs, let the token list them")
            raise
        with try_read("the runs of a job, and the log of a failed one"):
            _read_failed_run(platform, listings["runs"].items)
        with try_read("compute clusters"):
            platform.list_compute_clusters("")
        if first_table := next(iter(platform.settings.tables), None):
            platform.fetch_table(first_table)
            listings["tables"] = platform.list_table_names()
        counts = ", ".join(
            f"{len(listing.items)} {title}" for title, listing in listings.items() if listing.items
        )
        return Health(
            "platforms", "ok", f"{platform.name}: {platform.title} answers{f': {counts}' if counts else ''}"
        )


def _read_failed_run(platform: Platform, runs: Sequence[Run]) -> None:
    """Read what a question about one job reads. Logs often need another right than lists do."""
    failed_runs = [run for run in runs if run.state == "failed"]
    failed_names = {run.name for run in failed_runs}
    jobs = sorted(platform.list_jobs().items, key=lambda job: job.name not in failed_names)
    if jobs:
        platform.search_runs(jobs[0], ALL_RUNS)
    if failed_runs:
        platform.fetch_failure_details(failed_runs[0])


def _can_read_commits(platform: Platform) -> bool:
    """Return whether the platform is a forge whose token reads the commits of all configured repositories."""
    if not isinstance(platform, Forge):
        return False
    try:
        return all(
            platform.fetch_commits(repository, "HEAD", "", 1) for repository in platform.settings.repositories
        )
    except InterlockError:
        return False


def _record_readable_platforms(request: RecordingRequest, now: datetime) -> dict[str, JsonValue] | None:
    from interlock.tools.sources.platforms.recording import record_platforms

    with request.open_runtime() as runtime:
        if runtime.platforms is None:
            return None
        readable_platforms = runtime.platforms.seen_by(runtime.policy, runtime.principal)
        document, _ = runtime.redactor.clean_value(
            record_platforms(readable_platforms, now.date(), runtime.redactor.clean_text)
        )
    return document if isinstance(document, dict) else None


SOURCE = PlatformSource
