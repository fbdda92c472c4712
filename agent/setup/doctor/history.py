"""The health check of the clusters' histories."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.health import Health
from interlock.core.clock import format_time
from interlock.core.clusters.history_records import HistoryPage
from interlock.core.history.settings import HistorySettings, list_recorded_resources
from interlock.core.history.store import HistoryStore
from interlock.core.text.wording import format_count

_HINT = "is `interlock serve` running, and may its account list and watch them? see its log"


def check_history_health(services: SourceServices) -> Iterator[Health]:
    """Report for each cluster whether its history is being recorded, if the history is enabled."""
    settings, histories = services.settings.get_section(HistorySettings), services.clusters.histories
    if not settings.enabled or services.replay or services.store_problem or histories is None:
        return
    now = services.clock.now()
    for cluster in settings.clusters or services.clusters.names:
        history = HistoryStore(services.store, histories.resolve_storage_name(cluster))
        pages = {
            resource: HistoryPage(recorded_periods=tuple(history.list_periods(resource)))
            for resource in list_recorded_resources(settings)
        }
        if stopped_resources := [
            resource for resource, page in pages.items() if not page.is_recording_at(now)
        ]:
            yield Health(
                "history", "warn", f"{cluster}: not being recorded: {', '.join(stopped_resources)}", _HINT
            )
            continue
        usage, start = history.measure_usage(), min(page.periods[0].start for page in pages.values())
        size = f"{usage.size_bytes / 1e6:.1f} of {settings.max_megabytes} MB"
        yield Health(
            "history",
            "ok",
            f"{cluster}: {format_count(usage.records, 'record')} since {format_time(start)}, {size}",
        )
