"""Provides the policy that is in force now, with the change rules, group memberships and identities.

Each step of a change asks for the policy again. The bundle (the folder of policy files) is reloaded when its
files change. A policy change therefore applies to the waiting proposals at once, in every process.

Loading fails closed: a bundle that cannot be read, or was not signed off, provides no rules at all.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.approvals.contract.model import Assessment
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.source_readers import RuleFinder, require_source_reader
from interlock.approvals.registry import load_all_actions
from interlock.core.assessment.routine import has_excluding_finding
from interlock.core.audit import AuditLog
from interlock.core.authorization import (
    NO_PERMIT_RULE,
    POLICY_ERROR_RULE,
    Act,
    AuthzDecision,
    AuthzRequest,
    LocalReadPolicy,
    authorize,
    check,
)
from interlock.core.clock import Clock
from interlock.core.errors import PolicyDenied, Unreachable
from interlock.core.identity import Principal, PrincipalKind
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.links import MISSING_ADDRESS_HINT, IdentityLinks
from interlock.core.identity.people import IdentityMap
from interlock.core.policy import Policy
from interlock.core.policy.access import USER_PREFIX, AccessPolicy, is_in_access_list
from interlock.core.policy.active_policy import load_active_policy
from interlock.core.policy.change_rules import (
    REQUESTER_SWITCHES,
    ChangeAttributes,
    ChangePolicy,
    ImpliedAction,
    Risk,
)
from interlock.core.policy.changes import environments_of
from interlock.core.policy.settings import PolicySettings
from interlock.core.policy.source_access import SourceAccess
from interlock.core.settings import Settings
from interlock.core.store import Store

if TYPE_CHECKING:
    from interlock.core.policy.bundle import PolicyManifest


_RULES_OF_NO_PERMIT = (NO_PERMIT_RULE, "access.approve")
"""These refuse somebody whom nothing permits. Any other refusal is a forbid."""


@dataclass(frozen=True)
class EffectivePolicy:
    """The policy that is in force now.

    `resolve_canonical_id` maps any id of a known person to that person's canonical id.

    Four fields apply under `policy.access`. `is_confirmed_by_provider` says whether the identity provider
    confirms a person. `login_groups` are the groups of a login that allow a person to decide.
    `find_linked_ids` returns the ids that may belong to the same person. `lacks_address` says whether an id
    cannot be linked at all.

    `list_known_people` returns the people who might decide, with the groups of their last sign-in. It never
    grants anything.

    `find_current_rule` gives the rule that a stored source has now. `update_login_groups` takes a person's id,
    the groups of an earlier login and its time, and returns the groups of the newest known login.

    `decider_rules` are the rules that say which groups and people may decide, without the members of the groups.
    """

    policy: Policy
    changes: ChangePolicy
    version: str
    get_groups: Callable[[str], frozenset[str]]
    get_environments: Callable[[str], frozenset[str]]
    resolve_canonical_id: Callable[[str], str]
    is_known_person: Callable[[str], bool]
    solo: bool = False
    is_confirmed_by_provider: Callable[[str], bool] = lambda _: False
    login_groups: frozenset[str] = frozenset()
    find_linked_ids: Callable[[str], frozenset[str]] = lambda _: frozenset()
    lacks_address: Callable[[str], bool] = lambda _: False
    list_known_people: Callable[[], Sequence[Principal]] = tuple
    find_current_rule: RuleFinder = lambda rule: rule
    update_login_groups: Callable[[str, tuple[str, ...], datetime], tuple[str, ...]] = (
        lambda _id, groups, _at: groups
    )
    decider_rules: tuple[str, ...] = ()
    trusts_login_groups: bool = False
    """Whether a verified login says which groups a signer is in. Otherwise only `get_groups` does."""
    find_last_groups: Callable[[str], tuple[str, ...]] = lambda _: ()
    """Gives the groups of a person's last sign-in, however old it is."""
    accepts_old_signins: bool = False

    def adapt_to_return(self) -> EffectivePolicy:
        """Return the policy for a return. Its people had their rights when they signed, and age withdraws none."""
        return replace(self, accepts_old_signins=True)

    def require_readable_sources(self, principal: Principal, stored_rules: Sequence[SourceAccess]) -> None:
        """Raise PolicyDenied unless the principal meets the current rules of these sources and the stored ones.

        The groups of a newer sign-in must meet them too. They can only take the right away, because the chat
        service writes them.
        """
        if not stored_rules:
            return
        readers = [principal]
        if principal.groups_issued_at:
            newest_groups = self.update_login_groups(
                principal.id, principal.groups, principal.groups_issued_at
            )
            readers.append(replace(principal, groups=newest_groups))
        current_rules = [self.find_current_rule(rule) for rule in stored_rules]
        for reader in readers:
            require_source_reader(self.policy, reader, current_rules)
        try:
            for reader in readers:
                require_source_reader(self.policy, reader, stored_rules)
        except PolicyDenied as error:
            error.hint = "the request predates the source's current `readers`; request the change again"
            raise

    def can_read_sources(self, principal: Principal, stored_rules: Sequence[SourceAccess]) -> bool:
        try:
            self.require_readable_sources(principal, stored_rules)
        except PolicyDenied:
            return False
        return True

    def collect_linked_ids(self, *ids: str) -> frozenset[str]:
        """Return every canonical id that counts as the same person as one of these ids."""
        linked_ids = {*ids}.union(*map(self.find_linked_ids, ids))
        return frozenset(map(self.resolve_canonical_id, linked_ids))

    def collect_requester_ids(self, proposal: Proposal) -> frozenset[str]:
        """Return every canonical id that counts as a requester of the proposal."""
        return self.collect_linked_ids(*proposal.requesters, *proposal.joiners)

    def require_linkable_ids(self, ids: Iterable[str]) -> None:
        """Raise PolicyDenied if one of these people could act under a second id unnoticed."""
        for principal_id in ids:
            if not self.solo and self.lacks_address(principal_id):
                raise PolicyDenied(
                    f"{principal_id} has no e-mail address by which to recognise that person's other ids",
                    rule="no-address",
                    hint=MISSING_ADDRESS_HINT,
                )

    def is_allowed(
        self,
        principal: str,
        act: Act,
        scope: ActionScope,
        *,
        kind: PrincipalKind = "person",
        groups: tuple[str, ...] = (),
    ) -> bool:
        """Return whether the policy allows the principal to perform `act` in this scope.

        `groups` come from a signed decision.

        Raises Unreachable if the policy could not decide. That means neither allowed nor denied.
        """
        if self.accepts_old_signins and act == "request":
            groups = self.find_last_groups(principal)
        for authz_request in scope.list_authz_requests(act):
            decision = authorize(self.policy, Principal(principal, kind, groups), authz_request)
            if decision.rule == POLICY_ERROR_RULE:
                raise Unreachable(f"the policy could not decide whether {principal} may {act} {scope.action}")
            if not decision.allowed:
                return False
        return True

    def can_sign_alone(self, person: Principal, scope: ActionScope, alone_groups: Sequence[str]) -> bool:
        """Return whether the person is in one of a place's groups and may request the change, and no rule forbids
        them to decide. Raises Unreachable if the policy could not decide.
        """
        if not alone_groups:
            return False
        groups = person.groups if self.trusts_login_groups else self.get_groups(person.id)
        if not is_in_access_list(alone_groups, person.id, groups):
            return False
        for authz_request in scope.list_authz_requests("decide"):
            decision = authorize(self.policy, Principal(person.id, groups=person.groups), authz_request)
            if decision.rule == POLICY_ERROR_RULE:
                raise Unreachable(f"the policy could not decide whether {person.id} may sign {scope.action}")
            if not decision.allowed and decision.rule not in _RULES_OF_NO_PERMIT:
                return False
        # Whoever signs alone needs every right that a request to keep the cancelled changes needs.
        return self.is_allowed(person.id, "request", replace(scope, inherited_actions=()))

    def require_allowed(self, principal: Principal, act: Act, scope: ActionScope) -> None:
        """Raise PolicyDenied, naming the rule, unless the policy allows the principal to perform `act` in
        this scope.
        """
        for authz_request in scope.list_authz_requests(act):
            check(authorize(self.policy, principal, authz_request), principal, authz_request)

    def build_change_attributes(
        self, scope: ActionScope, *, automated: bool, break_glass: bool, pods: int = 0
    ) -> ChangeAttributes:
        """Build the attributes of a change that the change rules evaluate."""
        return ChangeAttributes(
            action=scope.action,
            risk=scope.risk,
            cluster=scope.cluster,
            environments=self.get_environments(scope.cluster),
            namespace=scope.namespace,
            pods=pods,
            automated=automated,
            break_glass=break_glass,
            solo=self.solo,
            implied_actions=scope.implied_actions,
            min_quorum=scope.min_quorum,
            step_count=scope.step_count,
            is_routine=scope.is_routine,
        )

    def build_attributes_from_proposal(self, proposal: Proposal) -> ChangeAttributes:
        """Build the attributes of a proposal that the change rules evaluate."""
        attributes = self.build_change_attributes(
            build_action_scope(proposal),
            automated=proposal.automated,
            break_glass=proposal.break_glass,
            pods=proposal.pods,
        )
        return replace(
            attributes,
            undo_quorum=proposal.undo_quorum,
            confined_to=proposal.confined_to,
            is_open_and_harmless=proposal.is_open_and_harmless,
        )


