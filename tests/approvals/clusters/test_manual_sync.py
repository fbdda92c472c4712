"""Under manual sync, a change with an end needs no pause. Interlock's own pause is not manual sync."""

import pytest

from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from tests.support.gate.ends import APPLICATIONS, PAUSE, build_scale, build_steps, open_end_gate

KUSTOMIZATIONS = "kustomizations.kustomize.toolkit.fluxcd.io"
SCALE = build_scale("mail", 5)
gate = pytest.fixture(open_end_gate)


def turn_sync_off(gate, automated=None):
    gate.board.edit(APPLICATIONS, "argocd", "mail", {"spec": {"syncPolicy": {"automated": automated}}})


@pytest.mark.parametrize("automated", [None, {"enabled": False}])
@pytest.mark.parametrize("change_request", [SCALE, build_steps(SCALE, build_scale("ranker", 3))])
def test_a_change_with_an_end_runs_and_goes_back_without_a_pause(gate, automated, change_request):
    replicas = gate.count_replicas("mail")
    turn_sync_off(gate, automated)
    change = gate.make_until(change_request)
    assert "syncs only when asked" in change.card.owner
    assert gate.count_replicas("mail") == 5
    gate.wait(hours=2, minutes=1)
    assert gate.count_replicas("mail") == replicas


def test_a_suspended_kustomization_needs_no_pause_either(gate):
    labels = {"kustomize.toolkit.fluxcd.io/name": "apps", "kustomize.toolkit.fluxcd.io/namespace": "flux"}
    gate.get_workload("ranker")["metadata"]["labels"].update(labels)
    assert gate.request_until(build_scale("ranker", 3)).state == "DENIED"
    gate.board.put(KUSTOMIZATIONS, "flux", "apps", kind="Kustomization", spec={"suspend": True})
    assert gate.request_until(build_scale("ranker", 4)).state == "PROPOSED"


def test_each_refusal_under_manual_sync_names_the_request_that_works(gate):
    turn_sync_off(gate)
    assert "add `until`" in gate.request_action(SCALE).note
    assert "needs no pause" in gate.request_until(build_steps(PAUSE, SCALE)).note


def test_manual_sync_opens_nothing_where_pauses_are_not_enabled(gate):
    turn_sync_off(gate)
    edits = gate.settings.edits.model_copy(update={"gitops_pause": False})
    gate.settings = gate.settings.model_copy(update={"edits": edits})
    assert gate.request_until(SCALE).state == "DENIED"


def test_a_change_during_our_own_pause_still_ends_within_it(gate):
    gate.make_until(PAUSE, "2h")
    assert "no later than the pause" in gate.request_until(SCALE, "3h").note
    assert gate.request_until(SCALE, "1h").state == "PROPOSED"


def test_our_pause_that_did_not_go_back_is_no_manual_sync(gate):
    pause = gate.make_until(PAUSE, "2h")
    gate.wait(hours=4)
    assert gate.reload(pause).ending.is_paused
    assert gate.request_until(SCALE).state == "DENIED"


def test_a_pause_that_the_database_lacks_is_no_manual_sync(gate):
    turn_sync_off(gate)
    gate.board.edit(
        APPLICATIONS, "argocd", "mail", {"metadata": {"annotations": {PROPOSAL_ANNOTATION: "a" * 64}}}
    )
    assert gate.request_until(SCALE).state == "DENIED"


@pytest.mark.parametrize("pause_request", [PAUSE, build_steps(PAUSE, build_scale("mail", 4))])
def test_the_team_may_turn_sync_off_after_our_pause_has_ended(gate, pause_request):
    gate.make_until(pause_request, "2h")
    gate.wait(hours=2, minutes=1)
    turn_sync_off(gate)
    assert gate.request_until(SCALE).state == "PROPOSED"


def test_an_object_of_a_resource_set_is_refused(gate):
    gate.get_workload("ranker")["metadata"]["labels"]["resourceset.fluxcd.controlplane.io/name"] = "apps"
    assert "ResourceSet apps" in gate.request_until(build_scale("ranker", 3)).note
