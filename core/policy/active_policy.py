"""Selects the active policy and its budgets: `policy.access`, else the configured policy bundle once it is
activated, else the default.

Fail closed: a bundle grants nothing if it cannot be read, lacks signatures, or cannot be compared with the
last active bundle. The error says where the problem is and how to fix it. Groups come from the SCIM directory
if one is configured, and otherwise from the bundle's own group file.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import TYPE_CHECKING

from interlock.core.audit import AuditLog
from interlock.core.clock import Clock
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.identity.entra import is_entra_issuer
from interlock.core.identity.settings import IdentitySettings
from interlock.core.policy import LocalReadPolicy, Policy
from interlock.core.policy.budgets import Budgets, DailyBudgets, NoBudgets
from interlock.core.policy.egress import Origins, can_send_to_provider
from interlock.core.policy.settings import PolicySettings
from interlock.core.settings import Settings
from interlock.core.store import Store

if TYPE_CHECKING:
    from interlock.core.identity.directory import ScimDirectory


@dataclass(frozen=True)
class ActivePolicy:
    """The active policy and its budgets."""

    policy: Policy
    budgets: Budgets

    def build_embedding_permission_check(self, principal: Principal) -> Callable[[str, str], bool]:
        """Return a function that checks whether a source's text may be sent to an embedding provider when
        `principal` indexes it.
        """

        def can_embed_source(provider: str, source: str) -> bool:
            origins = Origins(sources=frozenset({source}))
            return can_send_to_provider(self.policy, principal, provider, "embedding", origins)

        return can_embed_source


def load_active_policy(
    settings: Settings,
    store: Store,
    audit_log: AuditLog,
    clock: Clock,
    list_action_names: Callable[[], Collection[str]] = frozenset,
) -> ActivePolicy:
    """Return the policy that the settings select: `policy.access`, a policy bundle, or the default.

    A new bundle is activated first, which stores it and writes to the audit log. `list_action_names` is
    called only if the bundle's change rules name an action.

    Raises BadInput if the bundle is invalid (with file and line) or names an action that does not exist, or
    if `policy.access` names approvers and Entra ID users are identified by `sub`. Raises PolicyDenied if the
    bundle widens permissions without a second signature. Raises StoreFailed if the active bundle cannot be
    looked up.
    """
    # The default policy allows more reads than the one that an untrusted file names.
    settings.withheld.refuse_keys(settings.withheld.list_keys("policy"))
    policy_settings = settings.get_section(PolicySettings)
    if policy_settings.access.replaces_default_policy:
        return ActivePolicy(_build_access_policy(settings, store, clock), NoBudgets())
    if policy_settings.bundle is None:
        return ActivePolicy(LocalReadPolicy(), NoBudgets())
    from interlock.core.policy.activation import activate_policy_bundle
    from interlock.core.policy.cedar import CedarPolicy

    bundle = activate_policy_bundle(
        policy_settings.bundle,
        policy_settings.signers,
        store=store,
        audit_log=audit_log,
        clock=clock,
        list_action_names=list_action_names,
    )
    policy = CedarPolicy(bundle, build_scim_directory(settings, clock))
    return ActivePolicy(
        policy, DailyBudgets(bundle.header.budgets, policy.get_groups_for_reading, store, clock)
    )


def _build_access_policy(settings: Settings, store: Store, clock: Clock) -> Policy:
    from interlock.core.identity.last_signins import LastSignIns
    from interlock.core.identity.people import IdentityMap
    from interlock.core.policy.access import AccessPolicy

    access, identity = settings.get_section(PolicySettings).access, settings.get_section(IdentitySettings)
    oidc = identity.oidc
    if access.approve and oidc and oidc.subject_claim == "sub" and is_entra_issuer(oidc.issuer):
        raise BadInput(
            "Entra ID gives a person another sub in each application: they could approve their own request",
            hint="set identity.oidc.subject_claim: oid",
        )
    identity_map, signins = IdentityMap(identity.people), LastSignIns(store, clock)
    return AccessPolicy(
        access,
        build_scim_directory(settings, clock),
        lambda id: signins.get_last_known_groups(identity_map.list_ids_of_person(id)),
        switches=settings.get_section(PolicySettings).changes,
    )


def build_scim_directory(settings: Settings, clock: Clock) -> ScimDirectory | None:
    """Build the client of the configured SCIM group directory, or return None if there is none.

    No request is sent yet.
    """
    directory_settings = settings.get_section(IdentitySettings).directory
    if directory_settings is None:
        return None
    from interlock.core.http.outbound import OutboundClient
    from interlock.core.identity.directory import ScimDirectory

    auth_headers = {"authorization": f"Bearer {directory_settings.token.get_secret_value()}"}
    return ScimDirectory(
        directory_settings, OutboundClient(headers=auth_headers, route=directory_settings), clock
    )