@dataclass(frozen=True)
class ActionScope:
    """The subject of a policy check: an action, its risk level, and the cluster and namespace."""

    action: str
    risk: Risk
    cluster: str
    namespace: str
    implied_actions: tuple[ImpliedAction, ...] = ()
    min_quorum: int = 1
    step_count: int = 1
    is_routine: bool = False
    inherited_actions: tuple[ImpliedAction, ...] = ()
    """As in `Proposal`: the implied actions that the requester need not be allowed to request."""

    def list_authz_requests(self, act: Act) -> list[AuthzRequest]:
        """Build the requests for the action and for each implied action. The policy must allow them all."""
        implied_scopes = [
            ActionScope(implied.action, implied.risk, self.cluster, implied.namespace)
            for implied in self.implied_actions
            if act != "request" or implied not in self.inherited_actions
        ]
        return [scope.build_authz_request(act) for scope in (self, *implied_scopes)]

    def apply_assessment(self, assessment: Assessment) -> ActionScope:
        """Return the scope with what a preview found."""
        implied_actions = tuple(sorted({*self.implied_actions, *assessment.implied_actions}))
        own_actions = set(assessment.implied_actions).difference(assessment.inherited_actions)
        inherited_actions = {*self.inherited_actions, *assessment.inherited_actions} - own_actions
        excludes_routine = assessment.exceeds_routine_growth or has_excluding_finding(assessment.findings)
        return replace(
            self,
            risk=assessment.raise_risk(self.risk),
            implied_actions=implied_actions,
            inherited_actions=tuple(sorted(inherited_actions)),
            min_quorum=max(self.min_quorum, assessment.min_quorum),
            step_count=max(self.step_count, assessment.step_count),
            is_routine=self.is_routine and not excludes_routine,
        )

    def build_authz_request(self, act: Act) -> AuthzRequest:
        """Build the authorization request for `act` in this scope."""
        return AuthzRequest(self.action, self.cluster, act=act, namespace=self.namespace, risk=self.risk)


