"""Sends the writes that a proposal signs, and refuses any other. Actions get a sender and never the mutator.

Threat: a bug in an action alters a write after the last check, or repeats it. Or an executor stalls, and then
makes a change that has meanwhile been recorded as never made.
Mechanism: right before each write, its digest is looked up among the signed ones, and the time is compared with
the claim. The sender itself adds the stamp, so an action cannot pass anything off as a stamp.
Guarantee: a sender sends only signed writes, each at most once, and only while no other executor may take over.
Left to the action: the resourceVersion that locks a write, and which signed writes it sends in which order.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Literal, Protocol, runtime_checkable

from pydantic import JsonValue

from interlock.approvals.contract.command_writes import CommandResult, RunCommand, format_debug_container_name
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import ApiStatusError, Conflict, NotSent, Stale
from interlock.approvals.contract.writers import ClusterWriter, ResponseBody
from interlock.approvals.contract.writes import (
    CreateSilence,
    ExpireSilence,
    OutgoingWrite,
    Patch,
    RepositoryWrite,
    compute_step_stamp,
    send_cluster_write,
    stamp_repository_write,
    stamp_write_with_digest,
)
from interlock.approvals.pull_requests.forge_writes import ForgeWrite
from interlock.approvals.pull_requests.repositories import MAX_RECENT_COMMITS, is_recent_ancestor
from interlock.core.clusters.object_diff import Object
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import InterlockError
from interlock.core.formats.canonical_json import Digest


@runtime_checkable
class Mutator(ClusterWriter, Protocol):
    """A writer that makes real changes. The executor creates one and gives it to a sender."""

    changes_things: Literal[True]

    def run_command(self, write: RunCommand) -> CommandResult:
        """Run a command in a pod, and return how it ended."""

    def create_silence(self, body: Mapping[str, JsonValue]) -> ResponseBody:
        """Create a silence and return `{silenceID}`."""

    def expire_silence(self, id: str) -> None:
        """Expire the silence with this id."""

    def write_to_forge(self, forge: str, write: ForgeWrite) -> None:
        """Create a branch, commit a file to it, or open or close a pull request."""


class SignedSender:
    """The sender of one run. `is_claim_valid` must answer without reading the store."""

    def __init__(
        self,
        mutator: Mutator,
        context: ActionContext,
        *,
        stamp: Digest,
        signed_digests: Sequence[Digest],
        compute_digest: Callable[[OutgoingWrite], Digest],
        is_claim_valid: Callable[[], bool],
    ) -> None:
        self.stamp = stamp
        self._mutator = mutator
        self._context = context
        self._signed_digests = tuple(signed_digests)
        self._sent_digests: set[Digest] = set()
        self._compute_digest = compute_digest
        self._is_claim_valid = is_claim_valid

    def select_step(self, number: int) -> SignedSender:
        """Return a sender for only this step's write."""
        return SignedSender(
            self._mutator,
            self._context,
            stamp=compute_step_stamp(self.stamp, number),
            signed_digests=self._signed_digests[number - 1 : number],
            compute_digest=self._compute_digest,
            is_claim_valid=self._is_claim_valid,
        )

    def send(self, write: OutgoingWrite, resource_version: str = "") -> ResponseBody:
        """Stamp and send a signed write, as `Sender` describes."""
        write_digest = self._require_unsent_write(write)
        stamped_write = self._stamp_write(write, resource_version)
        self._mark_as_sent(write_digest)
        try:
            return self._call_mutator(stamped_write, resource_version)
        except NotSent, ApiStatusError:
            self._sent_digests.remove(write_digest)  # Nothing was changed, so the action may try again.
            raise

    def run_command(self, write: RunCommand) -> CommandResult:
        """Run a signed command. Raises as `send` does, and Stale if the name now belongs to another pod."""
        write_digest = self._require_unsent_write(write)
        if self._fetch_object("pods", write.namespace, write.name).uid != write.uid:
            raise Stale(f"the pod {write.name} was deleted and created again", changed_fields=("uid",))
        self._mark_as_sent(write_digest)
        container = write.container or format_debug_container_name(self.stamp)
        return self._mutator.run_command(replace(write, container=container))

    def _require_unsent_write(self, write: OutgoingWrite) -> Digest:
        write_digest = self._require_signed_write(write)
        if write_digest in self._sent_digests:
            raise NotSent("this write was sent before: it is not sent again")
        return write_digest

    def _mark_as_sent(self, write_digest: Digest) -> None:
        if not self._is_claim_valid():
            raise NotSent("this executor stood still until its claim was over: nothing is sent")
        self._sent_digests.add(write_digest)

    def _require_signed_write(self, write: OutgoingWrite) -> Digest:
        """Return the signed digest that covers the write."""
        if not self._signed_digests:
            raise Stale("an earlier version began this run, and signed no writes", changed_fields=("writes",))
        exact_digest = self._compute_digest(write)
        if exact_digest in self._signed_digests:
            return exact_digest
        if isinstance(write, RepositoryWrite):
            bounded_digest = self._compute_digest(write.omit_commit())
            if bounded_digest in self._signed_digests:
                self._require_commit_on_base(write)
                return bounded_digest
        raise NotSent("this write is not one that was signed, so it was not sent")

    def _require_commit_on_base(self, write: RepositoryWrite) -> None:
        repository = self._context.forges.get_repository_by_name(write.request.repository, write.forge)
        head = repository.fetch_branch_head(write.base)
        if head is None or not is_recent_ancestor(repository, write.commit, head):
            raise NotSent(
                f"nothing more was sent to {repository.name}: the pull request would start from {write.base} "
                f"at {write.commit[:10]}, which is not among its last {MAX_RECENT_COMMITS} commits"
            )

    def _stamp_write(self, write: OutgoingWrite, resource_version: str) -> OutgoingWrite:
        if isinstance(write, RepositoryWrite):
            return stamp_repository_write(write, self.stamp)
        current_object: Object = {}
        if isinstance(write, Patch) and write.type != "merge":
            current_object = self._fetch_locked_object(write, resource_version)
        return stamp_write_with_digest(write, self.stamp, current_object)

    def _fetch_locked_object(self, write: Patch, resource_version: str) -> Object:
        """Read the object here, because a JSON patch that is stamped for a wrong one erases the annotations."""
        live_object = self._fetch_object(write.kind, write.namespace, write.name)
        if live_object.get_text("metadata", "resourceVersion") != resource_version:
            raise Conflict(f"{live_object} changed after it was read", status=409)
        return live_object.raw

    def _fetch_object(self, kind: str, namespace: str, name: str) -> KubeObject:
        try:
            return self._context.cluster.get(kind, name, namespace or None)
        except InterlockError as error:
            raise NotSent(f"nothing was sent: {error.message}", hint=error.hint) from None

    def _call_mutator(self, write: OutgoingWrite, resource_version: str) -> ResponseBody:
        match write:
            case CreateSilence():
                return self._mutator.create_silence(write.body)
            case ExpireSilence():
                self._mutator.expire_silence(write.id)
                return {"id": write.id}
            case RepositoryWrite():
                self._mutator.write_to_forge(write.forge, write.request)
                return {}
            case _:
                return send_cluster_write(write, self._mutator, resource_version)
