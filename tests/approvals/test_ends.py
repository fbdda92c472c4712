"""A change with an end goes back once, exactly, and on its own signatures. Otherwise people are told."""

from __future__ import annotations

import json
from contextlib import closing
from dataclasses import replace
from random import Random

import pytest

from interlock.agent.setup.doctor.endings import check_ends
from interlock.approvals.clusters.actions.restore_fields import build_return_args
from interlock.approvals.clusters.ownership import find_managing_system
from interlock.approvals.registry import load_all_actions
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.forms import ChangePageView
from interlock.surfaces.http.pages.navigation import CHAT_NAV, Site
from tests.approvals.tasks.gate import build_edit_step, build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.board import Board
from tests.support.gate.ends import APPLICATIONS, PAUSE, SYNC_POLICY, EndGate, build_scale, build_steps
from tests.support.gate.machine_stores import on_sqlite
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import DEPLOYMENTS, build_edit
from tests.support.gate.world import HEADER, RULES

SCALE_UP = build_scale("ranker", 3)
PAUSED_SCALE_UP = build_steps(PAUSE, build_scale("mail", 5))
RESTART = build_step("rollout-restart", kind="Deployment", name="web")
ROLLBACKS = ("set-image", "rollout-undo", "restore-version")
ENDING_ACTIONS = [
    name
    for name, action in load_all_actions().items()
    if action.can_end and action.has_writes and name not in (*ROLLBACKS, "rollout-restart", "gitops-pause")
]


@pytest.fixture(scope="module")
def open_store(tmp_path_factory):
    return on_sqlite(tmp_path_factory.mktemp("ends"))


@pytest.fixture
def gate(open_store):
    store, folder, _ = open_store()
    with closing(store):
        yield EndGate(store, folder)


def build_container_edit(**fields):
    return build_edit(DEPLOYMENTS, "web", template={"spec": {"containers": [{"name": "app", **fields}]}})


def deploy_image(gate, name):
    gate.get_workload(name)["spec"]["template"]["spec"]["containers"][0]["image"] = "new:2"
    gate.board.edit(DEPLOYMENTS, "shop", name, {})


def read_contents(gate):
    """A real server drops the mappings that become empty."""
    return json.dumps(list(gate.read_contents().values()), sort_keys=True).replace('"annotations": {}, ', "")


@pytest.mark.parametrize("name", ENDING_ACTIONS)
def test_the_cluster_after_an_end_is_the_cluster_without_the_change(gate, name):
    untouched_contents = read_contents(gate)
    change = gate.make_until(CLUSTER_REQUESTS[name])
    assert change.state == "SUCCEEDED" and read_contents(gate) != untouched_contents
    gate.wait(hours=2)
    assert gate.reload(change).ending.state == "returned", gate.reload(change).ending
    assert read_contents(gate) == untouched_contents


def test_a_rollback_and_what_is_no_change_of_fields_cannot_end(gate):
    for name in sorted(set(CLUSTER_REQUESTS) - {*ENDING_ACTIONS, "steps"}):
        with pytest.raises(BadInput, match="cannot have an end"):
            gate.request_until(CLUSTER_REQUESTS[name])


def test_one_approval_covers_a_scale_up_and_its_return_past_a_new_image(gate):
    change = gate.make_until(SCALE_UP)
    assert (change.card.diff, change.card.return_diff) == (
        ("spec.replicas: 2 -> 3",),
        ("spec.replicas: 3 -> 2",),
    )
    assert "Goes back by itself 2 hours after it is made." in change.card.render_text()
    deploy_image(gate, "ranker")
    gate.wait(minutes=99)
    assert (gate.count_replicas(), gate.list_notices(change)) == (3, [])
    gate.wait(minutes=2)
    assert gate.list_notices(change) == ["It goes back by itself at 2026-11-23 14:00 UTC."]
    gate.executor = gate.another()
    gate.wait(minutes=19)
    gate.wait(minutes=10)
    assert gate.count_replicas() == 2 and len(gate.board.written) == 2
    assert gate.get_workload("ranker")["spec"]["template"]["spec"]["containers"][0]["image"] == "new:2"
    assert gate.list_notices(change)[1:] == ["It has ended, and its fields are back."]


