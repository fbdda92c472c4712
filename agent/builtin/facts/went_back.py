"""That a release was taken back: what ran before it runs again."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import datetime

from interlock.agent.builtin.facts.calls import MONTH_MINUTES, Fact
from interlock.agent.builtin.facts.notes import note
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.clusters.objects import ObjectRef
from interlock.core.wording import moment, when

RECENT = "recent_changes"
_LINE = re.compile(
    r"^(?P<at>\S+) (?P<kind>\w+) (?P<space>[\w.-]+)/(?P<name>[\w.-]+) went back to an earlier revision as revision \d+: "
    r".*?image: \S+:(?P<old>[\w.-]+) -> \S+:(?P<new>[\w.-]+)"
)


@dataclass(frozen=True)
class TakenBack:
    """A release that was taken back, and the version that runs again."""

    item: ObjectRef
    at: datetime
    old: str
    new: str
    fact: Fact

    def sentences(self, inquiry: Inquiry, lead: str = "") -> tuple[ReplySentence, ...]:
        """What went back when, and what a note says of it."""
        said = f"{lead}{self.item.name} went back from {self.old} to {self.new} at {when(self.at, inquiry.calls.now)}."
        wrote = note(WorkloadFacts(inquiry, self.item), re.compile(re.escape(self.old)))
        return tuple(filter(None, (ReplySentence(said, (self.fact,)), wrote)))


def taken_back(
    inquiry: Inquiry, namespace: str, name: str = "", minutes: int = MONTH_MINUTES
) -> TakenBack | None:
    """The newest release of a workload, or of any in a namespace, that was taken back within that time."""
    changes = inquiry.calls.read(RECENT, minutes=minutes, namespace=namespace, what=["rollout"])
    for line in changes.lines:
        match = _LINE.match(line)
        at = moment(match["at"]) if match else None
        if match and at and name in ("", match["name"]):
            item = ObjectRef(match["kind"], match["space"], match["name"])
            return TakenBack(item, at, match["old"], match["new"], changes.fact(line))
    return None
