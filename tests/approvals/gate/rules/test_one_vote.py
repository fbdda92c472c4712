"""Under `policy.access`, one person has one vote, however many subjects the identity provider gives them."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace

import pytest

from interlock.approvals.bootstrap import open_approval_services
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.gate.review.workflow import ApprovalWorkflow
from interlock.approvals.gate.rules.effective_policy import PolicyReloader
from interlock.core.errors import PolicyDenied
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import IdentityMap
from interlock.core.settings import Settings
from interlock.core.store import open_default_sqlite_store
from tests.support.database.migrated import migrated
from tests.support.gate.world import World

SETTINGS = {"policy": {"access": {"ask": ["sre"], "approve": ["sre"]}}}


class AccessGate(World):
    def restart(self, people):
        self.people = IdentityMap({})
        self.rules = PolicyReloader(
            Settings(SETTINGS), self.store, self.audit, self.clock, self.people, solo=False
        )
        self.change_client = ChangeClient(
            self.change_store, self.rules, self.redactor, preview=self._proposed
        )
        self.workflow = ApprovalWorkflow(
            self.change_store, self.change_client, self.rules, self, self.signer, self.redactor
        )
        self.executor = self.another()

    def who(self, name, surface="web"):
        return replace(super().who(name, surface), groups=("sre",))

    def decider(self, name):
        return Approver(self.people.resolve_principal(self.who(name)), self.clock.now(), "", "web")

    def sign_in(self, subject, **claims):
        LastSignIns(self.store, self.clock).record_signin(Claims(subject, ("sre",), 0, None, "", claims))


@pytest.fixture
def gate(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        access_gate = AccessGate(store, tmp_path)
        access_gate.board.workload()
        for name in ("ana", "ben", "cho"):
            access_gate.sign_in(name, email=f"{name}@example.com")
        yield access_gate


def test_a_second_id_gets_no_second_vote_but_may_deny(gate):
    gate.sign_in("ben2", email="ben@example.com")
    change = gate.say("ben", gate.scale(replicas=0))
    assert not gate.change_client.is_eligible_approver(gate.who("ben2"), change)
    assert gate.workflow.find_approval_blocker(gate.decider("ben2"), change.id).rule == "one-decision-each"
    with pytest.raises(PolicyDenied, match="decided on this already"):
        gate.say("ben2", change)
    assert gate.say("ben2", change, "deny").state == "DENIED"


@pytest.mark.parametrize(
    ("address", "state"), [("ben@example.com", "REVOKED"), ("c@example.com", "SUCCEEDED")]
)
def test_a_link_that_appears_after_the_votes_stops_the_execution(gate, address, state):
    change = gate.approved("ana", "ben", "cho", replicas=0)
    gate.sign_in("cho", email=address)
    assert gate.executor.execute_change(change.id) == state


def test_a_token_without_an_address_does_not_free_a_requester_to_approve(gate):
    gate.sign_in("ana2", email="ana@example.com")
    change = gate.scale()
    gate.sign_in("ana")
    with pytest.raises(PolicyDenied, match="asked for this"):
        gate.say("ana2", change)


def test_an_id_without_an_address_neither_requests_nor_approves_and_is_told_the_fix(gate):
    gate.sign_in("dan", preferred_username="dan")
    request = gate.scale("dan")
    assert request.state == "DENIED"
    assert "identity.people" in request.note
    with pytest.raises(PolicyDenied, match="oidc:dan has no e-mail address") as refusal:
        gate.say("dan", gate.scale(replicas=4))
    assert "identity.people" in refusal.value.hint


def test_the_start_up_log_names_the_ids_without_an_address(gate, caplog):
    gate.sign_in("dan")
    services = open_approval_services(
        Settings(SETTINGS),
        store=gate.store,
        audit=gate.audit,
        clock=gate.clock,
        redactor=gate.redactor,
        environment={},
        state_dir=gate.folder,
        recordings={},
        relations_factory=lambda *_: gate.around,
        can_decide=True,
    )
    services.close()
    assert "oidc:dan signed in without an e-mail address" in caplog.text
    assert "identity.people" in caplog.text
