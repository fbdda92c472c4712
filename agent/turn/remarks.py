"""Collects what an answer says about how it came about."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass
class Remarks:
    """An answer lists `limits` and shows `notices`. It does both with `unread_notices`."""

    limits: list[str] = field(default_factory=list)
    notices: list[str] = field(default_factory=list)
    unread_notices: list[str] = field(default_factory=list)
