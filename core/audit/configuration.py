"""Writes the settings of a service to the audit log whenever they change.

Only digests are written, never values.

The digest of a section covers its effective values with secrets masked. A new secret therefore does not count
as a configuration change, and no secret can be guessed from the audit log.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from pydantic import JsonValue

from interlock.core.audit.log import AuditLog
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.formats.mappings import map_json_strings
from interlock.core.store import Store, key_value

CONFIGURATION_KEY = "configuration"
_URL_PASSWORD_PATTERN = re.compile(r"(://[^/@\s:]*:)[^/@\s]+@")


def audit_settings_if_changed(sections: Mapping[str, JsonValue], store: Store, audit_log: AuditLog) -> bool:
    """Write the digests of the settings to the audit log if they differ from the last ones.

    Return whether they were written.

    `sections` holds every section as it is displayed, with secrets masked. `store` holds the previous
    digests.

    Raises StoreFailed if the digests cannot be read or written.
    """
    current_digests = {name: _compute_masked_digest(section) for name, section in sorted(sections.items())}
    stored_digests = key_value.read_stored_value(store, CONFIGURATION_KEY)
    previous_digests = stored_digests if isinstance(stored_digests, dict) else {}
    if previous_digests == current_digests:
        return False
    changed_sections = [
        name
        for name in sorted({*current_digests, *previous_digests})
        if current_digests.get(name) != previous_digests.get(name)
    ]
    audit_fields: dict[str, JsonValue] = {
        "digest": _compute_masked_digest(dict(current_digests)),
        "changed": [*changed_sections],
        "first": not previous_digests,
    }
    audit_log.append("configuration.changed", {**audit_fields, "sections": dict(current_digests)})
    key_value.write_stored_value(store, CONFIGURATION_KEY, dict(current_digests))
    return True


def _compute_masked_digest(value: JsonValue) -> str:
    masked_value = map_json_strings(value, lambda text: _URL_PASSWORD_PATTERN.sub(r"\1***@", text))
    return compute_json_digest(masked_value)
