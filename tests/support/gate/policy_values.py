"""A proposal, the rules in force and people, as plain values: what judges a change is tested without a store."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import Any

from interlock.approvals.contract.model import Preconditions, Target
from interlock.approvals.gate.decisions import Approver, Decision
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.core.authorization import POLICY_ERROR_RULE, AuthzDecision, AuthzRequest
from interlock.core.formats.canonical_json import Digest
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.policy.change_rules import ChangePolicy

NOW = datetime(2026, 11, 23, 12, 0, tzinfo=UTC)
FOUR = ("ana", "ben", "cho", "dan")
ALIASES = {"slack:ana": "ana", "slack:ben": "ben"}


@dataclass
class FakePolicy:
    """A policy that allows these people these acts, fails for those, and keeps what it was asked."""

    may: dict[str, set[str]] = field(default_factory=lambda: {who: {"request", "decide"} for who in FOUR})
    fails: set[str] = field(default_factory=set)
    asked: list[tuple[Principal, AuthzRequest]] = field(default_factory=list)
    by_namespace: bool = False

    def rule(self, principal: Principal, ask: AuthzRequest) -> AuthzDecision:
        self.asked.append((principal, ask))
        if principal.id in self.fails:
            return AuthzDecision(allowed=False, rule=POLICY_ERROR_RULE)
        allowed = ask.act in self.may.get(principal.id, ())
        return AuthzDecision(allowed, "permit" if allowed else "no-permit")


def effective_policy(
    policy: FakePolicy | None = None,
    changes: Mapping[str, Any] | None = None,
    groups: Mapping[str, set[str]] | None = None,
    **values: Any,
) -> EffectivePolicy:
    """The rules in force: the four may request and decide, `prod` is in `live`."""
    held = groups or {}
    known: Callable[[str], bool] = lambda who: who in {*FOUR, *ALIASES}  # noqa: E731
    made = EffectivePolicy(
        policy=policy or FakePolicy(),
        changes=ChangePolicy.model_validate(changes or {}),
        version="v1",
        get_groups=lambda who: frozenset(held.get(who, ())),
        get_environments=lambda cluster: frozenset({"live"} if cluster == "prod" else ()),
        resolve_canonical_id=lambda who: ALIASES.get(who, who),
        is_known_person=known,
    )
    return replace(made, **values)


PROPOSAL = Proposal(
    id="chg-1",
    action="scale",
    args={"replicas": 2},
    target=Target("prod", "deployments.apps", "shop", "web"),
    risk="medium",
    source="dry run",
    preconditions=Preconditions("uid-1", 3, Digest("f" * 64)),
    diff=Digest("d" * 64),
    pods=3,
    requesters=("ana",),
    automated=False,
    break_glass=False,
    owned=False,
    solo=False,
    policy="v1",
    record=7,
    made_at=NOW,
    expires_at=NOW + timedelta(hours=1),
    nonce="n" * 32,
)


def proposal(**values: Any) -> Proposal:
    """A proposal of Ana's, with other values."""
    return replace(PROPOSAL, **values)


def decision(who: str, verdict: Any = "approve", **values: Any) -> Decision:
    """What one person decided of it."""
    made = Decision("chg-1", PROPOSAL.digest, who, verdict, "looks right", NOW, "web", NOW, "mfa")
    return replace(made, **values)


def decider(who: str = "ben", **values: Any) -> Approver:
    """Somebody who just signed in on the page."""
    known = values.pop("known", True)
    kind = values.pop("kind", "person")
    given = ResolvedPrincipal(Principal(who, kind, surface="web"), known=known, alias=f"oidc:{who}")
    return replace(Approver(given, NOW, "mfa", "web"), **values)
