"""Defines the digest, the result of the tools for traces, databases and queues, and formats its values."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass

from pydantic import BaseModel, Field

from interlock.core.formats.mappings import group_items
from interlock.tools.typed_tool import ToolData


@dataclass(frozen=True)
class Observation:
    """One sentence about a system. An anomaly is shown before everything else."""

    text: str
    is_anomaly: bool = False


class Digest(BaseModel):
    """What one source shows.

    `services` lead to the source, or to a pooler before it. `workloads` are its clients or its traced services,
    as `NAMESPACE/NAME` or `NAME`. `backlogs` has the waiting messages of each queue or consumer group.
    """

    source: str
    heading: str
    anomalies: list[str] = []
    facts: list[str] = []
    not_read: list[str] = []
    services: list[str] = []
    workloads: list[str] = []
    backlogs: dict[str, int] = Field(default={}, exclude_if=lambda backlogs: not backlogs)

    def add_observations(self, observations: Iterable[Observation]) -> None:
        """Append each observation to the anomalies or the facts."""
        for observation in observations:
            (self.anomalies if observation.is_anomaly else self.facts).append(observation.text)


class DigestReport(ToolData):
    """The data that the tools for traces, databases and queues have in common."""

    digests: list[Digest] = Field(default_factory=list)


class ServerReport(DigestReport):
    """The data of `database_status` and `queue_status`. `omitted` names the sources that were not read."""

    omitted: list[str] = Field(default_factory=list)


def render_digests(report: DigestReport) -> str:
    """Render the digests of a tool result: for each a heading, its anomalies, its facts and its gaps."""
    return "\n".join(
        line
        for digest in report.digests
        for line in (
            digest.heading,
            *(f"! {anomaly}" for anomaly in digest.anomalies),
            *digest.facts,
            *(f"not read: {gap}" for gap in digest.not_read),
        )
    )


def limit_observations(observations: Sequence[Observation], limit: int, noun: str) -> Iterator[Observation]:
    """Yield the first `limit` observations, then one that counts the rest. `noun` is a plural."""
    yield from observations[:limit]
    if omitted := observations[limit:]:
        is_anomaly = any(observation.is_anomaly for observation in omitted)
        yield Observation(f"{noun} not shown: {len(omitted)}", is_anomaly)


def group_by[T, KeyT: Hashable](records: Iterable[T], get_key: Callable[[T], KeyT]) -> dict[KeyT, list[T]]:
    """Group records by a key, the largest group first."""
    groups = group_items(records, get_key)
    return dict(sorted(groups.items(), key=lambda group: -len(group[1])))


def format_seconds(seconds: float) -> str:
    """Format a duration: `0.4 ms`, `250 ms`, `2.5 s`, `95 s`, `12 min`, `5.5 h`."""
    if seconds < 0.01:
        return f"{seconds * 1000:.1f} ms"
    if seconds < 1:
        return f"{seconds * 1000:.0f} ms"
    if seconds < 10:
        return f"{seconds:.1f} s"
    if seconds < 300:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} min" if seconds < 7200 else f"{seconds / 3600:.1f} h"


def format_bytes(byte_count: float) -> str:
    """Format a size in binary units."""
    for exponent, unit in ((30, "GiB"), (20, "MiB"), (10, "KiB")):
        if byte_count >= 1 << exponent:
            return f"{byte_count / (1 << exponent):.1f} {unit}"
    return f"{byte_count:.0f} bytes"
