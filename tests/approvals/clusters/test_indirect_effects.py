"""Effects that reach a neighbour, or that hold only between two steps, as the gate shows them."""

from contextlib import closing

import pytest
import yaml

from interlock.surfaces.change_summary import describe_requested_action
from tests.approvals.tasks.gate import build_step
from tests.core.assessment.objects import (
    ALLOW_ALL,
    API,
    NARROW,
    PERSON,
    VOLUME_LOSS,
    build_autoscaler,
    build_binding,
    build_database,
    build_egress,
    build_workload,
    patch_object,
)
from tests.fakes.forges import forge_server
from tests.support.change_routes import (
    Effect,
    build_edit,
    open_gate,
    open_store,
    put_object,
    request_as_draft,
)
from tests.support.gate.git_world import TRACKED, GitWorld


@pytest.mark.system
@pytest.mark.parametrize(
    ("when_scaled", "quorum", "lead"),
    [("Delete", 2, VOLUME_LOSS), ("Retain", 1, "Ends 2 of the 3 pods of the StatefulSet db, and leaves 1.")],
)
def test_an_autoscaler_that_deletes_volumes_says_so_on_every_route(when_scaled, quorum, lead):
    effect = Effect(build_autoscaler(3, 3), build_autoscaler(1, 1), (build_database(when_scaled),))
    action = build_step("hpa-limits", name="db", min_replicas=1, max_replicas=1)
    label = build_step("annotate", kind="Deployment", name="web", annotations={"ticket": "1"})
    with open_gate(effect.before, *effect.neighbours) as gate:
        changes = [
            gate.request_action(action),
            gate.request_action(build_edit(effect.before, effect.after)),
            gate.request_steps(action, label),
        ]
    for change in (*changes, request_as_draft(effect)):
        assert (change.card.need["quorum"], change.card.findings[0].format_sentence()) == (quorum, lead)


@pytest.mark.system
@pytest.mark.parametrize("removed", [ALLOW_ALL, build_binding(PERSON)])
def test_a_draft_that_takes_needless_access_away_needs_one_approver(removed):
    assert request_as_draft(Effect(removed, None, (API, NARROW))).card.need["quorum"] == 1


def test_a_finding_that_a_later_step_undoes_says_when_it_holds():
    policies = [build_egress({"port": 443}, name="one"), build_egress({"port": 5432}, name="two")]
    label = build_step("annotate", kind="Deployment", name="web", annotations={"ticket": "1"})
    deletions = [build_edit(policy, None) for policy in policies]
    with open_gate(build_workload(), *policies) as gate:
        both_deleted = gate.request_steps(*deletions)
        one_deleted = gate.request_steps(deletions[0], label)
    loss = "Stops api from reaching every address on port 443"
    assert f"{loss} (between steps 1 and 2)." in [finding.text for finding in both_deleted.card.findings]
    assert f"{loss}." in [finding.text for finding in one_deleted.card.findings]


def test_two_steps_that_scale_one_workload_name_their_counts():
    steps = [build_step("scale", kind="Deployment", name="api", replicas=count) for count in (2, 1)]
    with open_gate(build_workload()) as gate:
        assert describe_requested_action(gate.request_steps(*steps)) == "scale api to 2, then scale api to 1"


@pytest.mark.system
@pytest.mark.parametrize(("when_scaled", "quorum"), [("Delete", 2), ("Retain", 1)])
def test_an_action_as_a_pull_request_sees_the_volumes_of_the_scaled_workload(when_scaled, quorum):
    autoscaler = build_autoscaler(3, 3)
    args = {"cluster": "prod", "namespace": "shop", "name": "db", "min_replicas": 1, "max_replicas": 1}
    with (
        open_store() as place,
        forge_server("gitea", {"apps/shop/autoscaler.yaml": yaml.safe_dump(autoscaler)}) as forge,
        closing(GitWorld(*place, forge.settings())) as world,
    ):
        put_object(world, patch_object(autoscaler, metadata={"annotations": TRACKED}))
        put_object(world, build_database(when_scaled))
        change = world.ask("hpa-limits", args)
    assert change.state == "PROPOSED", change.note
    assert change.card.need["quorum"] == quorum
    assert (VOLUME_LOSS in change.card.render_text()) == (when_scaled == "Delete")
