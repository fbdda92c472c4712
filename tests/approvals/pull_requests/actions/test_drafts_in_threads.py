"""Two people request and correct drafts of one file, each in a thread of their own."""

from types import SimpleNamespace

import pytest

from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.requests import _submit_request
from interlock.agent.incidents.record import IncidentRecord, list_conversation_changes
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT
from interlock.core.settings import Settings
from tests.support.gate.drafts import EDITABLE, build_draft
from tests.support.gate.git_world import FILE, MANIFEST

pytestmark = pytest.mark.system


def request_replicas(world, forge, name, count):
    people = SimpleNamespace(list_ids_of_person=lambda person_id: {person_id})
    services = SimpleNamespace(
        store=world.store, approvals=world, people=people, sources=(), settings=Settings({})
    )
    reader = world.who(name)
    record = IncidentRecord(services, reader, name, list_conversation_changes(services, reader, name), [])
    draft = build_draft(forge.files(), {FILE: MANIFEST.replace("replicas: 3", f"replicas: {count}")})
    args = {"cluster": "prod", "title": "Tune the shop", "draft": draft.model_dump(mode="json")}
    offer = Offer(label="", action=PULL_REQUEST_DRAFT, args=args, reason="load")
    change, _ = _submit_request(
        services, record, offer, read_calls=(), symptom=None, alias_ids=(), change_id=""
    )
    return change


def test_a_correction_joins_a_colleagues_draft_and_ends_only_own_drafts(world_with, forge):
    world = world_with(editable=EDITABLE)
    colleagues_draft = request_replicas(world, forge, "ana", 8)
    for count in (4, 9):
        own_draft = request_replicas(world, forge, "ben", count)
        assert request_replicas(world, forge, "ben", 8).id == colleagues_draft.id
        assert world.change_client.is_change_withdrawn(own_draft)
        assert world.state(colleagues_draft) == "PROPOSED"
