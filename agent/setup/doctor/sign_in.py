"""Checks that the identity provider answers, and that its tokens hold what Slack and the policy need."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from interlock.agent.health import Health
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError
from interlock.core.http.outbound import OutboundClient
from interlock.core.identity.entra import is_entra_issuer, list_group_names
from interlock.core.identity.oidc import Issuer
from interlock.core.identity.settings import IdentitySettings
from interlock.core.policy.settings import PolicySettings

if TYPE_CHECKING:
    from interlock.agent.access.source_contract.source import SourceServices

_SUBJECT = "identity provider"


def check_identity_provider(runtime: SourceServices) -> Iterator[Health]:
    identity = runtime.settings.get_section(IdentitySettings)
    oidc = identity.oidc
    if oidc is None:
        return
    yield from _check_entra_groups(identity, runtime.settings.get_section(PolicySettings))
    client = OutboundClient(timeout_seconds=5, max_attempts=1, route=oidc)
    try:
        key_count = Issuer(oidc, client, SystemClock()).fetch_key_count()
    except InterlockError as error:
        message = runtime.redactor.clean_text(f"{oidc.issuer}: {error.message}")
        yield Health(_SUBJECT, "fail", message, "until it answers nobody can sign in; see identity.oidc")
    else:
        yield Health(_SUBJECT, "ok", f"{oidc.issuer} answers, with {key_count} keys")


def _check_entra_groups(identity: IdentitySettings, policy: PolicySettings) -> Iterator[Health]:
    oidc = identity.oidc
    if not oidc or not is_entra_issuer(oidc.issuer) or oidc.groups_claim != "groups" or identity.directory:
        return
    access = policy.access
    entries = [*access.full_readers, *access.connect, *access.operate, *access.namespaces]
    if names := list_group_names(entries):
        yield Health(
            _SUBJECT,
            "warn",
            f"policy.access names {', '.join(names)}, but Entra ID sends a group's object id by default",
            "write the id that `az ad group show --group NAME --query id` prints, or use app roles",
        )
