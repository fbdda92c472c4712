"""What an end adds to a preview: its time, its reversals in their order, and the stricter direction's risk."""

from copy import deepcopy
from dataclasses import FrozenInstanceError, replace
from datetime import UTC, datetime, timedelta

import pytest

from interlock.approvals.contract.errors import ManagedByGitOps, NothingToDo
from interlock.approvals.contract.model import Assessment, Target
from interlock.approvals.gate.rules import ends
from interlock.approvals.record.earlier_rows import parse_diff_lines
from interlock.core.assessment.model import ChangeFinding
from interlock.core.errors import BadInput, Forbidden, PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from tests.approvals.tasks.gate import build_edit_step, build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import APPLICATIONS, PAUSE, build_scale, build_steps, open_end_gate
from tests.support.gate.properties.shop import AUTOSCALERS, DEPLOYMENTS, POLICIES, build_edit

NOON = datetime(2026, 11, 23, 12, tzinfo=UTC)
SCALE_UP = build_scale("ranker", 3)
RESTART = CLUSTER_REQUESTS["rollout-restart"]
NO_END_HINT = "request it without `until`, and request its undo later"
gate = pytest.fixture(open_end_gate)


def plan_end(gate, request, until="2h", **options):
    args = {"until": until} if until else {}
    preview = gate.preview_request(request, **args)
    context = gate.open_connection("prod").context
    return ends.plan_end(*gate.parse_request(request, **args), preview, context, **options)


def list_texts(plan):
    return [finding.text for finding in plan.preview.assessment.findings]


def test_an_end_is_a_duration_or_a_time_within_seven_days():
    now = NOON.replace(microsecond=5)
    assert ends.resolve_end_time("1h30m", now) == NOON + timedelta(minutes=90)
    assert ends.resolve_end_time("7d", NOON) == ends.resolve_end_time("2026-11-30T12:00:00Z", now)
    assert ends.resolve_end_time("1h", now, counted_from=NOON + timedelta(hours=1)) == NOON + timedelta(
        hours=2
    )
    for until in ("7d1s", "2026-11-23T12:00:00Z"):
        with pytest.raises(BadInput, match="seven days"):
            ends.resolve_end_time(until, NOON)
    with pytest.raises(BadInput, match="no duration") as refusal:
        ends.resolve_end_time("soon", NOON)
    assert refusal.value.hint.startswith("write a duration such as 90m")


@pytest.mark.parametrize(
    ("request_", "until", "message"),
    [
        (SCALE_UP, "", None),
        (CLUSTER_REQUESTS["rollout-undo"], "", None),
        (build_steps(SCALE_UP, RESTART), "1h", None),
        (PAUSE, "1h", None),
        (PAUSE, "", "a pause always has an end"),
        (RESTART, "1h", "rollout-restart cannot have an end"),
        (build_steps(SCALE_UP, CLUSTER_REQUESTS["delete-job"]), "1h", "delete-job cannot have an end"),
        *(
            (CLUSTER_REQUESTS[name], "1h", "a rollback")
            for name in ("rollout-undo", "set-image", "restore-version")
        ),
    ],
)
def test_only_a_change_of_fields_can_end_and_a_pause_must(gate, request_, until, message):
    action, args = gate.parse_request(request_)
    args = args.model_copy(update={"until": until})
    if message is None:
        assert ends.require_possible_end(action, args) is None
        return
    with pytest.raises(BadInput, match=message) as refusal:
        ends.require_possible_end(action, args)
    assert (refusal.value.hint == NO_END_HINT) == bool(until)


def test_a_pull_request_cannot_end(gate):
    request = {
        "action": "pull-request",
        "args": {"change": "scale", "arguments": SCALE_UP["args"] | {"until": "1h"}},
    }
    with pytest.raises(BadInput, match="pull request cannot have an end"):
        ends.require_possible_end(*gate.parse_request(request))


