"""Reruns, pauses, ends and returns are off unless something turns them on, and stored records gain no empty field."""

from datetime import UTC, datetime

import pytest

from interlock.approvals.clusters.edits.manifests import build_edit_manifests
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.http_writer import HttpClusterWriter
from interlock.approvals.record.follow_ups import Progress
from interlock.approvals.record.remaining_approvers import RemainingApprovers
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.approvals.registry import find_action
from interlock.core.connections.endpoint import Endpoint
from interlock.core.policy.access_bundle import render_access_bundle
from interlock.core.policy.settings import PolicySettings

NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)


def test_the_writer_itself_refuses_a_pause_and_a_foreign_job():
    writer = HttpClusterWriter(Endpoint(url="http://127.0.0.1:9"), dry_run=False)
    pause = {"spec": {"suspend": True}}
    with pytest.raises(NotSent, match="is not on the list"):
        writer.patch("kustomizations.kustomize.toolkit.fluxcd.io", "shop", "web", pause, "merge", "1")
    with pytest.raises(NotSent, match="only a stamped Job"):
        writer.create("jobs.batch", "shop", {"kind": "Job"})


def test_reruns_pauses_and_returns_are_off_by_default():
    assert (EditSettings().rerun_jobs, EditSettings().gitops_pause) == (False, False)
    assert ActionContext(None, None, None).is_return is False


@pytest.mark.parametrize(
    "setting",
    [
        {"gitops_pause": True},
        {"guard_rollbacks": True},
        {"host_access": ["ops/agent"]},
        {"protected_namespaces": ["vault"]},
        {"rerun_jobs": True},
        {"secrets": ["ops/db"]},
        {"service_accounts": ["ops/api"]},
    ],
)
def test_each_setting_reaches_the_admission_policy(setting):
    default_policy, *_ = build_edit_manifests(EditSettings(), "ops", "writer")
    policy, *_ = build_edit_manifests(EditSettings.model_validate(setting), "ops", "writer")
    assert policy != default_policy


def test_only_an_edit_of_fields_can_end():
    names = ("patch-object", "set-image", "create-object", "rerun-job")
    assert [find_action(name).can_end for name in names] == [True, True, False, False]
    assert [find_action(name).has_writes for name in ("restore-fields", "end-change")] == [True, False]


def test_a_bundle_knows_each_group_that_may_ask_or_sign():
    place = {"cluster": "staging", "groups": ["developers"]}
    for access in ({"ask": ["askers"]}, {"ask": ["all"], "request": ["askers"]}):
        settings = PolicySettings.model_validate({"access": access, "changes": {"not_production": [place]}})
        files = render_access_bundle(settings, "svc:triage")
        manifest = next(text for name, text in files.items() if name.endswith(".yaml"))
        assert "askers: []" in manifest and "developers: []" in manifest


def test_a_measurement_is_stored_only_if_it_was_taken():
    names = {"symptom_ended_at", "last_logged"}
    assert names.isdisjoint(Progress().model_dump())
    assert names <= Progress(symptom_ended_at=NOON, last_logged=NOON).model_dump().keys()
    probe = SymptomProbe(title="errors", query="up", at_most=1)
    fields = {"cluster": "prod", "window_seconds": 60, "baseline": SymptomSample(at=NOON, value=1)}
    stored = MeasuredSymptom(probe=probe, **fields).model_dump()
    assert "attempts_per_minute" not in stored and "traffic" not in stored["probe"]
    probe = probe.model_copy(update={"traffic": "requests"})
    stored = MeasuredSymptom(probe=probe, attempts_per_minute=2, **fields).model_dump()
    assert (stored["attempts_per_minute"], stored["probe"]["traffic"]) == (2, "requests")


def test_nobody_is_told_by_default_that_they_can_sign():
    assert RemainingApprovers().can_requester_sign is False
    assert "can_requester_sign" not in RemainingApprovers(can_requester_sign=True).model_dump()
