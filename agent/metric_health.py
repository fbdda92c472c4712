"""The doctor's lines on metric stores and Alertmanagers."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing
from typing import TYPE_CHECKING, Literal

from interlock.core.errors import InterlockError
from interlock.core.stopping import side_by_side
from interlock.tools.metrics.settings import MetricsSettings
from interlock.tools.metrics.sources import MetricSources
from interlock.tools.metrics.watchers import Alertmanagers

if TYPE_CHECKING:
    from interlock.agent.services import Services

Line = tuple[Literal["ok", "warn", "fail"], str, str]
"""How it is, what is said, and the next step."""
_AT_ONCE = 8


def metric_health(runtime: Services) -> Iterator[Line]:
    """A line for each; those that this principal may not read are named."""
    section = runtime.settings.section(MetricsSettings)
    if runtime.replay or not (section.sources or section.alertmanagers):
        hint = (
            ""
            if runtime.replay
            else "name Prometheus, Thanos, Mimir or VictoriaMetrics under metrics.sources"
        )
        yield "ok", "not asked beside a replay" if runtime.replay else "no metric store is configured", hint
        return
    sources = MetricSources(section, runtime.environment).seen_by(runtime.policy, runtime.principal)
    watchers = Alertmanagers(section, runtime.environment).seen_by(runtime.policy, runtime.principal)
    looks: list[tuple[str, Callable[[str], str]]] = [(name, sources.check) for name in sources.names]
    looks += [(name, watchers.check) for name in watchers.names]
    with closing(sources), closing(watchers):
        yield from side_by_side(lambda look: _line(*look), looks, _AT_ONCE)
    hidden = set(section.sources) - set(sources.names) | set(section.alertmanagers) - set(watchers.names)
    for name in sorted(hidden):
        yield "warn", f"{name}: not asked, you are none of its readers", ""


def _line(name: str, check: Callable[[str], str]) -> Line:
    try:
        return "ok", f"{name} {check(name)}", ""
    except InterlockError as error:
        return "fail", f"{name}: {error.message}", error.hint or "see metrics in the settings"
