"""What people wrote on an object: why something is as it is, and who did it, in annotations and labels of their own."""

from __future__ import annotations

import re
from collections.abc import Iterable

from interlock.agent.builtin.facts.calls import Fact
from interlock.agent.builtin.facts.workload import WorkloadFacts
from interlock.agent.builtin.reply import ReplySentence
from interlock.core.wording import shortened

_TOOLS = re.compile(r"(?:^|\.)(?:kubernetes|k8s|helm|fluxcd|cert-manager|istio|prometheus)\.(?:io|sh)/")
_WHY = re.compile(
    r"reason|why|note|comment|remark|purpose|todo|maintenance|ticket|message|description", re.IGNORECASE
)
_PERSON = re.compile(
    r"(?:^|[-_.])by$|author|deployer|requester|operator$|changed|person|user$", re.IGNORECASE
)
_TEAM = re.compile(r"owner|team|squad|contact|slack|on-?call|pager|maintainer", re.IGNORECASE)
_CHANGE_CAUSE = "kubernetes.io/change-cause"
_AT_REST = re.compile(
    r"\b(?:scal|retir|decommission|suspend|paus|disabl|shut ?down|switched off)", re.IGNORECASE
)
_MOST = 150
_NAME = 4
"""Words of a name with its team; more of them are a note."""
READ_FIRST = "Read its note first"
"""What a note is led in with that forbids something."""
BACK_AGAIN = re.compile(r"\bscaled?\b.*\bback to\b|\d+ -> \d+.*\bback\b", re.IGNORECASE)
"""What people wrote who meant to undo a scaling."""
_WORDS = 3
"""A note has at least so many words; a value of a tool has mostly one."""


def note(
    workload: WorkloadFacts, about: re.Pattern[str] | None = None, lead: str = "A note on it says"
) -> ReplySentence | None:
    """The note that tells most of why it is so, or what it says `about` something; None where nobody wrote one."""
    found = {key: value for key, value in workload.object.annotations.items() if _is_prose(key, value)}
    if not found:
        return None
    meant = {key for key in found if about and about.search(f"{_own_part(key)} {found[key]}")}
    key = max(found, key=lambda name: (name in meant, bool(_WHY.search(name)), -len(name)))
    return ReplySentence(f"{lead}: “{shortened(found[key], _MOST)}”", (_fact(workload, key, found[key]),))


def why_at_rest(workload: WorkloadFacts) -> ReplySentence | None:
    """Why it was scaled to 0 or suspended: a note, else a change cause that speaks of it."""
    cause = workload.object.annotations.get(_CHANGE_CAUSE, "")
    if (wrote := note(workload)) or not _AT_REST.search(cause):
        return wrote
    return ReplySentence(
        f"A note on it says: “{shortened(cause, _MOST)}”", (_fact(workload, _CHANGE_CAUSE, cause),)
    )


def person(workload: WorkloadFacts, words: Iterable[str] = ()) -> ReplySentence | None:
    """Who did it, by an annotation such as `cordoned-by`; one whose key speaks of the deed goes first."""
    every = {**workload.object.annotations, **workload.object.labels}
    people = {
        k: v
        for k, v in every.items()
        if v and _PERSON.search(_own_part(k)) and not _of_tool(k) and len(v.split()) <= _NAME
    }
    if not people:
        return None
    stems = [word[:5] for word in words if len(word) > 2]
    key = max(people, key=lambda name: sum(stem in name.lower() for stem in stems))
    return ReplySentence(
        f"By {shortened(people[key], _MOST)} ({_own_part(key)}).", (_fact(workload, key, people[key]),)
    )


def _is_prose(key: str, value: str) -> bool:
    """Whether a person wrote it: some words, and no data of a tool."""
    own = key == "kubernetes.io/description" or not _TOOLS.search(key)
    told = own and not _TEAM.search(_own_part(key)) and "change-cause" not in key
    return told and len(value.split()) >= _WORDS and value.strip()[:1] not in "{[<"


def _of_tool(key: str) -> bool:
    return bool(_TOOLS.search(key)) or key.endswith("managed-by")


def _own_part(key: str) -> str:
    return key.rpartition("/")[2]


def _fact(workload: WorkloadFacts, key: str, value: str) -> Fact:
    group = "labels" if workload.object.labels.get(key) == value else "annotations"
    return workload.call.fact(f"{workload.named}: metadata.{group}.{key}: {value}")
