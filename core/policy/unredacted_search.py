"""Decides who may let a store evaluate their own filter on unredacted data.

Threat: a store that matches a guess against real values confirms it, one character at a time.
Mechanism: each log store and metric store needs a grant of its own. Automatic triage never has one.
"""

from __future__ import annotations

import re
from typing import Literal

from pydantic import Field, JsonValue, field_validator

from interlock.core.authorization import TRIAGE_SURFACE, Policy
from interlock.core.errors import PolicyDenied
from interlock.core.policy.access import USER_PREFIX
from interlock.core.policy.groups import resolve_groups
from interlock.core.principal import Principal
from interlock.core.strict_model import StrictModel

UNREDACTED_SEARCH_RULE = "unredacted-search"
INITIAL_REDACTION_SETTINGS: dict[str, JsonValue] = {"unredacted_search": {}, "word_search": "people"}
INITIAL_REDACTION_LINE = "redaction: {unredacted_search: {}, word_search: people}"
_EVERY_READER = "*"
_SOURCE_LABEL_PATTERN = re.compile(r"(?:logs|metrics):\S+")


class RedactionSettings(StrictModel):
    """Who may search data before its secrets are hidden."""

    unredacted_search: Literal["nobody", "everybody"] | dict[str, tuple[str, ...]] = Field(
        "nobody",
        description="Maps a store, as `logs:NAME` or `metrics:NAME`, to those whose own filters it may run on "
        "unredacted data: groups, `user:ID`, or `*` for all its readers. They can find out a secret in that store "
        "by guessing. `everybody` grants every store to its readers. Automatic triage never has this right.",
    )
    word_search: Literal["nobody", "people", "people_and_triage"] = Field(
        "nobody",
        description="Who may have a log store find whole words beyond the scan limit, without that right. "
        "`interlock init` writes `people`, which is every "
        "reader except automatic triage.",
    )

    @field_validator("unredacted_search", mode="before")
    @classmethod
    def _validate_grants(cls, grants: JsonValue) -> JsonValue:
        if grants is None:
            return {}
        if grants in ("nobody", "everybody"):
            return grants
        if not isinstance(grants, dict) or not all(
            isinstance(entry, list | tuple) for entry in grants.values()
        ):
            raise ValueError('write {} for nobody, or stores with their groups, such as {"logs:prod": [sre]}')
        for label in grants:
            if not _SOURCE_LABEL_PATTERN.fullmatch(str(label)):
                raise ValueError(f"{label!r} names no store; write logs:NAME or metrics:NAME")
        return grants

    def can_search_words(self, principal: Principal) -> bool:
        """Return whether a log store may get the whole words that the principal searches for."""
        if principal.surface == TRIAGE_SURFACE:
            return self.word_search == "people_and_triage"
        return self.word_search != "nobody"

    def can_search_unredacted(self, policy: Policy, principal: Principal, source_label: str) -> bool:
        """Return whether the principal has the right for a store. The right to read it is checked elsewhere."""
        if principal.surface == TRIAGE_SURFACE:
            return False
        if isinstance(self.unredacted_search, str):
            return self.unredacted_search == "everybody"
        holders = self.unredacted_search.get(source_label, ())
        if _EVERY_READER in holders or f"{USER_PREFIX}{principal.id}" in holders:
            return True
        group_names = {holder for holder in holders if not holder.startswith(USER_PREFIX)}
        return bool(group_names) and not group_names.isdisjoint(resolve_groups(policy, principal))


def build_unredacted_search_refusal(source_label: str, reason: str, alternative: str) -> PolicyDenied:
    """Build the error for a query that needs the right. `alternative` says what works without it."""
    return PolicyDenied(
        f"{reason}, and you may not search {source_label} unredacted",
        rule=UNREDACTED_SEARCH_RULE,
        hint=f'{alternative}; an operator can grant the right under redaction.unredacted_search, as {{"{source_label}": [GROUP]}}',
    )
