"""Reduces the settings that say where a source's data comes from to a fingerprint.

Threat: a name is given to another system with other readers, who then see the answers of the first.
Mechanism: a stored call keeps the fingerprint of each source that it read, and today's must contain it.
Credentials, readers and limits are left out, so changing them hides nothing. Neither does extending a list.
"""

from __future__ import annotations

import hashlib
import json

from pydantic import BaseModel

from interlock.core.evidence.provenance import Fingerprint

# Stored fingerprints depend on these names. Adding one that people have set hides their earlier answers.
_ADDRESS_FIELDS = {
    "backend", "command", "context", "database", "file", "folder", "host", "in_cluster", "index", "kind",
    "kubeconfig", "mwaa_environment", "org_id", "path", "plan", "port", "profile", "region", "resource_id",
    "role_arn", "state", "subscription", "tenant", "url", "via_cluster", "workspace",
}  # fmt: skip
_SELECTION_FIELDS = {"brokers", "groups", "paths", "repositories", "resource_groups", "tables"}


def compute_entry_fingerprint(entry: BaseModel) -> Fingerprint:
    """Return one digest for the entry's address, and one for each thing that it selects there."""
    address = entry.model_dump(mode="json", include=_ADDRESS_FIELDS, exclude_defaults=True)
    digests = [hash_setting("address", address)]
    for name, selection in entry.model_dump(mode="json", include=_SELECTION_FIELDS).items():
        if isinstance(selection, dict):
            members = list(selection.items())
        else:
            members = selection if isinstance(selection, list) else [selection]
        # An empty list can mean "all", so its first member narrows it.
        digests += [hash_setting(name, member) for member in members] or [hash_setting(name, None)]
    return tuple(digests)


def hash_setting(name: str, value: object) -> str:
    return hashlib.sha256(json.dumps([name, value], sort_keys=True).encode()).hexdigest()[:12]
