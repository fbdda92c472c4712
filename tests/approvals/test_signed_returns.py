"""The executor takes a return's authority from the original's signatures and the audit log, and from no row."""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from sqlalchemy import delete, update

from interlock.approvals.clusters.actions.restore_fields import build_return_args
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.contract.writes import Patch, predict_object_after_write
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.execution.preflight import PreflightValidator
from interlock.approvals.gate.permits import require_permitted_patch
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.reversal import build_reversal
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.signed_return import load_signed_end, require_signed_return
from interlock.core.authorization import AuthzDecision
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.store.tables import change as change_table
from interlock.core.store.tables import decision
from tests.approvals.tasks.gate import build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS
from tests.support.gate.ends import APPLICATIONS, EndGate, build_scale, build_steps
from tests.support.gate.machine_stores import on_sqlite

VARIABLES = st.lists(
    st.fixed_dictionaries({"name": st.sampled_from("abcd"), "value": st.sampled_from("xy")}), max_size=4
)
SPECS = st.fixed_dictionaries(
    {},
    optional={
        "env": VARIABLES.filter(bool),
        "size": st.integers(0, 2),
        "args": st.lists(st.just("-v"), min_size=1),
    },
)


@pytest.fixture
def gate(tmp_path):
    store, folder, _ = on_sqlite(tmp_path / "runs")()
    with closing(store):
        yield EndGate(store, folder)


def start_return(gate):
    change = gate.make_until(build_scale("ranker", 3))
    return change, gate.request_other_end("end-change", change)


@settings(max_examples=400, deadline=None, database=None, derandomize=True)
@given(SPECS, SPECS, SPECS, st.sampled_from(["merge", "edit"]))
def test_a_reversal_restores_the_object_and_never_overwrites_a_third_value(
    earlier, written, edited, patch_type
):
    earlier, written, edited = ({"metadata": {}, "spec": spec} for spec in (earlier, written, edited))
    if not diff_objects(earlier, written):
        return
    reversal = build_reversal(
        1, Patch("k", "n", "a", {}, patch_type), uid="u", earlier=earlier, written=written
    )
    restored = predict_object_after_write(reversal.build_write(written), written)
    assert reversal.is_applicable_to(written) and not reversal.is_in_effect_on(written)
    assert not diff_objects(earlier, restored) and reversal.is_in_effect_on(restored)
    written_paths = {change.path for change in diff_objects(written, earlier).changes}
    if reversal.is_applicable_to(edited):
        returned = predict_object_after_write(reversal.build_write(edited), edited)
        assert reversal.is_in_effect_on(returned)
        names = [entry["name"] for entry in edited["spec"].get("env", [])]
        if len(set(names)) == len(names):
            # A field that a colleague has set back needs no write.
            signed_changes = [(c.path, c.before, c.after) for c in diff_objects(written, earlier).changes]
            for change in diff_objects(edited, returned).changes:
                assert (change.path, change.before, change.after) in signed_changes
    if reversal.is_in_effect_on(edited) and any("args" in path for path in written_paths):
        assert edited["spec"].get("args") == earlier["spec"].get("args")


def test_a_return_that_differs_from_the_signed_one_is_refused(gate):
    change, attempt = start_return(gate)
    signed_end = load_signed_end(gate.change_store, gate.signer, change.id)
    proposal = gate.change_store.get(attempt.id)[0].load_proposal()
    [reversal] = signed_end.end.reversals
    other_reversal = replace(reversal, fields=(replace(reversal.fields[0], earlier=0),))
    require_signed_return(gate.audit, proposal, signed_end)
    for fields in (
        {"args": build_return_args("prod", [other_reversal], proposal.made_at)},
        {"args": build_return_args("dev", [reversal], proposal.made_at)},
        {"harms": ("0" * 64,)},
        {"action": "scale"},
        {"expires_at": signed_end.end.at + timedelta(minutes=61)},
    ):
        with pytest.raises(ProposalInvalid, match="not the return that was signed"):
            require_signed_return(gate.audit, replace(proposal, **fields), signed_end)


@pytest.mark.parametrize("forgery", ["no signatures", "forged signature", "other card"])
def test_a_return_needs_the_genuine_signatures_of_its_change(gate, forgery):
    change, attempt = start_return(gate)
    statements = {
        "no signatures": delete(decision),
        "forged signature": update(decision).values(signature="00" * 64),
        "other card": update(change_table).where(change_table.c.id == change.id).values(card={"seal": "00"}),
    }
    with gate.store.write() as connection:
        connection.execute(statements[forgery])
    assert (gate.executor.execute_change(attempt.id), gate.count_replicas()) == ("REVOKED", 3)