@pytest.mark.parametrize(
    "fields", [{"env": [{"name": "DEBUG", "value": "1"}]}, {"resources": {"limits": {"memory": "9Gi"}}}]
)
def test_a_field_of_a_container_goes_back_and_the_new_image_stays(gate, fields):
    container = gate.get_workload("web")["spec"]["template"]["spec"]["containers"][0]
    container["env"] = [{"name": "DB_PASSWORD", "value": "hunter2-hunter2"}]
    expected_container = {**json.loads(json.dumps(container)), "image": "new:2"}
    change = gate.make_until(build_container_edit(**fields))
    deploy_image(gate, "web")
    gate.wait(hours=2)
    assert gate.get_workload("web")["spec"]["template"]["spec"]["containers"] == [expected_container]
    assert b"hunter2" not in gate.change_store.get(change.id)[0].proposal


def test_a_proposal_without_an_end_has_no_new_field(gate):
    change = gate.request_action(SCALE_UP)
    document = json.loads(gate.change_store.get(change.id)[0].proposal)
    assert not {"end", "returns", "keeps"} & set(document) and "until" not in document["args"]


def test_an_end_lies_within_seven_days(gate):
    for until in ("8d", "2020-01-01T00:00:00Z", "soon", "0h", "T"):
        change = gate.request_until(SCALE_UP, until)
        assert change.state == "DENIED" and "`until`" in change.note, until


def test_going_back_to_the_earlier_count_is_no_harm_unless_it_is_zero(gate):
    change = gate.make_until(build_scale("ranker", 15))
    assert change.card.need["quorum"] == 1
    gate.wait(hours=2)
    assert gate.count_replicas() == 2
    gate.set_replicas_by_hand("ranker", 0)
    activate_signed_bundle(gate, dict(STARTING_SWITCHES))
    assert gate.request_action(build_scale("ranker", 4)).card.need["quorum"] == 1
    card = gate.request_until(SCALE_UP).card
    assert card.need["quorum"] == 2 and card.warnings[0].startswith("At its end: Stops every pod")


def test_a_return_that_could_lose_data_is_refused_beforehand(gate):
    spec = gate.board.objects["statefulsets.apps", "shop", "db"]["spec"]
    spec["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
    spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}}]
    scale_up = build_step("scale", kind="StatefulSet", name="db", replicas=5)
    growth = build_edit("persistentvolumeclaims", "web", resources={"requests": {"storage": "120Gi"}})
    assert all(
        "could lose data, or is not" in gate.request_until(request).note for request in (scale_up, growth)
    )


def halt_changes(gate):
    gate.workflow.halt_all_changes(gate.who("ben"), "an incident")


def freeze_changes(gate):
    window = {"since": "2026-11-23 13:00:00", "until": "2026-11-24 00:00:00", "zone": "UTC"}
    gate.changes(freezes=[{"name": "sale", "dated": [window]}])


def remove_right(gate):

    gate.bundle(
        HEADER, RULES + '@id("x") forbid (principal == Interlock::Person::"oidc:ben", action, resource);'
    )


def add_harm(gate):
    spec = {"hard": {"pods": "1"}}
    gate.board.put(
        "resourcequotas",
        "shop",
        "tight",
        kind="ResourceQuota",
        apiVersion="v1",
        spec=spec,
        status={**spec, "used": {"pods": "1"}},
    )


