"""Defines how an action learns which system manages an object and which objects depend on it.

`tools` implements this interface, because it can read clusters. `approvals` uses it and must not do these
reads itself. The composition root connects the two.

An implementation raises an error if it cannot determine the answer. The change is then refused; it is never
allowed because information is missing.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, Protocol

from interlock.core.clusters.objects import KubeObject

OwnerSystem = Literal["argocd", "flux", "helm", "terraform", "operator", "other"]


@dataclass(frozen=True)
class ManagedBy:
    """The system that manages an object. `reverts` is true if it would undo a manual change, as GitOps does."""

    system: OwnerSystem
    name: str
    evidence: str
    reverts: bool


UNREAD_RELATION = "are not held here, so nothing is known of them"


@dataclass(frozen=True)
class Dependant:
    """An object that a change would affect, and its relation to the target.

    Example: `Service web`, `selects its pods`.
    """

    subject: str
    relation: str


class ObjectRelations(Protocol):
    """Looks up the manager and the dependants of an object in a cluster."""

    def find_manager(self, cluster: str, subject: KubeObject) -> ManagedBy | None:
        """Return the system that manages the object, directly or through its owners.

        Return None if none is known.
        """

    def list_dependants(self, cluster: str, subject: KubeObject) -> Sequence[Dependant]:
        """Return the objects that the loss or restart of `subject` would affect."""
