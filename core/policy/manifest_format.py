"""Lists what restricts in `policy.yaml`. Its earlier values still apply when the file repeats a key.

The members of groups and environments are not listed, because a `permit` may refer to them.
"""

from __future__ import annotations

from datetime import timedelta
from typing import Any

from interlock.core.own_files.restrictions import (
    Combine,
    choose_higher,
    choose_lower,
    intersect_filters,
    intersect_lists,
    join_lists,
    require_list,
)
from interlock.core.policy.change_rules import parse_duration


def _join_named_entries(earlier: object, later: object) -> list[object]:
    entries = list(require_list(later))
    for earlier_entry in require_list(earlier):
        if earlier_entry in entries:
            continue
        entry = dict(earlier_entry)
        taken_names = [dict(other_entry).get("name") for other_entry in entries]
        while "name" in entry and entry["name"] in taken_names:
            entry["name"] = f"{entry['name']} (earlier)"
        entries.append(entry)
    return entries


def _join_selectors(earlier: object, later: object) -> object:
    """An empty selector selects every change."""
    return [] if earlier == [] or later == [] else join_lists(earlier, later)


def _choose_shorter(earlier: object, later: object) -> object:
    if earlier is None or later is None:
        return later or earlier
    later_duration = later if isinstance(later, timedelta) else parse_duration(later)
    return earlier if parse_duration(earlier) < later_duration else later


def _keep_environment_names(earlier: Any, later: Any) -> object:  # noqa: ANN401 - values of a document
    """Keep the earlier names without members, so that the rules that name them stay valid."""
    return {name: {} for name in earlier} | later


MANIFEST_RESTRICTIONS: dict[str, Combine] = {
    "budgets": join_lists,
    "budgets.*_per_day": choose_lower,
    "environments": _keep_environment_names,
    "changes.rules": _join_named_entries,
    "changes.freezes": _join_named_entries,
    "changes.caps": _join_named_entries,
    # The night rule permits. It comes first, because the first pattern that matches applies.
    "changes.night_rule.actions": intersect_filters,
    "changes.night_rule.environments": intersect_filters,
    "changes.night_rule.namespaces": intersect_filters,
    "changes.night_rule.max_uses": choose_lower,
    "changes.*.actions": _join_selectors,
    "changes.*.risks": _join_selectors,
    "changes.*.environments": _join_selectors,
    "changes.*.namespaces": _join_selectors,
    "changes.*.quorum": choose_higher,
    "changes.*.groups": join_lists,
    "changes.*.channels": intersect_lists,
    "changes.*_within": _choose_shorter,
    "changes.*max_age": _choose_shorter,
    "changes.*.pods": choose_lower,
    "changes.*.executions_per_hour": choose_lower,
    "changes.freezes.*.weekly": join_lists,
    "changes.freezes.*.dated": join_lists,
    "changes.freezes.*.break_glass": choose_lower,
}