def test_a_change_that_only_its_row_calls_made_has_no_return(gate):
    change = gate.approve_change(gate.request_until(build_scale("ranker", 3)))
    ending = {"at": "2026-11-23T14:00:00Z"}
    with gate.store.write() as connection:
        connection.execute(
            update(change_table).values(state="SUCCEEDED", ending=ending, ending_due_at="2026-11-23T12:00:00")
        )
    gate.set_replicas_by_hand("ranker", 3)
    gate.wait(hours=2)
    assert gate.board.written == [] and "not known to have changed" in gate.reload(change).ending.reason


def test_the_mutator_may_write_a_pause_only_once_it_is_enabled_and_nothing_else_of_the_spec():
    pause = {"spec": {"syncPolicy": {"automated": None}}}
    edits = EditSettings(gitops_pause=True)
    require_permitted_patch(APPLICATIONS, pause, edits)
    for body, other_edits in ((pause, EditSettings()), ({"spec": {"source": {"path": "x"}}}, edits)):
        with pytest.raises(NotSent):
            require_permitted_patch(APPLICATIONS, body, other_edits)


@pytest.mark.parametrize("obstacle", ["kept", "solo", "right"])
def test_the_executor_checks_a_return_against_the_log_and_the_mode(gate, obstacle):
    change, attempt = start_return(gate)
    proposal, policy = gate.load_proposal(attempt), gate.rules()
    if obstacle == "kept":
        gate.audit.note("change.claim", {"keeps": change.id})
    elif obstacle == "solo":
        policy = replace(policy, solo=True)
    else:
        policy = replace(
            policy, policy=SimpleNamespace(rule=lambda _, ask: AuthzDecision(ask.act == "request", "a"))
        )
    validator = PreflightValidator(gate.change_store, gate.rules, gate.signer, gate)
    with pytest.raises(ProposalInvalid) as invalid:
        validator._require_still_approved(
            gate.change_store.get(attempt.id)[0], proposal, (), policy, reads_alerts=True
        )
    expected_words = {"kept": "was kept", "solo": "approvals.solo changed", "right": "has lost the right"}
    assert expected_words[obstacle] in invalid.value.message and invalid.value.event == "revoke"


def test_a_return_stops_at_a_step_that_never_arrived(gate):
    change = gate.make_until(build_steps(build_scale("ranker", 3), build_scale("web", 25)))
    attempt = gate.request_other_end("end-change", change)
    gate.board.fault = "lost before"
    gate.executor.execute_change(attempt.id)
    assert (gate.recover_change(attempt).note, gate.count_replicas()) == ("stopped at step 1 of 2", 3)
    attempt = gate.request_other_end("end-change", gate.make_until(CLUSTER_REQUESTS["annotate"]))
    gate.executor.execute_change(attempt.id)
    assert gate.reload(attempt).note == "every step was applied and read back"


def test_a_proposal_expires_at_its_end_and_the_builder_refuses_what_cannot_end(gate):
    change = gate.request_until(build_scale("ranker", 3), "2026-11-23T12:10:00Z")
    assert change.expires_at == gate.clock.now() + timedelta(minutes=10)
    args = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web", "until": "1h"}
    request = ChangeRequest(
        "rollout-restart", args | {"restarted_at": "2026-11-23T12:00:00Z"}, ("oidc:ana",), "why", "web"
    )
    gate.change_store.add_request(
        "chg-1", request, cluster="prod", namespace="shop", conversation="", expires_at=change.expires_at
    )
    assert "cannot have an end" in gate.workflow.create_proposal("chg-1").note


def test_a_return_reads_each_step_back_and_reports_one_that_did_not_hold(gate):
    def build_limit(size):
        return build_step(
            "set-resources", kind="Deployment", name="web", container="app", limits={"memory": size}
        )

    def overwrite_count(key):
        gate.board.run_controllers(key)
        gate.get_workload("ranker")["spec"]["replicas"] = 3

    change = gate.make_until(build_steps(build_limit("9Gi"), build_limit("10Gi"), build_scale("ranker", 3)))
    attempt = gate.request_other_end("end-change", change)
    gate.board.landed = overwrite_count
    assert gate.executor.execute_change(attempt.id) == "FAILED"
    attempt = gate.reload(attempt)
    assert attempt.note == "Deployment shop/ranker does not hold its earlier values"
    assert "checked with the next step" not in attempt.outcome.evidence


def test_a_step_stops_if_what_it_is_bound_to_changed_during_an_earlier_step(gate):
    change = gate.request_steps(build_scale("ranker", 3), CLUSTER_REQUESTS["rollout-restart"])
    gate.board.at_write = lambda: gate.get_workload("web")["spec"].update(
        strategy={"rollingUpdate": {"maxSurge": 1}}
    )
    assert "spec.strategy" in gate.run_change(change).note and len(gate.board.written) == 1
