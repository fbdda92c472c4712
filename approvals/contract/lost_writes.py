"""Settles a lost write that moves no generation, such as one to a ConfigMap or a label.

Threat: a later change sets the fields back and replaces the stamp, so the write seems never to have arrived. That
change's own end could then restore a value that nothing takes back.
Mechanism: the intent keeps the stamp that the object had. With any third stamp, the outcome is unknown.
"""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.contract.model import WriteIntent
from interlock.approvals.contract.writes import Verb
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads

_MARK = "earlier_stamp"


def build_stamp_marks(subject: KubeObject, verb: Verb) -> dict[str, JsonValue]:
    return {_MARK: subject.annotations.get(PROPOSAL_ANNOTATION, "")} if verb == "patch" else {}


def has_other_stamp(intent: WriteIntent, cluster: ClusterReads) -> bool:
    """Return whether another change has written the target since this intent. Raises what a read raises."""
    if _MARK not in intent.marks:
        return False
    target = intent.target
    subject = cluster.get(target.kind, target.name, target.namespace or None)
    return subject.annotations.get(PROPOSAL_ANNOTATION, "") != intent.marks[_MARK]
