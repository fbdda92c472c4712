"""Every event of a change reaches the chat, whatever happens to other posts and to row numbers."""

from dataclasses import dataclass, field

import pytest
from sqlalchemy import delete, insert

from interlock.approvals.client.notify import ChangeNotifications
from interlock.core.errors import ChatAway
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.outbox import Outbox
from interlock.core.store.tables import outbox


@dataclass
class Chat:
    stuck_ids: set = field(default_factory=set)
    events: list = field(default_factory=list)

    def notify(self, _conversation, event):
        if event.change in self.stuck_ids:
            raise ChatAway("the chat does not answer")
        self.events.append(event)


def add_event(store, row_id, change_id):
    event = ProposalEvent(change=change_id, state="PROPOSED", text="").model_dump(mode="json")
    with store.write() as connection:
        connection.execute(insert(outbox).values(id=row_id, conversation="c1", at=change_id, event=event))


def test_a_stuck_change_delays_no_other_and_gets_its_steps_in_order_later(world):
    change = world.scale("ana", conversation="c1")
    world.say("ben", change)
    world.executor.execute_change(change.id)
    add_event(world.store, 1000, "other")
    chat = Chat(stuck_ids={change.id})
    notifications = ChangeNotifications(world.store, world.clock, chat)
    with pytest.raises(ChatAway):
        notifications.deliver_events("c1")
    assert [event.change for event in chat.events] == ["other"]
    chat.stuck_ids.clear()
    for _ in range(2):
        notifications.deliver_events("c1")
    assert [event.state for event in chat.events[1:]] == ["PROPOSED", "APPROVED", "CLAIMED", "SUCCEEDED"]
    assert "spec.replicas: 3 -> 2" in chat.events[1].text


def test_an_event_with_a_lower_or_a_reused_number_is_delivered(world):
    chat = Chat()
    notifications = ChangeNotifications(world.store, world.clock, chat)
    for row_id, change_id in [(7, "first"), (5, "late"), (7, "reused")]:
        with world.store.write() as connection:
            connection.execute(delete(outbox).filter_by(id=row_id))
        add_event(world.store, row_id, change_id)
        notifications.deliver_events()
    assert [event.change for event in chat.events] == ["first", "late", "reused"]


def test_a_reader_who_comes_again_gets_an_event_that_was_committed_late(either_store):
    reader = Outbox(either_store)
    add_event(either_store, 7, "first")
    assert [(position, event.change) for position, event in reader.list_events_after("c1", 0)] == [
        (7, "first")
    ]
    add_event(either_store, 5, "late")
    assert [(position, event.change) for position, event in reader.list_events_after("c1", 7)] == [
        (8, "late")
    ]
    assert reader.list_events_after("c1", 8) == reader.list_events_after("another", 0) == []
