"""Activates a policy bundle (a team's own policy files) if it grants no more than the active one, or if two
people signed the change.

The signatures are needed only if the active bundle, or the new one if none is active, sets `second_signature`
to `required`, or if the new one lets a requester sign. A new member or a dropped quorum widens that right too.

The active bundle is stored in our own database and recorded in the audit log. Fail closed: if that cannot be
written, the bundle is not activated.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from pathlib import Path
from typing import Any

from pydantic import JsonValue
from sqlalchemy import insert, select

from interlock.core.audit import AuditLog
from interlock.core.clock import Clock
from interlock.core.errors import PolicyDenied
from interlock.core.policy.bundle import Bundle, PolicyManifest, load_policy_bundle
from interlock.core.policy.changes import check_actions
from interlock.core.policy.signatures import NO_PREVIOUS_DIGEST, find_verified_signers
from interlock.core.policy.widening import list_permission_widenings
from interlock.core.store import Store
from interlock.core.store.tables import policy_version

REQUIRED_SIGNATURES = 2
_MAX_LISTED_WIDENINGS = 3
_SELECT_NEWEST_VERSION = select(policy_version).order_by(policy_version.c.id.desc()).limit(1)


def activate_policy_bundle(
    folder: Path,
    trusted_keys: Mapping[str, str],
    *,
    store: Store,
    audit_log: AuditLog,
    clock: Clock,
    list_action_names: Callable[[], Collection[str]] = frozenset,
) -> Bundle:
    """Load the bundle in `folder` and make it the active one.

    `trusted_keys` comes from the settings and maps each person who may sign to their public key. The bundle
    is saved in `store` with the time from `clock`, and recorded in `audit_log`. `list_action_names` is called
    only if the change rules name an action.

    Raises BadInput if the bundle is invalid (with file and line) or names an action that does not exist.
    Raises PolicyDenied if it widens permissions and too few people signed it.
    """
    bundle = load_policy_bundle(folder)
    check_actions(bundle.header.changes, list_action_names)
    active_bundle = load_active_bundle(store)
    if active_bundle is not None and active_bundle.digest == bundle.digest:
        return bundle
    widening_descriptions = list_permission_widenings(active_bundle, bundle)
    replaced_digest = active_bundle.digest if active_bundle else NO_PREVIOUS_DIGEST
    signer_ids = find_verified_signers(folder, bundle.digest, replaced_digest, trusted_keys)
    header = active_bundle.header if active_bundle else bundle.header
    needs_signatures = header.second_signature == "required" or bundle.header.changes.accepts_own_signatures
    if widening_descriptions and needs_signatures and len(signer_ids) < REQUIRED_SIGNATURES:
        raise _build_missing_signatures_error(folder, widening_descriptions, signer_ids)
    audit_fields: dict[str, JsonValue] = {
        "digest": bundle.digest,
        "replaces": replaced_digest,
        "widens": list(widening_descriptions),
        "by": [*sorted(signer_ids)],
        "second_signature": header.second_signature,
    }
    with store.write() as connection:
        connection.execute(
            insert(policy_version).values(
                digest=bundle.digest, at=clock.now().isoformat(), body=bundle.to_normalized_json()
            )
        )
        record = audit_log.append_in(connection, "policy.accepted", audit_fields)
    audit_log.written(record)
    return bundle


def load_active_bundle(store: Store) -> Bundle | None:
    """Return the most recently activated bundle, or None if none has been activated."""
    with store.read() as connection:
        row = connection.execute(_SELECT_NEWEST_VERSION).first()
    return _parse_stored_bundle(row.digest, row.body) if row else None


def _parse_stored_bundle(digest: str, body: Any) -> Bundle:  # noqa: ANN401 - a JSON column
    return Bundle(PolicyManifest.model_validate(body["header"]), body["policies"], "", digest)


def _build_missing_signatures_error(
    folder: Path, widening_descriptions: list[str], signer_ids: frozenset[str]
) -> PolicyDenied:
    omitted_suffix = (
        f" and {len(widening_descriptions) - _MAX_LISTED_WIDENINGS} more"
        if len(widening_descriptions) > _MAX_LISTED_WIDENINGS
        else ""
    )
    signers_text = f"signed by {', '.join(sorted(signer_ids))} alone" if signer_ids else "signed by nobody"
    return PolicyDenied(
        f"the policy bundle widens rights ({'; '.join(widening_descriptions[:_MAX_LISTED_WIDENINGS])}{omitted_suffix}) and is {signers_text}",
        rule="second-signature",
        hint=f"two people of policy.signers run: interlock policy sign {folder} --key FILE --as PRINCIPAL",
    )
