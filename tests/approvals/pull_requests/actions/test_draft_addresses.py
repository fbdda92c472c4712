"""Approvers see whom a draft adds or removes. Models, channels and the audit log do not."""

from __future__ import annotations

from dataclasses import replace

from interlock.core.messaging.outbox import Outbox
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, request_draft

PATH = "apps/shop/admins.yaml"
ADMINS = (
    CONFIG_MAP % "admins" + "  password: Zk39dhAq81xLmw0P\n  ADMINS: first@acme-pay.com,second@acme-pay.com\n"
)


def test_only_a_person_sees_who_is_replaced_and_exactly_that_is_pushed(world_with, forge):
    world = world_with(editable=EDITABLE)
    forge.push({PATH: ADMINS})
    new_text = ADMINS.replace("second@", "third@")
    change = request_draft(world, forge, {PATH: new_text})
    assert change.state == "PROPOSED", change.note
    card = world.change_client.get(world.who("ben"), change.id).card
    assert card.warnings[0] == f"{PATH} adds third@acme-pay.com; removes second@acme-pay.com"
    assert "+  ADMINS: first@acme-pay.com,third@acme-pay.com" in card.render_text()
    assert "Zk39" not in repr(card)
    assert "<email>" not in card.render_text()
    for view in (
        change,
        world.change_client.get(replace(world.who("ben"), surface="mcp"), change.id),
        world.change_client.list_visible_changes(replace(world.who("ben"), surface="slack")),
        list(Outbox(world.store).list_undelivered_events()),
    ):
        assert "acme-pay" not in repr(view)
    world.say("ben", change)
    world.say("cho", change)
    assert world.carry_out(change).state == "SUCCEEDED"
    assert forge.files(forge.pulls[0].branch)[PATH] == new_text.encode()
    with world.store.read() as connection:
        assert "acme-pay" not in repr(connection.exec_driver_sql("SELECT * FROM audit").all())