@pytest.mark.parametrize(
    ("disturb", "reason"),
    [
        (lambda gate: gate.set_replicas_by_hand("ranker", 7), "somebody else has changed spec.replicas"),
        (lambda gate: gate.board.workload("ranker", replicas=1), "another object"),
        (halt_changes, "halted"),
        (freeze_changes, "sale freezes"),
        (remove_right, "a signer has lost the right"),
        (add_harm, "harm"),
        (lambda gate: gate.clock.pass_by(minutes=61), "over an hour late"),
    ],
)
def test_a_skipped_return_writes_nothing_and_offers_the_undo(gate, disturb, reason):
    change = gate.make_until(build_scale("ranker", 1))
    disturb(gate)
    gate.wait(hours=2)
    gate.wait(minutes=5)
    change = gate.reload(change)
    assert len(gate.board.written) == 1
    assert change.ending.state == "skipped" and change.can_request_undo
    assert [reason in notice for notice in gate.list_notices(change)] == [True]
    assert "until" not in change.outcome.inverse["args"]


def test_a_change_that_failed_its_verification_still_goes_back(gate):
    gate.board.slow = True
    change = gate.make_until(SCALE_UP)
    assert (change.state, change.awaits_end) == ("FAILED", True)
    gate.board.slow = False
    gate.wait(hours=2)
    assert gate.count_replicas() == 2


def test_only_the_steps_that_were_made_go_back(gate):
    gate.board.slow = True
    change = gate.make_until(build_steps(SCALE_UP, build_scale("web", 30)))
    gate.board.slow = False
    gate.set_replicas_by_hand("web", 30)
    gate.wait(hours=2)
    assert (change.state, gate.count_replicas(), gate.count_replicas("web")) == ("FAILED", 2, 30)


def test_pods_restart_after_their_configuration_is_back(gate):
    restart = build_step("rollout-restart", kind="Deployment", name="web")
    gate.make_until(build_steps(build_edit_step("debug"), restart))
    written_keys = []
    gate.board.left = lambda _verb, key, _stamp: written_keys.append(key[0])
    gate.wait(hours=2)
    assert written_keys == ["configmaps", DEPLOYMENTS]


def test_a_second_end_of_one_field_must_come_first_and_both_return_after_an_outage(gate):
    first_change = gate.make_until(SCALE_UP)
    assert first_change.id in gate.request_until(build_scale("ranker", 5), "3h").note
    gate.make_until(build_scale("ranker", 6), "110m")
    gate.wait(hours=2)
    assert gate.count_replicas() == 2


@pytest.mark.parametrize("fault", ["lost before", "lost after", "not sent"])
def test_a_lost_return_arrives_once(gate, fault):
    change = gate.make_until(SCALE_UP)
    gate.board.fault = fault
    for minutes in (120, 4, 4):
        gate.wait(minutes=minutes)
    assert (gate.count_replicas(), len(gate.board.written)) == (2, 2)
    assert gate.reload(change).ending.state == "returned"


def test_only_the_requester_ends_a_change_early_and_nobody_cancels_the_return(gate):
    change = gate.make_until(SCALE_UP)
    with pytest.raises(PolicyDenied, match="only a requester"):
        gate.request_other_end("end-change", change, by="dan")
    early_end = gate.request_other_end("end-change", change)
    with pytest.raises(PolicyDenied, match="not cancelled"):
        gate.change_client.withdraw_change(gate.who("ana"), early_end.id, note="no")
    gate.wait(minutes=1)
    assert (gate.state(early_end), gate.count_replicas()) == ("SUCCEEDED", 2)
    gate.set_replicas_by_hand("ranker", 3)
    gate.wait(hours=2)
    assert gate.count_replicas() == 3


def test_keeping_a_change_needs_its_own_approval(gate):
    change = gate.make_until(SCALE_UP)
    gate.request_other_end("keep-change", change)
    gate.wait(hours=2)
    assert gate.count_replicas() == 2
    change = gate.make_until(SCALE_UP)
    gate.run_change(gate.request_other_end("keep-change", change))
    gate.wait(hours=2)
    assert (gate.count_replicas(), gate.reload(change).ending.state) == (3, "kept")


