"""What the executor asks again of a change whose object was edited in a field that it does not write."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from interlock.approvals.gate.execution import preflight
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.core.policy.change_rules import STARTING_SWITCHES
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import build_scale, open_end_gate
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import build_edit

gate = pytest.fixture(open_end_gate)
RESTART = CLUSTER_REQUESTS["rollout-restart"]


def build_quota_edit(count):
    return build_edit("resourcequotas", "web", hard={"requests.nvidia.com/gpu": str(count)})


def validate_request(gate, request, **changes):
    activate_signed_bundle(gate, STARTING_SWITCHES | changes)
    action, args = gate.parse_request(request)
    connection = gate.open_connection("prod").apply_switches(gate.rules().changes)
    proposal = gate.load_proposal(gate.request_action(request))
    validated = SimpleNamespace(
        proposal=proposal, args=args, connection=connection, effective_policy=gate.rules()
    )
    return validated, action.preview_with_dry_run(args, connection.context, connection.previewer)


def test_a_routine_change_is_rated_again_only_after_an_edit(gate):
    validated, preview = validate_request(gate, build_quota_edit(200))
    _, large_preview = validate_request(gate, build_quota_edit(900))
    proposal, edited = validated.proposal, replace(preview.preconditions, generation=9)
    preflight._require_still_routine(validated, replace(preview, preconditions=edited), ())
    preflight._require_still_routine(
        validated, replace(large_preview, preconditions=proposal.preconditions), ()
    )
    with pytest.raises(ProposalInvalid, match="no longer routine"):
        preflight._require_still_routine(validated, replace(large_preview, preconditions=edited), ())
    for fields in ({"routine": False}, {"returns": "chg-0"}):
        validated.proposal = replace(proposal, **fields)
        preflight._require_still_routine(validated, replace(large_preview, preconditions=edited), ())


@pytest.mark.parametrize("is_confined", [False, True])
def test_more_pods_can_outgrow_a_quorum_or_a_place(gate, is_confined):
    changes = {
        "not_production": [{"cluster": "prod", "groups": ["sre"]}],
        "rules": [{"name": "a", "max_age": "9m"}],
    }
    validated, preview = validate_request(gate, RESTART, **(changes if is_confined else {}))
    assert preflight.describe_outgrown_quorum(validated, preview) == ""
    reason = preflight.describe_outgrown_quorum(
        validated, SimpleNamespace(radius=SimpleNamespace(pod_count=55))
    )
    assert reason == "the change would now touch 55 pods, which needs more approvers"
    reason = preflight.describe_other_effect(replace(validated.proposal, diff="0"), preview)
    assert reason == "the same change would change something else now"


def test_more_pods_end_signing_alone_even_if_the_quorum_stays(gate):
    places = [{"cluster": "prod", "groups": ["sre"]}]
    validated, preview = validate_request(
        gate, RESTART, not_production=places, defaults={"medium": {"quorum": 2}}
    )
    assert validated.proposal.confined_to and not preflight.describe_outgrown_quorum(validated, preview)
    assert preflight.describe_outgrown_quorum(
        validated, SimpleNamespace(radius=SimpleNamespace(pod_count=55))
    )


@pytest.mark.parametrize(("minutes", "state"), [(0, "SUCCEEDED"), (20, "STALE")])
def test_taking_back_growth_stays_routine_after_an_edit_only_within_its_day(gate, minutes, state):
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    gate.run_change(gate.request_action(build_quota_edit(400)))
    gate.clock.pass_by(hours=23, minutes=50)
    change = gate.approve_change(gate.request_action(build_quota_edit(120)))
    gate.board.edit("resourcequotas", "shop", "web", {})
    gate.clock.pass_by(minutes=minutes)
    assert gate.executor.execute_change(change.id) == state


def test_a_small_change_since_the_approval_adds_up_with_a_change_and_cancels_a_return(gate):
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    gate.set_replicas_by_hand("web", 7)
    timed_change = gate.make_until(build_scale("web", 16))
    change = gate.approve_change(gate.request_action(build_scale("web", 9)))
    gate.set_replicas_by_hand("web", 24)
    gate.clock.pass_by(seconds=1)
    gate.run_change(gate.request_action(build_scale("web", 16)))
    assert gate.executor.execute_change(change.id) == "STALE"
    attempt = gate.request_other_end("end-change", timed_change)
    assert (attempt.state, gate.count_replicas("web")) == ("DENIED", 16)


def test_steps_that_were_disabled_after_the_approval_do_not_run(gate):
    change = gate.approve_change(gate.request_steps(build_scale("ranker", 3), RESTART))
    gate.settings = gate.settings.model_copy(update={"steps": False})
    assert (gate.executor.execute_change(change.id), gate.board.written) == ("REVOKED", [])