def test_going_back_to_the_earlier_count_adds_nothing_but_the_end(gate):
    gate.clock.pass_by(microseconds=5)
    request, deployers = build_scale("ranker", 15), (Target("prod", APPLICATIONS, "argocd", "mail"),)
    plan, lasting_plan = plan_end(gate, request, deployers=deployers), plan_end(gate, request, "")
    assert (lasting_plan.end, lasting_plan.pods, lasting_plan.has_fixed_quorum) == (None, 0, False)
    assert (plan.preview.assessment, plan.pods, plan.has_fixed_quorum) == (
        lasting_plan.preview.assessment,
        0,
        False,
    )
    assert (plan.end.seconds, plan.end.harms, plan.end.deployers) == (7200, (), deployers)
    [reversal], [change] = plan.end.reversals, plan.diff.changes
    assert (reversal.number, reversal.uid) == (1, gate.get_workload("ranker")["metadata"]["uid"])
    assert (change.before, change.after, change.heading) == (15, 2, "")
    assert plan_end(gate, request, "2026-11-23T13:00:00Z").end.seconds == 0
    assert lasting_plan.diff.changes == ()
    with pytest.raises(FrozenInstanceError):
        plan.end = None


def test_going_back_to_no_pods_is_a_harm_that_fixes_the_quorum(gate):
    gate.set_replicas_by_hand("ranker", 0)
    plan = plan_end(gate, build_scale("ranker", 4))
    assert list_texts(plan)[0].startswith("At its end: Stops every pod")
    assert (plan.pods, plan.pod_count, plan.has_fixed_quorum, bool(plan.end.harms)) == (4, 4, True, True)
    assert plan.preview.assessment.implied_actions == (ImpliedAction("scale", "high", "shop"),)
    assert plan_end(gate, build_scale("ranker", 1)).pods == 1


def test_reversals_run_backwards_with_restarts_and_then_pauses_last(gate):
    plan = plan_end(gate, build_steps(PAUSE, RESTART, build_edit_step("debug"), SCALE_UP))
    assert [reversal.number for reversal in plan.end.reversals] == [4, 3, 2, 1]
    plan = plan_end(gate, build_steps(build_edit_step("debug"), SCALE_UP, RESTART, PAUSE))
    assert [reversal.number for reversal in plan.end.reversals] == [2, 1, 3, 4]
    restart, change = plan.end.reversals[2], plan.diff.changes[2]
    assert (restart.write, restart.fields) == (plan.preview.writes[2], ())
    assert (change.path, change.before, change.after) == (("pods",), "running", "restarted again")
    assert change.heading.startswith("back from step 3")


def test_a_return_that_could_lose_data_or_needs_a_secret_is_refused(gate):
    spec = gate.board.objects["statefulsets.apps", "shop", "db"]["spec"]
    spec["persistentVolumeClaimRetentionPolicy"] = {"whenScaled": "Delete"}
    spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}}]
    for request in (
        build_step("scale", kind="StatefulSet", name="db", replicas=5),
        build_edit("persistentvolumeclaims", "web", resources={"requests": {"storage": "120Gi"}}),
    ):
        with pytest.raises(PolicyDenied, match="could lose data"):
            plan_end(gate, request)
    gate.get_workload("web")["metadata"]["annotations"]["note"] = "password=hunter2-hunter2"
    edit = build_step("annotate", kind="Deployment", name="web", annotations={"note": "none"})
    for request, start in ((edit, "an earlier value is masked"), (build_steps(SCALE_UP, edit), "step 2")):
        with pytest.raises(BadInput) as refusal:
            plan_end(gate, request)
        assert refusal.value.message.startswith(start)


