"""Parses the rules that GitHub and GitLab publish for branch names and commit messages."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Literal

from interlock.approvals.pull_requests.repositories import PushRule
from interlock.core.formats.json_view import JsonView

_GITHUB_SUBJECTS: dict[str, Literal["branch", "commit"]] = {
    "branch_name_pattern": "branch",
    "commit_message_pattern": "commit",
}
_GITHUB_BLOCKING_TYPES = ("creation", "update", "pull_request")
"""Rules that keep any direct commit off the branches that they cover."""
_GITHUB_OPERATORS = {"starts_with": "^{}", "ends_with": "{}$", "contains": "{}"}


def iter_github_rules(rules: Sequence[JsonView]) -> Iterator[PushRule]:
    """Parse the active rules of one branch."""
    for rule in rules:
        rule_type = rule.get_text("type")
        if rule_type in _GITHUB_BLOCKING_TYPES:
            yield PushRule("branch", ".*", is_forbidden=True, name=rule_type)
        if rule_type not in _GITHUB_SUBJECTS:
            continue
        pattern = rule.get_text("parameters", "pattern")
        if template := _GITHUB_OPERATORS.get(rule.get_text("parameters", "operator")):
            pattern = template.format(re.escape(pattern))
        is_forbidden = bool(rule.get_bool("parameters", "negate"))
        yield PushRule(_GITHUB_SUBJECTS[rule_type], pattern, is_forbidden=is_forbidden, name=rule_type)


def iter_gitlab_rules(push_rule: JsonView) -> Iterator[PushRule]:
    """Parse a project's push rule."""
    for name in ("branch_name_regex", "commit_message_regex", "commit_message_negative_regex"):
        if pattern := push_rule.get_text(name):
            subject: Literal["branch", "commit"] = "branch" if name.startswith("branch") else "commit"
            yield PushRule(subject, pattern, is_forbidden="negative" in name, name=name)
