"""One step of a return: what it writes, what stands in its way, and when it is verified."""

from copy import deepcopy
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from interlock.approvals.clusters.actions import restore_fields
from interlock.approvals.clusters.patches import apply_merge_patch
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Assessment, Target, UndoRequest
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.approvals.gate.reversal import build_reversal
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import normalize_object
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.text.untrusted import Untrusted
from tests.support.gate.board import Board
from tests.support.gate.world import FixedSurroundings

[ACTION] = restore_fields.INTERNAL_ACTIONS
NOON = datetime(2026, 11, 23, 12, tzinfo=UTC)
TEMPLATE = {"template": {"spec": {"priorityClassName": "low"}}}
BACK = "Deployment shop/web holds its earlier values"
READ_BACK = SimpleNamespace(marks={"read_back": True})
VERIFICATION = SimpleNamespace(marks={})


class Return:
    """A Deployment with one pod, and the step that gives it the earlier fields. Without any, it is a restart."""

    def __init__(self, earlier_spec, resource="deployments.apps"):
        self.board, self.key = Board(), (resource, "shop", "web")
        self.document = self.board.objects[self.key] = self.board.workload()
        owner = {
            "kind": "Deployment",
            "name": "web",
            "uid": self.document["metadata"]["uid"],
            "controller": True,
        }
        labels = {"app": "web", "pod-template-hash": "1"}
        self.board.put(
            "replicasets.apps", "shop", "web-1", metadata={"labels": labels, "ownerReferences": [owner]}
        )
        owner = {"kind": "ReplicaSet", "name": "web-1", "controller": True}
        self.board.put("pods", "shop", "web-1-a", metadata={"labels": labels, "ownerReferences": [owner]})
        self.context = ActionContext(None, FixedSurroundings(), self.board, is_return=True)
        written = normalize_object(deepcopy(self.document))
        earlier = apply_merge_patch(written, {"spec": earlier_spec})
        write = Patch(*self.key, {}, "edit")
        self.reversal = build_reversal(
            1, write, uid=self.document["metadata"]["uid"], earlier=earlier, written=written
        )
        self.request = restore_fields.build_return_args("prod", [self.reversal], NOON)
        self.args = ACTION.parse_args(self.request["steps"][0]["args"])

    def edit_spec(self, **spec):
        self.board.edit(*self.key, {"spec": spec})

    def read_state(self):
        return ACTION.read_current_state(self.args, self.context)

    def check_effect(self, intent):
        effect = ACTION.check_effect(self.args, self.context, intent)
        return effect.state, effect.evidence

    def count_monitored_pods(self, intent):
        return len(ACTION.list_pods_to_monitor(self.args, self.context, intent))


def test_only_a_signed_return_reads_its_target():
    step = Return({"replicas": 2})
    assert (step.request["cluster"], step.request["steps"][0]["action"]) == ("prod", "restore-fields")
    assert (step.args.reversal, step.args.restarted_at) == (step.reversal, "")
    assert ACTION.resolve_target(step.args) == Target("prod", *step.key)
    assert ACTION.write(step.args, step.read_state()) == step.reversal.write
    with pytest.raises(PolicyDenied, match="cannot be requested"):
        ACTION.read_current_state(step.args, replace(step.context, is_return=False))
    with pytest.raises(BadInput, match="cannot be requested"):
        ACTION.resolve_target(ACTION.parse_args({"cluster": "prod", "signed": {}}))
    assert (restore_fields.ACTIONS, ACTION.name, ACTION.title) == ((), "restore-fields", "Set fields back")
    assert (ACTION.risks, ACTION.can_be_gitops_managed) == (("low",), False)
    assert ACTION.effect_description.startswith("the fields") and ACTION.undo_description.startswith(
        "requesting"
    )
    assert ACTION.build_undo_request(step.args, None, "") == UndoRequest(
        None, reason="request the change again"
    )


def test_a_restart_is_repeated_with_the_time_of_its_return():
    step = Return({})
    annotations = {RESTARTED_AT_ANNOTATION: step.args.restarted_at}
    body = {"spec": {"template": {"metadata": {"annotations": annotations}}}}
    assert ACTION.write(step.args, step.read_state()) == Patch(*step.key, body, "merge")
    assert step.args.restarted_at.startswith("2026-11-23T12:00:00")
    step.document["status"]["conditions"] = [{"reason": "ProgressDeadlineExceeded", "lastUpdateTime": "noon"}]
    assert ACTION.build_verification_marks(step.args, step.read_state()) == {"stuck_before": "noon"}