def test_a_card_shows_the_end_and_a_proposal_names_its_origin(gate):
    request = CLUSTER_REQUESTS["cronjob-suspend"]
    change = gate.request_action(request)
    card = change.card
    proposal = gate.load_proposal(change)
    assert plan_end(gate, request, "").add_card_lines(card, gate.redactor) == card
    assert plan_end(gate, request, "").add_terms(proposal) == proposal
    plan = plan_end(gate, request, "1d2h1m1s")
    new_card = plan.add_card_lines(card, gate.redactor)
    assert (new_card.ends_after, new_card.ends_at) == ("1 day 2 hours 1 minute 1 second", "")
    assert len(new_card.return_diff) == 1 and "suspend" in new_card.return_diff[0]
    assert new_card.findings[0].text.endswith(" until it is resumed.")
    assert plan_end(gate, request, "7d").add_card_lines(card, gate.redactor).ends_after == "7 days"
    timed_card = plan_end(gate, request, "2026-11-23T13:00:00Z").add_card_lines(card, gate.redactor)
    assert timed_card.ends_at.startswith("2026-11-23T13:00:00")
    end = plan.add_terms(replace(proposal, record=9)).end
    assert (end.origin, end.origin_record) == (proposal.id, 9)
    kept_card = replace(
        card, differences=parse_diff_lines(["b", "a"], ["b"]), return_differences=parse_diff_lines(["c"])
    )
    keeping = replace(
        plan, end=end, kept_proposal=replace(proposal, id="chg-1", routine=True), kept_card=kept_card
    )
    keep = keeping.add_terms(replace(proposal, id="chg-2"))
    assert (keep.keeps, keep.routine, keep.end) == ("chg-1", True, end)
    keep_card = keeping.add_card_lines(card, gate.redactor)
    assert (keep_card.diff, keep_card.steps, keep_card.return_diff) == (("b", "a"), ("b",), ("c",))


def preview_among_ends(gate, request, **args):
    action, parsed_args = gate.parse_request(request, **args)
    connection = gate.open_connection("prod")
    return ends.preview_among_ends(
        action,
        parsed_args,
        connection.context,
        gate.change_store,
        lambda context: action.preview_with_dry_run(parsed_args, context, connection.previewer),
    )


def test_a_change_that_is_in_effect_for_a_while_names_its_first_end(gate):
    assert preview_among_ends(gate, SCALE_UP)[1] == ()
    gate.make_until(build_scale("web", 25), "10m")
    gate.make_until(build_scale("ranker", 4), "3h")
    change = gate.make_until(build_steps(build_edit_step("debug"), SCALE_UP))
    with pytest.raises(NothingToDo) as refusal:
        preview_among_ends(gate, SCALE_UP)
    assert str(refusal.value).endswith(f"asked, but {change.id} on it goes back at 2026-11-23 14:00 UTC")
    assert refusal.value.hint == "to keep that change, request keep-change"


def test_our_pause_opens_only_changes_that_end_and_names_what_they_need(gate):
    with pytest.raises(ManagedByGitOps):
        preview_among_ends(gate, build_scale("mail", 6), until="1h")
    gate.add_application("other")
    other_pause = build_step("gitops-pause", namespace="argocd", kind="Application", name="other")
    pause = gate.make_until(build_steps(PAUSE, other_pause))
    _, deployers = preview_among_ends(gate, build_steps(SCALE_UP, build_scale("mail", 6)), until="1h")
    assert deployers == (Target("prod", APPLICATIONS, "argocd", "mail"),)
    with pytest.raises(PolicyDenied, match=f"{pause.id} has paused"):
        preview_among_ends(gate, build_scale("mail", 6))
    with pytest.raises(ManagedByGitOps):
        preview_among_ends(gate, build_steps(build_scale("mail", 6), CLUSTER_REQUESTS["delete-job"]))
    reversals = gate.load_proposal(pause).end.reversals
    ends.require_end_of_pause(reversals, "1h")
    scale_reversals = plan_end(gate, SCALE_UP).end.reversals
    ends.require_end_of_pause(scale_reversals, "")
    with pytest.raises(BadInput, match="always has an end"):
        ends.require_end_of_pause((*scale_reversals, *reversals), "")


