"""The interfaces that send writes. An action receives a `Previewer` or a `Mutator` and cannot create either.

A `Previewer` can send cluster writes only as dry runs. A `Mutator` sends real writes. They are different
types, so passing one in place of the other fails the type check.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal, Protocol, runtime_checkable

from pydantic import JsonValue

from interlock.approvals.forge_writes import ForgeWrite

PatchType = Literal["merge", "json", "edit"]
"""An edit is a JSON patch that `approvals.edits` permits, and whose field names the server checks."""
FIELD_MANAGER = "interlock"
ResponseBody = Mapping[str, JsonValue]


class ClusterWriter(Protocol):
    """The write operations on a cluster.

    Each method raises NotSent, ApiStatusError or OutcomeUnknown on failure. A dry run raises Unreachable
    instead of OutcomeUnknown, because its outcome does not matter.
    """

    def patch(
        self,
        kind: str,
        namespace: str,
        name: str,
        body: JsonValue,
        patch_type: PatchType,
        resource_version: str,
    ) -> ResponseBody:
        """Patch an object and return the result. The object must still have this `resource_version`."""

    def create(self, kind: str, namespace: str, body: Mapping[str, JsonValue]) -> ResponseBody:
        """Create an object and return it."""

    def delete(
        self, kind: str, namespace: str, name: str, *, uid: str, resource_version: str
    ) -> ResponseBody:
        """Delete the object that has this uid and resourceVersion."""

    def evict(self, namespace: str, name: str, *, uid: str, resource_version: str) -> ResponseBody:
        """Evict the pod that has this uid and resourceVersion, if its disruption budgets allow it."""


@runtime_checkable
class Previewer(ClusterWriter, Protocol):
    """A cluster writer that sends only dry runs."""

    only_dry_runs: Literal[True]


@runtime_checkable
class Mutator(ClusterWriter, Protocol):
    """A writer that makes real changes. Only the executor has one."""

    changes_things: Literal[True]

    def create_silence(self, body: Mapping[str, JsonValue]) -> ResponseBody:
        """Create a silence and return `{silenceID}`."""

    def expire_silence(self, id: str) -> None:
        """Expire the silence with this id."""

    def write_to_forge(self, forge: str, write: ForgeWrite) -> None:
        """Create a branch, commit a file to it, or open or close a pull request."""