def test_an_obstacle_names_the_first_fields_that_somebody_changed():
    def find_obstacle():
        with pytest.raises(BadInput) as refusal:
            step.read_state()
        return refusal.value.message

    step = Return(dict.fromkeys("abcdef", 1))
    assert restore_fields.describe_obstacle(step.reversal, step.read_state().object) == ""
    step.edit_spec(b=2)
    assert find_obstacle() == "somebody else has changed spec.b of Deployment shop/web since"
    step.edit_spec(**dict.fromkeys("abcdef", 1))
    assert "changed spec.a, spec.b, spec.c, spec.d, spec.e of" in find_obstacle()
    step.board.workload()
    assert find_obstacle() == "Deployment shop/web is another object than the one that was changed"


@pytest.mark.parametrize(
    ("earlier_spec", "pod_count", "revision_count", "is_rolling_out"),
    [
        ({"replicas": 0}, 1, 0, True),
        ({"replicas": 2}, 0, 0, True),
        (TEMPLATE, 1, 1, True),
        ({}, 1, 1, True),
        ({"paused": False, "minReadySeconds": 1}, 1, 0, True),
        ({"minReadySeconds": 1}, 0, 0, False),
    ],
)
def test_only_a_return_that_moves_pods_counts_them_and_waits_for_them(
    earlier_spec, pod_count, revision_count, is_rolling_out
):
    step = Return(earlier_spec)
    observed = step.read_state()
    assert len(ACTION.compute_blast_radius(step.args, observed, step.context).pods) == pod_count
    assert len(observed.related_objects) == revision_count
    if earlier_spec:
        assert step.check_effect(READ_BACK) == (
            "failed",
            Untrusted("Deployment shop/web does not hold its earlier values"),
        )
    step.edit_spec(**earlier_spec)
    assert (step.check_effect(READ_BACK), step.count_monitored_pods(READ_BACK)) == (
        ("verified", Untrusted(BACK)),
        0,
    )
    assert step.check_effect(VERIFICATION)[0] == ("not yet" if is_rolling_out else "verified")
    assert step.count_monitored_pods(VERIFICATION) == is_rolling_out


def test_the_radius_is_that_of_the_restored_object():
    def compute_radius(step):
        return ACTION.compute_blast_radius(step.args, step.read_state(), step.context)

    assert (
        compute_radius(Return({"replicas": 0})).ended_count
        == compute_radius(Return({"replicas": 0} | TEMPLATE)).ended_count
    )
    assert (
        "before it is deleted"
        in compute_radius(Return(TEMPLATE | {"updateStrategy": {"type": "OnDelete"}})).notes[0]
    )
    assert compute_radius(Return(TEMPLATE, "things")).pods == ()
    step = Return({"minReadySeconds": 1})
    step.edit_spec(replicas=0)
    assert compute_radius(step).pods == ()


@pytest.mark.parametrize(
    ("earlier_spec", "spec", "cause"),
    [
        (
            TEMPLATE,
            {"paused": True},
            ", but the rollout of Deployment shop/web is paused, and replaces no pod until somebody resumes it",
        ),
        (TEMPLATE, {"paused": True, "replicas": 0}, ""),
        ({"replicas": 2}, {"paused": True}, ""),
    ],
)
def test_a_paused_rollout_is_not_waited_for_and_is_named_if_it_holds_pods_back(earlier_spec, spec, cause):
    step = Return(earlier_spec)
    step.edit_spec(**spec)
    assert restore_fields.describe_held_rollout(
        step.reversal, step.read_state().object
    ) == cause.removeprefix(", but ")
    assert step.check_effect(VERIFICATION) == ("verified", Untrusted(BACK + cause))


def test_a_strategy_that_replaces_no_pod_holds_the_rollout():
    step = Return(TEMPLATE)
    assert restore_fields.describe_held_rollout(step.reversal, step.read_state().object) == ""
    step.edit_spec(updateStrategy={"type": "OnDelete"})
    assert "OnDelete" in restore_fields.describe_held_rollout(step.reversal, step.read_state().object)


def test_only_findings_about_the_number_of_pods_become_notes():
    pairs = [*(("capacity", key) for key in ("ended", "surge", "ceiling", "stopped")), ("quota", "surge")]
    findings = tuple(ChangeFinding.model_construct(rule=rule, key=key, level="review") for rule, key in pairs)
    levels = [finding.level for finding in ACTION.rate_findings(Assessment(findings=findings)).findings]
    assert levels == ["note", "note", "note", "review", "review"]
