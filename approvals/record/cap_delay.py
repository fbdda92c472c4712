"""Describes how long a cap delays a change. It is only displayed; the executor counts for itself."""

from __future__ import annotations

from datetime import datetime

from interlock.core.strict_model import StrictModel


class CapDelay(StrictModel):
    """`starts_at` is the earliest start, or None if the change expires first. `text` also names the cap."""

    starts_at: datetime | None
    text: str
