"""Allows a write only while the executor's claim on the change is valid.

Threat: an executor stalls between storing its intent and sending the write, for example because the machine
slept or the process was stopped. It then makes a change that has meanwhile been recorded as never made.
Mechanism: right before each write, the current time is compared with the claim as it was last stored.
Guarantee: a write is sent only while no other executor may take over the change. It has arrived or been lost
before anyone records that it never arrived.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Literal

from pydantic import JsonValue

from interlock.approvals.forge_writes import ForgeWrite
from interlock.approvals.framework.errors import NotSent
from interlock.approvals.framework.writers import Mutator, PatchType, ResponseBody


class FencedMutator:
    """A mutator that writes only while a claim is valid.

    `is_claim_valid` must answer without reading the store.
    """

    changes_things: Literal[True] = True

    def __init__(self, mutator: Mutator, is_claim_valid: Callable[[], bool]) -> None:
        self._mutator = mutator
        self._is_claim_valid = is_claim_valid

    def patch(
        self,
        kind: str,
        namespace: str,
        name: str,
        body: JsonValue,
        patch_type: PatchType,
        resource_version: str,
    ) -> ResponseBody:
        return self._get_mutator_if_claim_valid().patch(
            kind, namespace, name, body, patch_type, resource_version
        )

    def create(self, kind: str, namespace: str, body: Mapping[str, JsonValue]) -> ResponseBody:
        return self._get_mutator_if_claim_valid().create(kind, namespace, body)

    def delete(
        self, kind: str, namespace: str, name: str, *, uid: str, resource_version: str
    ) -> ResponseBody:
        return self._get_mutator_if_claim_valid().delete(
            kind, namespace, name, uid=uid, resource_version=resource_version
        )

    def evict(self, namespace: str, name: str, *, uid: str, resource_version: str) -> ResponseBody:
        return self._get_mutator_if_claim_valid().evict(
            namespace, name, uid=uid, resource_version=resource_version
        )

    def create_silence(self, body: Mapping[str, JsonValue]) -> ResponseBody:
        return self._get_mutator_if_claim_valid().create_silence(body)

    def expire_silence(self, id: str) -> None:
        self._get_mutator_if_claim_valid().expire_silence(id)

    def write_to_forge(self, forge: str, write: ForgeWrite) -> None:
        self._get_mutator_if_claim_valid().write_to_forge(forge, write)

    def _get_mutator_if_claim_valid(self) -> Mutator:
        if not self._is_claim_valid():
            raise NotSent("this executor stood still until its claim was over: nothing is sent")
        return self._mutator
