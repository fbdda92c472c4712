"""What changed elsewhere when a trouble began. That is no proof, and no reason to call it unrelated."""

from __future__ import annotations

import re
from datetime import datetime, timedelta

from interlock.core.clusters.revisions import RESTARTED
from interlock.tools.diagnose.engine import Diagnosed
from interlock.tools.diagnose.model import ChangedField, Finding, Statement

_BEFORE, _AFTER = timedelta(minutes=15), timedelta(minutes=2)
_LONG_BEFORE = timedelta(hours=6)
"""A new setting of a cache or a database may take so long to be felt: it has to fill first."""
_MOST = 2
_OPENS = re.compile(r"pool|conn|worker|thread|parallel|concurr|batch", re.IGNORECASE)
"""Settings that say how much a workload takes of what others share."""


def changed_then(diagnosed: Diagnosed, begun: datetime | None) -> list[Finding]:
    """The rollouts of other workloads around the beginning."""
    return [finding for finding in diagnosed.also if _at(finding, begun)][:_MOST]


def changed_peer(diagnosed: Diagnosed, root: Finding, begun: datetime | None) -> Finding | None:
    """The rollout of a workload that the logged error itself names, in the hours before the beginning."""
    if begun is None:
        return None
    words = set(root.facts.get("names", "").split())
    changes = (f for f in diagnosed.also if f.part == "change" and f.workload != root.workload)
    # A short name may be any word of the line: `payments`, `search`.
    named = (f for f in changes if f.workload.name in words and "-" in f.workload.name)
    return next((f for f in named if f.since and begun - _LONG_BEFORE <= f.since < begun - _BEFORE), None)


def as_coincidence(change: Finding, lead: str = "Changed at the same time") -> Statement:
    """The sentence about one of them, of the field that `in_short` names."""
    field = _telling_field(change)
    of_field = (said for said in change.details if field and f" changed {field.path} from " in said.text)
    said = next(of_field, change.headline)
    return Statement(f"{lead}: {said.text}", said.needs)


def in_short(change: Finding) -> str:
    """`web (image a -> b)`, or `web (restarted)`."""
    field = _telling_field(change)
    if field is None:
        return change.workload.name
    return f"{change.workload.name} ({'restarted' if RESTARTED in field.words else field.words})"


def _telling_field(change: Finding) -> ChangedField | None:
    """The field that others are most likely to feel, of those that the finding states."""
    fields = change.rollout.fields[: 1 + len(change.details)] if change.rollout else ()
    return min(fields, key=lambda field: not _OPENS.search(field.words), default=None)


def _at(finding: Finding, begun: datetime | None) -> bool:
    changed = finding.since if finding.part == "change" else None
    return bool(begun and changed and begun - _BEFORE <= changed <= begun + _AFTER)
