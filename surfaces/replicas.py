"""Finds keys that replicas on one database must share but that are not configured as shared."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.audit.settings import AuditSettings
from interlock.core.identity.settings import IdentitySettings
from interlock.core.settings import Settings
from interlock.core.store import Store
from interlock.surfaces.serve_settings import ServeSettings


def iter_unshared_key_warnings(settings: Settings, store: Store) -> Iterator[tuple[str, str]]:
    """Yield a warning and a hint for each key that this process generates itself although the database is on
    a shared server.
    """
    if not store.is_shared:
        return
    if not settings.get_section(AuditSettings).signing_key:
        yield (
            "this process seals the audit log with a key of its own; other replicas cannot verify its checkpoints",
            "set audit.signing_key to the same file everywhere, and audit.checkpoints to a shared place",
        )
    identity = settings.get_section(IdentitySettings)
    has_browser_sign_in = identity.oidc or any(token.kind == "person" for token in identity.tokens.values())
    if has_browser_sign_in and not settings.get_section(ServeSettings).session_key:
        yield (
            "this process signs sessions with a key of its own; with several replicas signing in fails",
            "set serve.session_key to the same file on every replica",
        )