PolicyLoader = Callable[[], EffectivePolicy]


def build_action_scope(proposal: Proposal) -> ActionScope:
    """Return the scope in which the policy is checked for a proposal."""
    target = proposal.target
    return ActionScope(
        action=proposal.action,
        risk=proposal.risk,
        cluster=target.cluster,
        namespace=target.namespace,
        implied_actions=proposal.implied_actions,
        inherited_actions=proposal.inherited_actions,
        min_quorum=proposal.min_quorum,
        step_count=proposal.step_count,
        is_routine=proposal.routine,
    )


def authorize_change_request(
    effective_policy: EffectivePolicy, principal: Principal, scope: ActionScope, *, break_glass: bool
) -> None:
    """Require that the policy allows the principal to request this change.

    Raises PolicyDenied, naming the rule that refuses.
    """
    if not principal.id:
        raise PolicyDenied("nobody asks for this", rule="no-identity")
    # This applies whatever the policy says. Otherwise someone could request under an unknown name and approve
    # under their own.
    is_known = effective_policy.is_known_person(principal.id) or effective_policy.is_confirmed_by_provider(
        principal.id
    )
    if principal.kind == "person" and not is_known and not effective_policy.solo:
        raise PolicyDenied(
            f"nobody vouches for {principal.id}",
            rule="unmapped",
            hint="add the person to identity.people, or sign in: interlock request --token-file FILE",
        )
    effective_policy.require_allowed(principal, "request", scope)
    if break_glass:
        effective_policy.require_allowed(principal, "breakGlass", scope)


