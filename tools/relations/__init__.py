"""Finds the manager and the dependants of a Kubernetes object before the object is changed.

Threat: a controller undoes a change, or nobody sees what the change affects. Mechanism: owners and dependants
are read from the cluster on each request and never cached. Guarantee: a forbidden read raises an error, so
the change is refused. The exception is the search for callers in other namespaces, which reports that it was
forbidden. A kind that the server does not serve is reported. Callers in other namespaces are not named,
because a user who may see this object may not be allowed to see them.

The code that defines an object is reported only if exactly one location clearly matches. It is never guessed.
Code does not revert a change by itself, so unreadable code does not block a change. The approval card, which
shows the change to its approver, then says that the code could not be read.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.relations import Dependant, ManagedBy, OwnerSystem
from interlock.core.errors import InterlockError
from interlock.tools.relations.owners import CodeOwner

if TYPE_CHECKING:
    from interlock.index.code.snapshots import CodeSnapshot
    from interlock.tools.relations.owners import CodeOwner

_TERRAFORM_SUFFIXES = (".tf", ".tf.json", ".hcl")


class ClusterRelations:
    """Implements `ObjectRelations` by reading the clusters, and also the code if a code lookup is given."""

    def __init__(self, reads: Callable[[str], ClusterReads], code: CodeOwner | None = None) -> None:
        self._get_cluster_reader = reads
        self._find_code_owner = code

    def find_manager(self, cluster: str, subject: KubeObject) -> ManagedBy | None:
        """Return the system that manages the object, or None if no manager is known.

        Raises Forbidden or Unreachable if the manager cannot be determined.
        """
        from interlock.tools.relations.owners import find_object_manager

        return (
            find_object_manager(self._get_cluster_reader(cluster), subject, self._find_code_owner)
            if subject.kind
            else None
        )

    def list_dependants(self, cluster: str, subject: KubeObject) -> Sequence[Dependant]:
        """Return the objects that would be affected if this object were deleted or restarted.

        Raises Forbidden or Unreachable if they cannot be determined.
        """
        from interlock.tools.relations.dependants import find_dependants

        return find_dependants(self._get_cluster_reader(cluster), subject) if subject.kind else ()


def build_code_owner_lookup(
    get_code: Callable[[], CodeSnapshot], list_unread_notes: Callable[[], Sequence[str]] = tuple
) -> CodeOwner:
    """Return a function that finds the code that defines a Kubernetes object.

    Both arguments are called at lookup time, so the current code is searched. `get_code` returns the indexed
    code, and `list_unread_notes` returns notes on sources that could not be read.

    Without a clear match, the function returns None, or a manager named "perhaps code" if some code could not
    be read.
    """

    def find_code_owner(subject: KubeObject, ancestors: Sequence[KubeObject]) -> ManagedBy | None:
        from interlock.index.code.live_object import LiveObject
        from interlock.index.code.owner import find_owning_code

        try:
            base = get_code().codebase
        except InterlockError as error:
            return _build_unreadable_code_owner(str(error))
        candidates = find_owning_code(
            base,
            LiveObject.from_object(subject),
            [LiveObject.from_object(ancestor) for ancestor in ancestors],
        )
        if not candidates.has_clear_winner:
            unsearched_notes = list_unread_notes()
            return _build_unreadable_code_owner("; ".join(unsearched_notes)) if unsearched_notes else None
        best_candidate = candidates.candidates[0]
        system: OwnerSystem = (
            "terraform" if best_candidate.location.path.endswith(_TERRAFORM_SUFFIXES) else "other"
        )
        # Code does not revert a change by itself. The next apply does.
        return ManagedBy(
            system,
            best_candidate.name,
            f"{best_candidate.location}: {'; '.join(best_candidate.reasons)}",
            reverts=False,
        )

    return find_code_owner


def _build_unreadable_code_owner(reason: str) -> ManagedBy:
    return ManagedBy("other", "perhaps code", f"the code could not be read: {reason}", reverts=False)
