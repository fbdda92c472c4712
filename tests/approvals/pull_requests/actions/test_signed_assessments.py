"""A proposal signs each way in which its preview tightened the rules."""

import yaml

from interlock.approvals.gate.proposal import parse_and_verify_proposal
from tests.approvals.tasks.gate import build_edit_step, build_scale_step
from tests.core.assessment.objects import build_workload
from tests.support.change_routes import PATH, open_gate
from tests.support.gate.drafts import EDITABLE, request_draft


def load_proposal(world, change):
    row, _ = world.change_store.get(change.id)
    return parse_and_verify_proposal(row.proposal, row.digest)


def test_a_sequence_signs_its_actions_and_their_number():
    with open_gate() as gate:
        proposal = load_proposal(gate, gate.request_steps(build_edit_step("new"), build_scale_step(2)))
    assert proposal.step_count == 2
    assert {"patch-object", "scale"} <= {implied.action for implied in proposal.implied_actions}


def test_a_harmful_draft_signs_that_it_needs_two_people(world_with, forge):
    world = world_with(editable=EDITABLE)
    privileged_workload = build_workload(container={"securityContext": {"privileged": True}})
    change = request_draft(world, forge, {PATH: yaml.safe_dump(privileged_workload)})
    assert load_proposal(world, change).min_quorum == 2
