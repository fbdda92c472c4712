"""States how Microsoft Entra ID differs from other identity providers.

Source: Microsoft's "ID token claims reference" and "Optional claims reference".
"""

from __future__ import annotations

import re
from collections.abc import Iterable

ENTRA_ISSUER_HOSTS = ("//login.microsoftonline.", "//sts.windows.net")
VERIFIED_DOMAIN_CLAIM = "xms_edov"
"""Says that the owner of the address's domain is verified. Entra sends no `email_verified`."""
OPTIONAL_CLAIMS = ("email", VERIFIED_DOMAIN_CLAIM, "auth_time")
"""The claims that Interlock needs, and that an application must register."""
_OBJECT_ID_PATTERN = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


def is_entra_issuer(issuer: str) -> bool:
    return any(host in issuer for host in ENTRA_ISSUER_HOSTS)


def list_group_names(access_entries: Iterable[str]) -> list[str]:
    """List the groups that are not written as in Entra's `groups` claim, which has object ids in lower case."""
    groups = [entry for entry in dict.fromkeys(access_entries) if not entry.startswith("user:")]
    return [group for group in groups if not _OBJECT_ID_PATTERN.fullmatch(group)]
