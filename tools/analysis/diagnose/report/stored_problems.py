"""Parses `verdict.brief_facts`, for evidence that was stored without `problems`."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import datetime

from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import (
    parse_time_or_none,
)

_CHANGE_PATTERN = re.compile(r"^(.*?) (\(not set\)|\S+) -> (.*)$")
_CHECKSUM_PREFIX = "checksum of "


@dataclass(frozen=True)
class StoredProblem:
    """A problem as it is stored in the `brief_facts` of a verdict."""

    subject: ObjectRef
    state: str
    change: str
    changed_at: datetime | None
    who: str
    next: str

    @classmethod
    def from_json(cls, node: JsonView) -> StoredProblem:
        """Parse one entry of `brief_facts`."""
        subject, change = node.get_child("subject"), node.get_child("change")
        return cls(
            subject=ObjectRef(
                subject.get_text("kind"), subject.get_text("namespace"), subject.get_text("name")
            ),
            state=node.get_text("state"),
            change=change.get_text("what"),
            changed_at=parse_time_or_none(change.get_text("at")),
            who=change.get_text("who"),
            next=node.get_text("next"),
        )

    @property
    def active(self) -> bool:
        """Whether the problem is still active."""
        return self.state == "active"


def describe_field_change(change: str) -> str:
    """Rewrite a change such as `memory limit 512Mi -> 128Mi` as `changed the memory limit from 512Mi to
    128Mi`.
    """
    if change.startswith(("added container ", "removed container ")):
        return change
    match = _CHANGE_PATTERN.match(change)
    if not match:
        return f"changed {change}"
    field_name, old, new = match.groups()
    if field_name.startswith(_CHECKSUM_PREFIX):
        return f"brought a new {field_name.removeprefix(_CHECKSUM_PREFIX)}"
    field_name = field_name.removeprefix("variable ")
    if old == "(not set)":
        return f"set {field_name} to {new}"
    if new == "(not set)":
        return f"removed {field_name} ({old})"
    if old.partition(":")[0] == new.partition(":")[0] and ":" in old:
        old, new = old.rpartition(":")[2], new.rpartition(":")[2]
    article = "" if field_name.isupper() or "_" in field_name else "the "
    return f"changed {article}{field_name} from {old} to {new}"