BundleFingerprint = tuple[tuple[str, int, int, int, int], ...]


class SoloPolicy:
    """The policy for one person on a test cluster without a bundle. It allows people to do everything."""

    by_namespace = False

    def rule(self, principal: Principal, ask: AuthzRequest) -> AuthzDecision:
        """Allow the request if the principal is a person with an id."""
        allowed = principal.kind == "person" and bool(principal.id)
        return AuthzDecision(allowed, "solo", version="solo")


class PolicyReloader:
    """Provides the effective policy, and reloads it when the bundle's files change."""

    def __init__(
        self,
        settings: Settings,
        store: Store,
        audit: AuditLog,
        clock: Clock,
        people: IdentityMap,
        *,
        solo: bool,
        find_current_rule: RuleFinder = lambda rule: rule,
    ) -> None:
        self._find_current_rule = find_current_rule
        self._settings = settings
        self._store = store
        self._audit = audit
        self._clock = clock
        self._people = people
        self._solo = solo
        self._lock = threading.Lock()
        self._cached: tuple[BundleFingerprint, EffectivePolicy] | None = None

    def __call__(self) -> EffectivePolicy:
        """Return the current effective policy.

        Raises BadInput, PolicyDenied or StoreFailed if no policy can be loaded.
        """
        with self._lock:
            fingerprint = _fingerprint_folder_files(self._settings.get_section(PolicySettings).bundle)
            if self._cached is None or self._cached[0] != fingerprint:
                self._cached = None
                self._cached = fingerprint, self._load_effective_policy()
            return self._cached[1]

    def _load_effective_policy(self) -> EffectivePolicy:
        policy = load_active_policy(
            self._settings, self._store, self._audit, self._clock, load_all_actions
        ).policy
        if self._settings.get_section(
            PolicySettings
        ).bundle:  # Every question comes here, and Cedar loads slowly.
            from interlock.core.policy.cedar import CedarPolicy

            if isinstance(policy, CedarPolicy):
                bundle_policy = self._build_effective_policy(
                    policy, policy.bundle.header, policy.bundle.digest, policy.get_groups_for_deciding
                )
                return replace(bundle_policy, decider_rules=policy.list_rule_digests("decide"))
        if isinstance(policy, AccessPolicy):
            links = IdentityLinks(self._store, self._clock, self._people)
            place_groups = [group for place in policy.switches.not_production for group in place.groups]
            return replace(
                self._build_effective_policy(policy, None, policy.version, policy.get_directory_groups),
                changes=ChangePolicy.model_validate(dict(policy.switches)),
                is_confirmed_by_provider=lambda id: id.startswith("oidc:"),
                login_groups=frozenset((*policy.access.approve, *place_groups)),
                trusts_login_groups=not policy.has_directory,
                decider_rules=tuple(policy.access.approve),
                find_linked_ids=links.find_linked_ids,
                lacks_address=links.lacks_address,
                find_last_groups=self._find_last_groups,
            )
        if not self._solo:
            return self._build_effective_policy(LocalReadPolicy(), None, "default", lambda _: frozenset())
        switches = self._settings.get_section(PolicySettings).changes
        approval_days = switches.approval_days
        version = f"solo-{approval_days}d" if approval_days else "solo"
        solo_policy = self._build_effective_policy(SoloPolicy(), None, version, lambda _: frozenset())
        requester_switches = {name: getattr(switches, name) for name in REQUESTER_SWITCHES}
        changes = ChangePolicy(approval_days=approval_days, **requester_switches)
        return replace(solo_policy, changes=changes)

    def _build_effective_policy(
        self,
        policy: Policy,
        manifest: PolicyManifest | None,
        version: str,
        get_groups: Callable[[str], frozenset[str]],
    ) -> EffectivePolicy:
        return EffectivePolicy(
            policy=policy,
            changes=manifest.changes if manifest else ChangePolicy(),
            version=version,
            get_groups=get_groups,
            get_environments=lambda cluster: environments_of(manifest, cluster) if manifest else frozenset(),
            resolve_canonical_id=self._people.get_canonical_id,
            is_known_person=self._people.is_known_id,
            solo=self._solo,
            list_known_people=lambda: self._list_known_people(policy),
            find_current_rule=self._find_current_rule,
            update_login_groups=self._update_login_groups,
        )

    def _update_login_groups(self, person_id: str, groups: tuple[str, ...], at: datetime) -> tuple[str, ...]:
        signins = LastSignIns(self._store, self._clock)
        ids = self._people.list_ids_of_person(person_id)
        if not groups:  # Earlier releases stored none.
            return tuple(signins.get_last_known_groups(ids))
        newer_groups = signins.find_groups_since(ids, at)
        return groups if newer_groups is None else newer_groups

    def _find_last_groups(self, person_id: str) -> tuple[str, ...]:
        signins = LastSignIns(self._store, self._clock)
        return signins.find_groups_of_any_age(self._people.list_ids_of_person(person_id))

    def _list_known_people(self, policy: Policy) -> list[Principal]:
        groups_by_id: dict[str, tuple[str, ...]] = {}
        if isinstance(policy, AccessPolicy):  # A bundle admits only the people whom the settings list.
            for signin in LastSignIns(self._store, self._clock).list_recent_signins():
                groups_by_id.setdefault(self._people.get_canonical_id(signin.principal), signin.groups)
            for entry in policy.access.approve:
                if entry.startswith(f"{USER_PREFIX}oidc:"):
                    groups_by_id.setdefault(
                        self._people.get_canonical_id(entry.removeprefix(USER_PREFIX)), ()
                    )
        for person_id in self._people.list_canonical_ids():
            groups_by_id.setdefault(person_id, ())
        return [Principal(person_id, groups=groups) for person_id, groups in groups_by_id.items()]


def _fingerprint_folder_files(folder: Path | None) -> BundleFingerprint:
    if folder is None or not folder.is_dir():
        return ()
    files = sorted(path for path in folder.iterdir() if path.is_file())
    stats = [(path.name, path.stat()) for path in files]
    # A copy may keep the old modification time and size, but the inode's change time cannot be set back.
    return tuple(
        (name, stat.st_ino, stat.st_ctime_ns, stat.st_mtime_ns, stat.st_size) for name, stat in stats
    )
