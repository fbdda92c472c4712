"""Collects the facts for the night rule, and asks `decide_night_approval`.

The facts come from the signed proposal, the current policy and the approvals side's own table of uses. Only the
alert comes from the chat side. Alertmanager confirms it, where one is configured for changes.

While a change waits for a freeze, an hourly cap or a halt, its alert is not read.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING

from sqlalchemy import Connection

from interlock.approvals.contract.model import ObjectVersions, Preview
from interlock.approvals.gate.decisions import Approver, Decision
from interlock.approvals.gate.proposal import Proposal, list_lasting_fields
from interlock.approvals.gate.rules.checks import (
    ProposalInvalid,
    can_sign_alone,
    get_proposal_approval_requirements,
)
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, build_action_scope
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import RECORD_PERIOD, list_operations, read_target_record
from interlock.approvals.record.night_approvals import list_alert_deliveries, list_night_approvals
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import PolicyDenied, Unauthenticated
from interlock.core.policy.change_rules import Channel, NightRule
from interlock.core.policy.night_rule import (
    FiringAlert,
    NightCase,
    NightEffect,
    NightPermission,
    NightRefusal,
    NightUse,
    decide_night_approval,
)

if TYPE_CHECKING:  # The chat service loads this module, and must not load the connector.
    from interlock.approvals.gate.connector import ClusterConnector

NIGHT_RULE = "night-rule"
_SERVICE_PREFIX = "svc:"
_RIGHT_GRANTING_RULES = ("new-access", "privileged", "public")


@dataclass(frozen=True)
class NightAttempt:
    """A requester's approval of their own proposal: who gave it, how and when."""

    proposal: Proposal
    person_id: str
    channel: Channel
    login_at: datetime | None
    at: datetime


def judge_night_effect(preview: Preview) -> NightEffect:
    """Say what the assessment of a preview means for the night rule. A note counts as much as a harm."""
    findings = preview.assessment.findings
    # A grown volume cannot shrink again, but it keeps its data.
    is_final = any(finding.is_final and finding.rule != "volume-grown" for finding in findings)
    if is_final or any(finding.rule == "data-lost" for finding in findings):
        return "loses-data"
    if any(finding.rule in _RIGHT_GRANTING_RULES for finding in findings):
        return "grants-right"
    if preview.assessment.has_gaps or not preview.versions or any(map(_relabels_pod, preview.versions)):
        return "has-gaps"
    if preview.assessment.sets_variable:
        return "sets-variable"
    return "harmless"


def _relabels_pod(versions: ObjectVersions) -> bool:
    """Service meshes and network plugins also grant access by a pod's labels, and their rules are not read."""
    before, after = map(KubeObject, versions)
    return after.kind == "Pod" and before.labels != after.labels


def find_night_attempt(
    approver: Approver, proposal: Proposal, effective_policy: EffectivePolicy, now: datetime
) -> NightAttempt | None:
    """Return the attempt if only the night rule could allow this person's approval, or else None."""
    person_id = approver.principal.principal.id
    if effective_policy.changes.night_rule is None or effective_policy.solo:
        return None
    if person_id not in effective_policy.collect_requester_ids(proposal):
        return None
    has_seat = get_proposal_approval_requirements(proposal, effective_policy).requester_seats
    if has_seat or can_sign_alone(approver.principal.principal, proposal, effective_policy):
        return None
    return NightAttempt(proposal, person_id, approver.channel, approver.login_at, now)


def require_night_permission(
    attempt: NightAttempt,
    effective_policy: EffectivePolicy,
    alerts: Sequence[FiringAlert],
    connection: Connection,
    now: datetime,
) -> NightPermission:
    """Require that the night rule allows the attempt now. `connection` reads the earlier uses.

    Raises Unauthenticated if only a fresh sign-in is missing, and PolicyDenied for any other condition. Raises
    Unreachable if the policy or the directory cannot answer.
    """
    rule = effective_policy.changes.night_rule
    if rule is None:
        raise PolicyDenied("the policy has no night rule", rule=NIGHT_RULE)
    proposal, person_id = attempt.proposal, attempt.person_id
    if lasting_fields := list_lasting_fields(proposal.cancels):
        raise PolicyDenied(
            f"the night rule does not apply: the change cancels a return of {lasting_fields[0].change}",
            rule=NIGHT_RULE,
            hint="somebody else decides; or request it with `until`",
        )
    case = NightCase(
        change=effective_policy.build_attributes_from_proposal(proposal),
        effect=proposal.night_effect,
        requirements=get_proposal_approval_requirements(proposal, effective_policy),
        is_only_requester=is_only_requester(person_id, proposal, effective_policy),
        may_decide=effective_policy.is_allowed(person_id, "decide", build_action_scope(proposal)),
        groups=effective_policy.get_groups(person_id),
        channel=attempt.channel,
        login_age=attempt.at - attempt.login_at if attempt.login_at else None,
        alerts=alerts,
        other_uses=_list_other_uses(attempt, effective_policy, rule, connection, now),
        now=now,
        denied_change=_find_denied_change(attempt, effective_policy, connection, now),
    )
    verdict = decide_night_approval(rule, case)
    if not isinstance(verdict, NightRefusal):
        return verdict
    message = f"the night rule does not apply: {verdict.text}"
    if verdict.condition == "login":
        raise Unauthenticated(message, hint="sign in again")
    raise PolicyDenied(message, rule=NIGHT_RULE, hint="somebody else decides; you may cancel it")