def plan_end_of_mild_change(gate, request, **assessment):
    """Plan an end as if the change itself were of low risk."""
    preview = replace(
        gate.preview_request(request), assessment=Assessment(replaces_action_risk=True, **assessment)
    )
    return ends.plan_end(
        *gate.parse_request(request, until="2h"), preview, gate.open_connection("prod").context
    )


def test_only_a_return_that_is_stricter_than_its_change_fixes_the_quorum(gate):
    template = {"spec": {"containers": [{"name": "app", "args": ["-v"]}]}}
    edit = build_edit(DEPLOYMENTS, "ranker", replicas=3, template=template)
    assert not plan_end(gate, edit).has_fixed_quorum and plan_end_of_mild_change(gate, edit).has_fixed_quorum
    assert plan_end(gate, build_edit(POLICIES, "first", ingress=[{}])).has_fixed_quorum
    for count_edit in (
        build_edit(DEPLOYMENTS, "ranker", replicas=9),
        build_edit(AUTOSCALERS, "api", minReplicas=20, maxReplicas=99),
    ):
        assert not plan_end_of_mild_change(gate, count_edit).has_fixed_quorum


def test_small_steps_on_one_object_add_up_on_the_way_back(gate):
    def build_limit(size):
        return build_step(
            "set-resources", kind="Deployment", name="web", container="app", limits={"memory": size}
        )

    plan = plan_end(gate, build_steps(build_limit("24Gi"), build_limit("90Gi")))
    assert any("from 90Gi to 8192Mi" in text for text in list_texts(plan))


def test_a_gap_of_either_direction_counts(gate):
    def refuse_lists(*_, **__):
        raise Forbidden("it may not be listed")

    request = build_steps(CLUSTER_REQUESTS["annotate"], build_edit(POLICIES, "first", ingress=[{}]))
    assert not plan_end_of_mild_change(gate, request).preview.assessment.has_gaps
    assert plan_end_of_mild_change(gate, request, has_gaps=True).preview.assessment.has_gaps
    gate.board.list_objects = refuse_lists
    assert plan_end_of_mild_change(gate, request).preview.assessment.has_gaps


def test_even_a_note_of_lost_data_refuses_an_end():
    with pytest.raises(PolicyDenied, match="could lose data"):
        ends._reject_loss(
            [ChangeFinding(rule="data-lost", level="note", subject="web", text="It hides data.")]
        )


@pytest.mark.parametrize("is_kept", [False, True])
def test_going_back_to_a_kept_revision_weakens_nothing(gate, is_kept):
    if is_kept:
        revision = gate.board.objects["replicasets.apps", "shop", "web-1"]
        revision["spec"]["template"] = deepcopy(gate.get_workload("web")["spec"]["template"])
    else:
        del gate.board.objects["replicasets.apps", "shop", "web-1"]
    container = {"name": "app", "readinessProbe": {"exec": {"command": ["true"]}}}
    plan = plan_end(gate, build_edit(DEPLOYMENTS, "web", template={"spec": {"containers": [container]}}))
    assert bool(plan.end.harms) is not is_kept


@pytest.mark.parametrize("key", ["replicas", "minReplicas", "maxReplicas", "size"])
def test_going_back_to_the_earlier_count_of_a_custom_kind_raises_no_risk(gate, key):
    resource, edits = "pools.example.com", gate.settings.edits
    edits = edits.model_copy(update={"kinds": {resource: edits.kinds[POLICIES]}})
    gate.settings = gate.settings.model_copy(update={"edits": edits})
    gate.board.put(
        resource, "shop", "a", apiVersion="example.com/v1", kind="Pool", spec={"workers": {key: 1}}
    )
    plan = plan_end_of_mild_change(gate, build_edit(resource, "a", workers={key: 2}))
    assert plan.has_fixed_quorum is (key == "size")