def test_a_prolonged_change_offers_the_undo_when_its_return_is_late(gate):
    change = gate.make_until(SCALE_UP)
    prolonged_change = gate.run_change(gate.request_other_end("keep-change", change, until="1h"))
    gate.clock.pass_by(hours=5)
    assert "past its end" in next(check_ends(gate.change_store)).detail
    gate.wait()
    assert gate.reload(prolonged_change).can_request_undo
    gate.run_change(gate.request_undo(prolonged_change))
    assert gate.count_replicas() == 2


def test_keeping_needs_as_many_people_as_the_change(gate):
    change = gate.make_until(build_scale("ranker", 0))
    assert (
        gate.request_other_end("keep-change", change).card.need["quorum"] == change.card.need["quorum"] == 2
    )


def test_a_return_cannot_be_requested(gate):
    change = gate.make_until(SCALE_UP)
    reversals = gate.change_store.get(change.id)[0].load_proposal().end.reversals
    [step] = build_return_args("prod", reversals, gate.clock.now())["steps"]
    notes = [gate.request_action(request).note for request in (step, build_steps(step))]
    assert all("cannot be requested" in note for note in notes)


def test_a_pause_lets_later_steps_through_and_ends_last_with_the_exact_policy(gate):
    assert "gitops-owned" in gate.request_until(build_steps(build_scale("mail", 5), PAUSE)).note
    change = gate.make_until(PAUSED_SCALE_UP)
    assert (change.state, gate.get_sync_policy()) == ("SUCCEEDED", {"retry": {"limit": 0}})
    assert "paused already" in gate.request_until(PAUSE).note
    written_keys = []
    gate.board.left = lambda _verb, key, _stamp: written_keys.append(key[0])
    gate.wait(hours=2)
    assert written_keys == [DEPLOYMENTS, APPLICATIONS]
    assert (gate.count_replicas("mail"), gate.get_sync_policy()) == (3, SYNC_POLICY)


def test_a_pause_opens_only_what_it_deploys(gate):
    gate.add_application("other")
    other_pause = build_step("gitops-pause", namespace="argocd", kind="Application", name="other")
    assert "gitops-owned" in gate.request_until(build_steps(other_pause, build_scale("mail", 5))).note


def test_a_pause_is_off_until_enabled_and_always_has_an_end(gate):
    with pytest.raises(BadInput, match="always has an end"):
        gate.request_action(PAUSED_SCALE_UP)
    change = gate.make_until(PAUSED_SCALE_UP)
    assert "always has an end" in gate.request_other_end("keep-change", change).note
    gate.run_change(gate.request_other_end("keep-change", change, until="3h"))
    gate.wait(hours=3)
    assert gate.count_replicas("mail") == 5
    gate.wait(hours=2)
    assert (gate.count_replicas("mail"), gate.get_sync_policy()) == (3, SYNC_POLICY)
    gate.settings = gate.settings.model_copy(update={"edits": type(gate.settings.edits)()})
    assert "approvals.edits.gitops_pause" in gate.request_until(PAUSE).note


def test_a_skipped_return_keeps_the_pause_and_says_so_daily_until_it_is_resumed(gate):

    change = gate.make_until(PAUSED_SCALE_UP)
    gate.set_replicas_by_hand("mail", 8)
    for hours in (2, 12, 12, 12, 12):
        gate.wait(hours=hours)
    assert (gate.count_replicas("mail"), "automated" in gate.get_sync_policy()) == (8, False)
    assert ["stays paused" in notice for notice in gate.list_notices(change)] == [True] * 3
    assert len(list(check_ends(gate.change_store))) == 1
    assert gate.run_change(gate.request_undo(change)).state == "SUCCEEDED"
    gate.wait(days=1)
    assert gate.get_sync_policy() == SYNC_POLICY and len(gate.list_notices(change)) == 3
    assert not list(check_ends(gate.change_store))


