"""The interfaces of the clients that write to a cluster.

An action receives a `Previewer`, which sends only dry runs, and cannot create one. It hands a real write to a
`Sender` (`writes.py`).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal, Protocol, runtime_checkable

from pydantic import JsonValue

from interlock.approvals.contract.command_writes import AddDebugContainer

PatchType = Literal["merge", "json", "edit"]
"""An edit is a JSON patch that `approvals.edits` permits, and whose field names the server checks."""
FIELD_MANAGER = "interlock"
ResponseBody = Mapping[str, JsonValue]


class UpgradedConnection(Protocol):
    """The bytes that follow a change of protocol. It raises the errors of httpcore."""

    def read(self, max_bytes: int, timeout: float | None = None) -> bytes: ...

    def write(self, buffer: bytes, timeout: float | None = None) -> None: ...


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

    def add_debug_container(self, write: AddDebugContainer, resource_version: str) -> ResponseBody:
        """Add an ephemeral container to the pod that has this uid and resourceVersion, and return the pod."""


@runtime_checkable
class Previewer(ClusterWriter, Protocol):
    """A cluster writer that sends only dry runs."""

    only_dry_runs: Literal[True]
