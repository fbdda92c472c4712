"""Says for each rule of a review which danger its findings stand for. `--fail-on danger` decides by this table."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

Danger = Literal["data-loss", "destruction", "exposure", "privilege"]
_RULES_BY_DANGER: Mapping[Danger | None, tuple[str, ...]] = {
    "data-loss": ("data-lost", "immutable", "protection-off", "retention"),
    "destruction": (
        "authoritative", "destroyed", "protected", "recreated-by-update", "reinstalled", "removed", "rename",
        "replacement",
    ),
    "exposure": ("public",),
    "privilege": ("privileged", "wide-access"),
    # These fail that gate only with the level `stop`. Ordinary changes often have them, such as a new Secret's use.
    None: (
        "blocked-call", "broken-call", "capacity", "check-failed", "drain-blocked", "drift", "duplicate",
        "forgotten", "incomplete", "invalid", "limit-below-use", "limit-range", "major-version", "missing-image",
        "missing-reference", "moved", "new-access", "new-image", "no-effect", "not-judged", "plan", "program",
        "quota", "redirected", "restart", "route-conflict", "selects-nothing", "stopped", "team-deny", "team-warn",
        "unencrypted", "unread-value", "unschedulable", "volume-grown", "weakened", "wrong-port",
    ),
}  # fmt: skip
DANGER_BY_RULE = {rule: danger for danger, rules in _RULES_BY_DANGER.items() for rule in rules}
