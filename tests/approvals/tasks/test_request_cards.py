"""The card of a declared request keeps its target to the source's readers, and names open requests for its call."""

from __future__ import annotations

from dataclasses import replace

import pytest
from sqlalchemy import update

from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.review.proposal_builder import ProposalBuilder
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import BadInput
from interlock.core.policy.source_access import SourceAccess
from interlock.core.store import tables
from tests.support.declared_requests import ARGS, IMAGE, PARAMETERS, build_request_task
from tests.support.gate.policy_values import effective_policy

SOURCE = SourceAccess("platform:airflow", readers=("ops",), tool="platform_runs")
IBAN = "DE89370400440532013000"


@pytest.fixture(autouse=True)
def declare_request(gate):
    task = build_request_task("https://airflow.example.com") | {"owner": "data"}
    gate.settings = ApprovalsSettings(task_image=IMAGE, tasks={"retry": task})
    gate.board.put("serviceaccounts", "ops-tasks", "interlock-task-retry")


def build_request(gate, **target_fields):
    digest = gate.settings.task_catalogue.load_task("retry").request.digest
    seen_target = {"declaration": digest, "fields": {"task_state": "failed", **target_fields}}
    args = ARGS | {"cluster": "prod", "seen_target": seen_target}
    return ChangeRequest(
        "run-task",
        args,
        ("ana",),
        "the data is back",
        "web",
        restricted_repositories={SOURCE.label: (SOURCE,)},
    )


def store_request(gate, change_id, request, namespace="ops-tasks"):
    gate.change_store.add_request(
        change_id, request, cluster="prod", namespace=namespace, conversation="", expires_at=gate.clock.now()
    )


def build_draft(gate, request, change_id="chg-new", **changes):
    store_request(gate, change_id, request)
    row, _ = gate.change_store.get(change_id)
    builder = ProposalBuilder(gate.change_store, gate, gate.signer, gate.redactor)
    return builder.build_proposal(row, request, effective_policy(changes=changes))


def test_a_request_names_its_owner_and_can_wait_for_days(gate):
    draft = build_draft(gate, build_request(gate), approval_days=2)
    assert draft.card.owner_groups == ("data",)
    assert (draft.proposal.expires_at - draft.proposal.made_at).days == 2
    assert draft.restriction.differences_with_addresses == ()


def test_a_target_whose_readers_are_not_known_gets_no_card(gate):
    request = replace(build_request(gate), restricted_repositories={})
    with pytest.raises(BadInput, match="both services need the same"):
        build_draft(gate, request)


def test_only_readers_see_an_address_in_the_target_and_nobody_sees_a_bank_account(gate):
    draft = build_draft(gate, build_request(gate, person="fay@example.com", account=IBAN))
    assert "fay@example.com" in repr(draft.restriction.differences_with_addresses)
    assert "fay@example.com" not in repr([draft.card, draft.restriction.public_differences])
    assert IBAN not in repr([draft.card, draft.restriction])


def test_a_card_names_only_unfinished_requests_for_the_same_call(gate):
    request = build_request(gate)
    other_requests = {
        "proposed": {"state": "PROPOSED"},
        "approved": {"state": "APPROVED"},
        "running": {"state": "CLAIMED"},
        "unsettled": {"state": "OUTCOME_UNKNOWN"},
        "finished": {"state": "SUCCEEDED"},
        "other-namespace": {"namespace": "shop"},
        "other-task": {"args": {"task": "cancel"}},
        "other-run": {"args": {"parameters": PARAMETERS | {"run": "other"}}},
        "broken-parameters": {"args": {"parameters": 1}},
        "broken-proposal": {"proposal": b"[]"},
    }
    proposal = build_draft(gate, request, "chg-first").proposal
    for change_id, columns in other_requests.items():
        store_request(gate, change_id, request)
        other_proposal = replace(proposal, id=change_id, args=proposal.args | columns.pop("args", {}))
        columns.setdefault("proposal", other_proposal.to_canonical_json())
        columns["digest"] = other_proposal.digest
        statement = update(tables.change).where(tables.change.c.id == change_id)
        with gate.store.write() as connection:
            connection.execute(statement.values({"state": "PROPOSED", **columns}))
    warnings = build_draft(gate, request).card.warnings
    named_ids = {warning.split()[0] for warning in warnings if "asks for the same call" in warning}
    assert named_ids == {"proposed", "approved", "running"}
    assert (
        "unsettled may already have sent the same call, and was not settled when this was requested"
        in warnings
    )