def test_a_pause_that_a_parent_would_revert_is_refused(gate):
    tracking = {"argocd.argoproj.io/tracking-id": "root:argoproj.io/Application:argocd/mail"}
    gate.add_application("root")
    gate.add_application("mail", annotations=tracking)
    assert "argocd (root) would revert" in gate.request_until(PAUSE).note
    root_pause = build_step("gitops-pause", namespace="argocd", kind="Application", name="root")
    assert gate.request_until(build_steps(root_pause, PAUSE)).state == "PROPOSED"
    gate.add_application(
        "mail", ownerReferences=[{"kind": "ApplicationSet", "name": "all", "controller": True}]
    )
    application_set = gate.board.put(
        "applicationsets.argoproj.io", "argocd", "all", kind="ApplicationSet", spec={}
    )
    assert "ApplicationSet argocd/all would revert" in gate.request_until(PAUSE).note
    application_set["spec"]["ignoreApplicationDifferences"] = [{"jsonPointers": ["/spec/syncPolicy"]}]
    assert gate.request_until(PAUSE).state == "PROPOSED"


@pytest.mark.parametrize(("declared_field", "state"), [("f:path", "SUCCEEDED"), ("f:suspend", "DENIED")])
def test_flux_is_suspended_unless_its_parent_declares_that_field(gate, declared_field, state):
    kustomization = gate.board.objects["kustomizations.kustomize.toolkit.fluxcd.io", "shop", "shop"]
    kustomization.update(kind="Kustomization", spec={"path": "./shop", "suspend": False})
    record = {
        "manager": "kustomize-controller",
        "operation": "Apply",
        "fieldsV1": {"f:spec": {declared_field: {}}},
    }
    labels = {"kustomize.toolkit.fluxcd.io/name": "root", "kustomize.toolkit.fluxcd.io/namespace": "shop"}
    kustomization["metadata"].update(labels=labels, managedFields=[record])
    gate.get_workload("ranker")["metadata"]["labels"] = {**labels, "kustomize.toolkit.fluxcd.io/name": "shop"}
    change = gate.request_until(
        build_steps(build_step("gitops-pause", kind="Kustomization", name="shop"), SCALE_UP)
    )
    assert (gate.run_change(change) if change.card else change).state == state


