"""A claim allows sending only until shortly before its end. `test_sender.py` shows that nothing is sent after it."""

from __future__ import annotations

from interlock.approvals.gate.execution.journal import LEASE_DURATION, LEASE_SAFETY_MARGIN, SqlStepJournal
from tests.support.gate.world import World


def test_a_claim_holds_for_sending_until_shortly_before_its_end(world: World) -> None:
    change = world.approved()
    journal = SqlStepJournal(world.change_store, change.id, "me", world.signer)
    assert not journal.is_claim_valid()
    until = world.clock.now() + LEASE_DURATION
    with world.change_store.open_transaction(change.id) as transaction:
        transaction.claim_execution(owner="me", lease_until=until, audit_fields={})
    journal.renew_lease()
    world.clock.pass_by(seconds=(LEASE_DURATION - LEASE_SAFETY_MARGIN).total_seconds() - 1)
    assert journal.is_claim_valid()
    world.clock.pass_by(seconds=1)
    assert not journal.is_claim_valid()
    journal.renew_lease()
    assert journal.is_claim_valid()
