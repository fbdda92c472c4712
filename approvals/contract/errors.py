"""The errors of a change. All derive from InterlockError.

NotSent, ApiStatusError and OutcomeUnknown state the outcome of a write. Do not conclude anything more from
them.

- NotSent: nothing was sent, for example because Interlock's own checks refused the request.
- NotConnected (a NotSent): no connection was made. A dry run raises Unreachable instead, so that it is
  retried.
- ApiStatusError: the server answered with an error, and this request changed nothing.
- Conflict (an ApiStatusError, 409): the object changed after it was read. The caller may read it again.
- AlreadyThere (an ApiStatusError, 409): an object with that name exists.
- Blocked (an ApiStatusError, 429): a disruption budget does not allow the eviction now.
- Unevictable (an ApiStatusError, 500): several disruption budgets select the pod, so it can never be evicted.
- OutcomeUnknown: the request was sent and its result is not known. It is never resent; a read determines the
  result.
- DryRunFailed (an Unreachable, 5xx): the server failed during a dry run, so nothing is known about the
  change.
- RunInterrupted: the run stopped between two steps. Completed steps stay done and are in the journal.
- Stale: the state on which the proposal was based has changed.
- NothingToDo (a BadInput): the change would have no effect.
- ManagedByGitOps (a PolicyDenied): a GitOps tool would undo the change, so it belongs in a pull request.
"""

from __future__ import annotations

from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, InterlockError, PolicyDenied, Unreachable


class NotSent(InterlockError):
    """The request was not sent."""


class NotConnected(NotSent):
    """The request was not sent because no connection could be made."""


class ApiStatusError(InterlockError):
    """The server rejected the request with `status` and `reason`. This request changed nothing."""

    def __init__(self, message: str, *, status: int, reason: str = "", hint: str | None = None) -> None:
        super().__init__(message, hint=hint)
        self.status = status
        self.reason = reason


class Conflict(ApiStatusError):
    """The object changed after it was read."""


class AlreadyThere(ApiStatusError):
    """An object with that name already exists."""


class Blocked(ApiStatusError):
    """A disruption budget does not allow the eviction now."""


class Unevictable(ApiStatusError):
    """More than one disruption budget selects the pod, which the eviction API does not support."""


class DryRunFailed(Unreachable):
    """The server answered a dry run with an internal error."""


class OutcomeUnknown(InterlockError):
    """The request was sent, but it is not known whether it was applied."""


class RunInterrupted(InterlockError):
    """The run was stopped between two steps."""


class Stale(InterlockError):
    """The object changed after the proposal was built. `changed_fields` names the differences."""

    def __init__(self, message: str, *, changed_fields: tuple[str, ...]) -> None:
        super().__init__(message, hint="request the change again, so that it is previewed as things are now")
        self.changed_fields = changed_fields


class NothingToDo(BadInput):
    """The object is already in the requested state."""


class ManagedByGitOps(PolicyDenied):
    """`owner` would undo the change. `fields` are the paths that it would set back, if they are known."""

    def __init__(self, owner: ManagedBy, fields: tuple[str, ...] = ()) -> None:
        message = f"{owner.evidence}: {owner.system} ({owner.name}) would undo a change by hand"
        if fields:
            message += f" to {', '.join(fields[:5])}"
        hint = (
            "change it in its repository: ask for a drafted pull request, or request pull-request (--pull-request in a terminal) "
            "for resources, an image, replicas or a rollback; or request argocd-sync or flux-reconcile; "
            "for a while, request steps that begin with gitops-pause, with `until`"
        )
        super().__init__(message, rule="gitops-owned", hint=hint)
        self.owner = owner
        self.fields = fields