def test_an_object_that_a_hub_tracks_by_label_is_refused(gate):

    hub = Board(name="hub")
    listed = {"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "ranker"}
    spec = {"destination": {"name": "prod"}}
    hub.put(APPLICATIONS, "argocd", "ranker", kind="Application", spec=spec, status={"resources": [listed]})
    site = GitOpsSite(gate.board, frozenset({"prod"}), lambda: hub)
    context = replace(gate.open_connection("prod").context, gitops_site=site)
    owners = [
        find_managing_system(context, gate.board.get(DEPLOYMENTS, name, "shop")) for name in ("ranker", "web")
    ]
    assert owners[0].reverts and owners[1] is None


def test_the_page_shows_the_return_and_then_its_buttons(gate):
    change = gate.request_until(SCALE_UP)
    view = ChangePageView(
        Site((CHAT_NAV,)), change.requested_at, refusals=dict.fromkeys(("end", "keep", "undo"))
    )
    assert "<del>3</del> -&gt; <ins>2</ins>" in render_change_page(change, [], view)
    page = render_change_page(gate.run_change(change), [], view)
    assert f"{change.id}/end" in page and f"{change.id}/keep" in page and "/undo" not in page


def get_container(gate):
    return gate.get_workload("web")["spec"]["template"]["spec"]["containers"][0]


def edit_container_by_hand(gate, **fields):
    get_container(gate).update(fields)
    gate.board.edit(DEPLOYMENTS, "shop", "web", {})


def build_variables(**values):
    return [{"name": name, "value": value} for name, value in values.items()]


@pytest.mark.parametrize("position", range(4))
def test_a_colleagues_variable_anywhere_in_the_list_does_not_stop_the_return(gate, position):
    edit_container_by_hand(gate, env=build_variables(FIRST="1", POOL="2"))
    change = gate.make_until(build_container_edit(env=build_variables(POOL="9", DEBUG="1")))
    get_container(gate)["env"].insert(position, {"name": "OTHER", "value": "x"})
    edit_container_by_hand(gate)
    gate.wait(hours=2)
    values = {entry["name"]: entry["value"] for entry in get_container(gate)["env"]}
    assert values == {"FIRST": "1", "POOL": "2", "OTHER": "x"}
    assert gate.reload(change).ending.state == "returned"


@pytest.mark.parametrize("edited_args", [["-b", "--debug"], ["-a", "--debug"], ["-c", "-a", "-b", "--debug"]])
def test_a_list_without_a_merge_key_goes_back_whole_or_people_are_told(gate, edited_args):
    edit_container_by_hand(gate, args=["-a", "-b"])
    change = gate.make_until(build_container_edit(args=["-a", "-b", "--debug"]))
    edit_container_by_hand(gate, args=edited_args)
    gate.wait(hours=2)
    assert get_container(gate)["args"] == edited_args
    assert "containers[app].args" in gate.list_notices(change)[-1]


@pytest.mark.parametrize("annotations", [None, {"kubectl.kubernetes.io/restartedAt": "2026-11-23T13:00:00Z"}])
def test_a_restart_is_repeated_whoever_restarted_or_rolled_back(gate, annotations):
    change = gate.make_until(build_steps(build_edit_step("debug"), RESTART))
    gate.board.edit(
        DEPLOYMENTS, "shop", "web", {"spec": {"template": {"metadata": {"annotations": annotations}}}}
    )
    written_keys = []
    gate.board.left = lambda _verb, key, _stamp: written_keys.append(key[0])
    gate.wait(hours=2)
    assert (written_keys, gate.reload(change).ending.state) == (["configmaps", DEPLOYMENTS], "returned")


@pytest.mark.parametrize("until", ["2h", "3h"])
def test_two_timed_changes_restart_one_workload(gate, until):
    changes = [gate.make_until(build_steps(build_edit_step("debug"), RESTART))]
    gate.store.hook = lambda _point: gate.clock.pass_by(microseconds=1)
    gate.clock.pass_by(seconds=1)
    changes.append(gate.make_until(build_steps(SCALE_UP, RESTART), until))
    for minutes in (121, 1, 60):
        gate.wait(minutes=minutes)
    assert [gate.reload(change).ending.state for change in changes] == ["returned"] * 2


@pytest.mark.system
@pytest.mark.parametrize("seed", range(4))
def test_nested_ends_reach_the_first_value_however_they_are_moved(gate, seed):
    random = Random(seed)
    changes = [gate.make_until(SCALE_UP, "3h"), gate.make_until(build_scale("ranker", 4), "2h")]
    for _ in range(4):
        index, hour = random.randrange(2), random.randrange(13, 19)
        request = gate.request_other_end("keep-change", changes[index], until=f"2026-11-23T{hour}:30:00Z")
        if request.state == "PROPOSED":
            changes[index] = gate.run_change(request)
        else:
            assert changes[1 - index].id in request.note or "ends then already" in request.note
    for _ in range(9):
        gate.wait(minutes=45)
    assert gate.count_replicas() == 2
    assert [gate.reload(change).ending.state for change in changes] == ["returned"] * 2


def test_a_card_says_which_way_an_end_moves_and_which_return_is_lost(gate):
    outer, inner = gate.make_until(SCALE_UP, "3h"), gate.make_until(build_scale("ranker", 4))
    earlier = gate.request_other_end("keep-change", inner, until="2026-11-23T13:00:00Z").card
    later = gate.request_other_end("keep-change", inner, until="30m").card
    assert "goes back earlier" in earlier.warnings[0] and "stays longer" in later.warnings[0]
    assert later.end_sentence == "Goes back by itself at 2026-11-23 14:30 UTC."
    assert (
        f"which {outer.id} was to set back" in gate.request_other_end("keep-change", inner).card.warnings[0]
    )
    assert inner.id in gate.request_other_end("end-change", outer).note
    assert inner.id in gate.request_until(build_scale("ranker", 4), "1h").note


def test_a_duration_counts_from_the_run(gate):
    change = gate.request_until(SCALE_UP, "1m30s")
    assert change.card.end_sentence == "Goes back by itself 1 minute 30 seconds after it is made."
    gate.wait(minutes=10)
    gate.run_change(change)
    gate.wait(seconds=89)
    assert gate.count_replicas() == 3
    gate.wait(seconds=1)
    assert gate.count_replicas() == 2


def test_a_late_approval_cannot_put_an_inner_end_behind_the_outer(gate):
    outer = gate.make_until(SCALE_UP)
    inner = gate.request_until(build_scale("ranker", 4), "115m")
    gate.clock.pass_by(minutes=10)
    inner = gate.run_change(inner)
    assert (inner.state, outer.id in inner.note) == ("STALE", True)


def test_an_hourly_cap_neither_holds_nor_counts_a_return(gate):
    gate.changes(defaults={"executions_per_hour": 1})
    gate.make_until(SCALE_UP, "30m")
    gate.wait(minutes=30)
    assert gate.count_replicas() == 2
    gate.wait(minutes=31)
    assert gate.run_change(gate.request_action(SCALE_UP)).state == "SUCCEEDED"


def test_a_return_goes_on_past_a_rollout_that_fails(gate):
    change = gate.make_until(PAUSED_SCALE_UP)
    gate.board.slow = True
    gate.wait(hours=2)
    assert (gate.count_replicas("mail"), gate.get_sync_policy()) == (3, SYNC_POLICY)
    assert "its fields are back. Its pods were not seen to work" in gate.list_notices(change)[-1]


@pytest.mark.parametrize(("edited_name", "other_name"), [("web", "ranker"), ("ranker", "web")])
def test_the_other_steps_go_back_and_the_undo_covers_the_rest(gate, edited_name, other_name):
    counts = {name: gate.count_replicas(name) for name in ("web", "ranker")}
    change = gate.make_until(build_steps(SCALE_UP, build_scale("web", 30)))
    gate.set_replicas_by_hand(edited_name, counts[edited_name] + 2)
    gate.wait(hours=2)
    assert gate.count_replicas(other_name) == counts[other_name]
    assert "only a part went back: somebody else" in gate.list_notices(change)[-1]
    gate.run_change(gate.request_undo(change))
    assert {name: gate.count_replicas(name) for name in counts} == counts


@pytest.mark.parametrize("until", ["1h", "2h"])
def test_a_change_during_our_pause_needs_an_end_within_it(gate, until):
    pause = gate.make_until(PAUSED_SCALE_UP)
    further_scale = build_scale("mail", 6)
    for refused in (gate.request_action(further_scale), gate.request_until(further_scale, "3h")):
        assert "ends no later than the pause" in refused.note and pause.id in refused.note
    change = gate.make_until(further_scale, until)
    assert "no later than the pause" in gate.request_other_end("keep-change", change).note
    for _ in range(3):
        gate.wait(hours=1)
    assert (gate.count_replicas("mail"), gate.get_sync_policy()) == (3, SYNC_POLICY)


def test_the_first_requester_ends_what_somebody_else_prolonged(gate):
    change = gate.make_until(SCALE_UP)
    prolonged_change = gate.run_change(gate.request_other_end("keep-change", change, by="dan", until="1h"))
    open_request = gate.request_other_end("keep-change", prolonged_change)
    gate.request_other_end("end-change", prolonged_change)
    gate.wait(minutes=1)
    assert gate.count_replicas() == 2
    assert gate.run_change(open_request).state == "STALE"


def test_a_card_has_no_line_that_its_end_makes_idle_or_false(gate):
    for request in (SCALE_UP, CLUSTER_REQUESTS["cronjob-suspend"]):
        text = gate.request_until(request).card.render_text()
        assert "At its end" not in text and "until somebody" not in text


RESTARTING_STEPS = (build_edit_step("debug"), RESTART)
TEMPLATE_STEPS = (SCALE_UP, build_container_edit(env=build_variables(DEBUG="1")))


@pytest.mark.parametrize(
    ("steps", "spec", "cause"),
    [
        (RESTARTING_STEPS, {"paused": True}, "paused"),
        (RESTARTING_STEPS, {"updateStrategy": {"type": "OnDelete"}}, "OnDelete"),
        (TEMPLATE_STEPS, {"paused": True}, "paused"),
        (TEMPLATE_STEPS, {"updateStrategy": {"rollingUpdate": {"partition": 1}}}, "partition"),
    ],
)
def test_a_return_that_replaces_no_pods_gives_no_all_clear(gate, steps, spec, cause):
    change = gate.make_until(build_steps(*steps))
    gate.board.edit(DEPLOYMENTS, "shop", "web", {"spec": spec})
    gate.wait(hours=2)
    [notice] = gate.list_notices(change)
    assert "fields are back, but" in notice and "temporary values" in notice and cause in notice
    ending = gate.reload(change).ending
    assert ending.needs_attention and "web" not in ending.format_status(shows_reason=False)


def test_a_paused_rollout_does_not_hold_the_return_of_a_count(gate):
    change = gate.make_until(SCALE_UP)
    gate.board.edit(DEPLOYMENTS, "shop", "ranker", {"spec": {"paused": True}})
    gate.wait(hours=2)
    assert gate.list_notices(change) == ["It has ended, and its fields are back."]


@pytest.mark.parametrize("is_edited", [True, False])
def test_an_undo_that_would_overwrite_a_colleagues_value_says_so(gate, is_edited):
    change = gate.make_until(SCALE_UP)
    gate.set_replicas_by_hand("ranker", 7 if is_edited else 3)
    halt_changes(gate)
    gate.wait(hours=2)
    assert ("undo would overwrite" in gate.list_notices(change)[-1]) is is_edited
    view = ChangePageView(
        Site((CHAT_NAV,)), change.requested_at, refusals=dict.fromkeys(("end", "keep", "undo"))
    )
    undo_form = render_change_page(gate.reload(change), [], view).split("/undo")[1].split("</form>")[0]
    assert ("undo would overwrite" in undo_form) is is_edited


@pytest.mark.parametrize("later_steps", [(), (build_container_edit(env=build_variables(K="3")),)])
@pytest.mark.parametrize(
    ("edited_value", "other_value", "state"), [("1", "1", "returned"), ("7", "2", "skipped")]
)
def test_only_a_third_value_holds_the_other_field_of_a_step(
    gate, later_steps, edited_value, other_value, state
):
    edit_container_by_hand(gate, env=build_variables(K="1", J="1"))
    change = gate.make_until(
        build_steps(build_container_edit(env=build_variables(K="2", J="2")), *later_steps)
    )
    edit_container_by_hand(gate, env=build_variables(K=edited_value, J="2"))
    gate.wait(hours=2)
    assert get_container(gate)["env"] == build_variables(K=edited_value, J=other_value)
    assert gate.reload(change).ending.state == state


def test_a_second_keep_says_only_its_own_effect(gate):
    prolonged_change = gate.run_change(
        gate.request_other_end("keep-change", gate.make_until(SCALE_UP), until="1h")
    )
    text = gate.request_other_end("keep-change", prolonged_change).card.render_text()
    assert "stays for good" in text and "stays longer" not in text


@pytest.mark.parametrize("later_steps", [(), (SCALE_UP,)])
def test_a_lost_write_that_another_change_has_set_back_is_not_called_unmade(gate, later_steps):
    edit = build_edit_step("debug")
    gate.board.fault = "lost after"
    change = gate.make_until(build_steps(edit, *later_steps) if later_steps else edit)
    gate.clock.pass_by(minutes=10)
    assert gate.make_until(build_edit_step("old"), "30m").state == "SUCCEEDED"
    for minutes in (1, 30, 150):
        gate.wait(minutes=minutes)
    assert gate.state(change) == "OUTCOME_UNKNOWN"
    assert "did not go back: it is not known whether" in gate.list_notices(change)[-1]