@dataclass(frozen=True)
class NightGate:
    """Reads the alerts and the earlier uses that the night rule needs."""

    change_store: ChangeStore
    connector: ClusterConnector

    def list_firing_alerts(self, proposal: Proposal) -> list[FiringAlert]:
        """Return the alerts of the proposal's namespace. Raises Unreachable if Alertmanager does not answer."""
        target = proposal.target
        with self.change_store.store.read() as connection:
            deliveries = list_alert_deliveries(connection, target.cluster, target.namespace)
        if not deliveries:
            return []
        confirmation = self.connector.open_connection(target.cluster).alert_confirmation
        confirmed_names = confirmation.list_alert_names(target.namespace) if confirmation else None
        return [
            FiringAlert(name, received_at, is_confirmed=confirmed_names is None or name in confirmed_names)
            for name, received_at in deliveries
        ]

    def require_permission(
        self, attempt: NightAttempt, effective_policy: EffectivePolicy, alerts: Sequence[FiringAlert]
    ) -> None:
        """Call `require_night_permission` outside a transaction."""
        with self.change_store.store.read() as connection:
            now = self.change_store.clock.now()
            require_night_permission(attempt, effective_policy, alerts, connection, now)

    def require_valid_decision(
        self, proposal: Proposal, decision: Decision, effective_policy: EffectivePolicy, *, reads_alerts: bool
    ) -> None:
        """Require that the rule still allows a signed decision. Raises ProposalInvalid otherwise.

        Without `reads_alerts`, the signed alert counts. That suits a change that still waits, and a run that
        has started, because its own first step may have ended that alert.
        """
        if reads_alerts:
            alerts = self.list_firing_alerts(proposal)
        else:
            alerts = [FiringAlert(decision.night_alert, self.change_store.clock.now(), is_confirmed=True)]
        person_id = effective_policy.resolve_canonical_id(decision.alias or decision.principal)
        attempt = NightAttempt(proposal, person_id, decision.channel, decision.login_at, decision.at)
        try:
            self.require_permission(attempt, effective_policy, alerts)
        except (PolicyDenied, Unauthenticated) as error:
            raise ProposalInvalid(error.message, "revoke") from None


def is_only_requester(person_id: str, proposal: Proposal, effective_policy: EffectivePolicy) -> bool:
    first_id, *other_ids = map(
        effective_policy.resolve_canonical_id, (*proposal.requesters, *proposal.joiners)
    )
    # The service that triages an alert takes part in its thread, but is no person.
    other_person_ids = {other_id for other_id in other_ids if not other_id.startswith(_SERVICE_PREFIX)}
    # The chat side could as well have left an unlisted id out. It cannot pass off a listed person as an alias.
    unlisted_aliases = {
        alias for alias in proposal.own_aliases if not effective_policy.is_known_person(alias)
    }
    return first_id == person_id and other_person_ids <= {person_id, *unlisted_aliases}


def _find_denied_change(
    attempt: NightAttempt, effective_policy: EffectivePolicy, connection: Connection, now: datetime
) -> str:
    operations = list_operations(attempt.proposal)
    for entry in read_target_record(connection, attempt.proposal.id, operations, since=now - RECORD_PERIOD):
        objection = entry.objection
        if objection and attempt.person_id != effective_policy.resolve_canonical_id(objection.person_id):
            return entry.proposal.id
    return ""


def _list_other_uses(
    attempt: NightAttempt,
    effective_policy: EffectivePolicy,
    rule: NightRule,
    connection: Connection,
    now: datetime,
) -> list[NightUse]:
    return [
        NightUse(approval.change, approval.at, None if approval.review else approval.review_due_at)
        for approval in list_night_approvals(connection, since=now - rule.period)
        if approval.change != attempt.proposal.id
        and attempt.person_id in effective_policy.collect_linked_ids(approval.principal, approval.alias)
    ]
