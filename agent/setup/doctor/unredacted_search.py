"""Reports who may let a log or metric store search unredacted data."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.health import Health
from interlock.core.policy.unredacted_search import RedactionSettings
from interlock.core.settings import Settings
from interlock.core.text.wording import format_name_list
from interlock.tools.sources.logs.settings import LogsSettings
from interlock.tools.sources.metrics.settings import MetricsSettings

_CHECK_NAME = "redaction"
_LOCAL_LOG_KINDS = ("files", "journald")


def check_unredacted_search(settings: Settings) -> Iterator[Health]:
    """List the grants, and warn if one names no store."""
    grants = settings.get_section(RedactionSettings).unredacted_search
    store_labels = _list_remote_store_labels(settings)
    if isinstance(grants, str):
        grants = dict.fromkeys(store_labels, (grants,)) if grants == "everybody" else {}
    if unknown_labels := sorted(grants.keys() - set(store_labels)):
        hint = (
            f"the remote stores are {format_name_list(store_labels)}" if store_labels else "remove the entry"
        )
        detail = f"redaction.unredacted_search names no remote store: {format_name_list(unknown_labels)}"
        yield Health(_CHECK_NAME, "warn", detail, hint)
    for label in store_labels:
        if holders := grants.get(label):
            yield Health(
                _CHECK_NAME, "ok", f"{label} runs filters on unredacted data for {format_name_list(holders)}"
            )


def _list_remote_store_labels(settings: Settings) -> list[str]:
    log_sources = settings.get_section(LogsSettings).sources
    labels = [f"logs:{name}" for name, source in log_sources.items() if source.kind not in _LOCAL_LOG_KINDS]
    return labels + [f"metrics:{name}" for name in settings.get_section(MetricsSettings).sources]
