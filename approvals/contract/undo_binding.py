"""Binds an undo to the object that the change wrote.

Threat: the object is deleted, somebody creates another of its name, and the undo changes or deletes that one.
Mechanism: the undo's argument `bound_to` holds the uid, and is checked at every preview and before the write.
A new object has no uid before it exists. Until it is read back, the proposal's stamp on it stands in for that.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.approvals.contract.model import BINDING_ARG, ActionArgs, UndoRequest
from interlock.approvals.contract.writes import Verb
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput


def bind_undo_request(undo_request: UndoRequest, verb: Verb, *, uid: str, digest: str) -> UndoRequest:
    """Return the undo of a write, bound to the object that the write patched or created.

    The undo of a deletion needs no binding, because it creates the object and refuses a name that is in use.
    """
    if undo_request.action is None or verb not in ("patch", "create"):
        return undo_request
    lasting_args = {name: value for name, value in undo_request.args.items() if name != "until"}
    return replace(undo_request, args={**lasting_args, BINDING_ARG: uid or digest})


def require_bound_object(args: ActionArgs, subject: KubeObject) -> None:
    """Raise BadInput if the request is bound to another object than `subject`."""
    if args.bound_to and args.bound_to not in (subject.uid, subject.annotations.get(PROPOSAL_ANNOTATION)):
        raise BadInput(
            f"{subject} is another object than the one that was changed",
            hint=f"look at it, and request the change without {BINDING_ARG} if it still needs it",
        )
