"""A reconciliation is through when `flux reconcile` would say so, for each kind that Flux reconciles."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from interlock.approvals.contract.model import EffectStatus
from interlock.approvals.gate.permits import RECONCILE_ANNOTATION
from interlock.approvals.registry import find_action
from interlock.core.errors import BadInput
from tests.support.acting.custom import FLUX, CustomStage, custom_stage

AT, LATER = "2026-11-23T10:00:00Z", "2026-11-23T10:00:30Z"
READY = ("Ready", "True", "Succeeded")
BROKEN = ("Ready", "False", "BuildFailed")
RETRYING = ("Reconciling", "True", "ProgressingWithRetry")


@pytest.fixture
def stage() -> Iterator[CustomStage]:
    with custom_stage() as made:
        yield made


def asked(stage: CustomStage, kind: str) -> Any:
    return stage.named(kind=kind, name="shop", requested_at=AT)


def effect(stage: CustomStage, kind: str, applied: Any) -> EffectStatus:
    action = find_action("flux-reconcile")
    return action.check_effect(action.parse_args(asked(stage, kind)), stage.context, applied.intent)


@pytest.mark.parametrize("kind", FLUX)
def test_each_kind_is_asked_by_its_annotation_and_its_status_is_the_effect(
    kind: str, stage: CustomStage
) -> None:
    stage.flux(kind)
    shown = stage.preview("flux-reconcile", asked(stage, kind))
    action = find_action("flux-reconcile")
    assert shown.diff == action.preview_offline(action.parse_args(asked(stage, kind)), stage.context).diff
    applied = stage.apply("flux-reconcile", asked(stage, kind), shown)
    assert stage.api.held(kind, "shop")["metadata"]["annotations"][RECONCILE_ANNOTATION] == AT
    assert applied.intent.inverse.action is None
    assert effect(stage, kind, applied).state == "not yet"
    stage.reconciled(kind, None, READY, observedGeneration=1)
    assert effect(stage, kind, applied).state == "not yet"
    stage.reconciled(kind, AT, READY, observedGeneration=1)
    assert effect(stage, kind, applied).state == "verified"


CASES: dict[str, tuple[tuple[tuple[str, str, str], ...], dict[str, Any], str, bool]] = {
    "no condition yet": ((), {}, "not yet", False),
    "at work": ((("Ready", "Unknown", "Progressing"), ("Reconciling", "True", "Progressing")), {}, "not yet", True),
    "failed, and tried again later": ((BROKEN, RETRYING), {}, "not yet", False),
    "given up": ((BROKEN, ("Stalled", "True", "RetriesExceeded")), {}, "failed", False),
    "ready at an older generation": ((READY,), {"observedGeneration": 0}, "not yet", False),
    "ready, and of a kind that observes no generation": ((READY,), {}, "verified", False),
}  # fmt: skip


@pytest.mark.parametrize("case", CASES)
def test_a_handled_request_is_judged_as_flux_judges_it(case: str, stage: CustomStage) -> None:
    conditions, status, state, busy = CASES[case]
    stage.flux("Kustomization")
    applied = stage.apply("flux-reconcile", asked(stage, "Kustomization"))
    stage.reconciled("Kustomization", AT, *conditions, **status)
    found = effect(stage, "Kustomization", applied)
    assert (found.state, found.busy) == (state, busy), stage.said(found)


def test_a_reconciliation_that_keeps_failing_ends_with_the_words_of_flux(stage: CustomStage) -> None:
    stage.flux("GitRepository")
    args = asked(stage, "GitRepository")
    applied = stage.apply("flux-reconcile", args)
    stage.reconciled("GitRepository", AT, BROKEN, RETRYING)
    found = stage.verdict("flux-reconcile", args, applied, seconds=0)
    assert found.state == "failed" and "Ready is False: Ready said" in stage.said(found)


def test_whoever_asks_again_before_flux_comes_to_it_does_not_keep_this_request_open(
    stage: CustomStage,
) -> None:
    stage.flux("HelmRelease")
    applied = stage.apply("flux-reconcile", asked(stage, "HelmRelease"))
    again = {"metadata": {"annotations": {RECONCILE_ANNOTATION: LATER}}}
    stage.api.controller("HelmRelease", "shop", again)
    assert effect(stage, "HelmRelease", applied).state == "not yet"
    stage.reconciled("HelmRelease", LATER, READY)
    assert effect(stage, "HelmRelease", applied).state == "verified"


def test_a_helm_repository_of_type_oci_is_refused_since_flux_reconciles_none(stage: CustomStage) -> None:
    stage.flux("HelmRepository", type="oci", url="oci://charts.example.org")
    with pytest.raises(BadInput, match="of type oci") as refused:
        stage.preview("flux-reconcile", asked(stage, "HelmRepository"))
    assert refused.value.hint == "request flux-reconcile for the HelmRelease that uses it"


def test_what_is_suspended_or_being_deleted_is_refused(stage: CustomStage) -> None:
    stage.flux("Kustomization", suspend=True)
    with pytest.raises(BadInput, match="is suspended"):
        stage.preview("flux-reconcile", asked(stage, "Kustomization"))
    ends = {"metadata": {"deletionTimestamp": AT}, "spec": {"suspend": False}}
    stage.api.controller("Kustomization", "shop", ends)
    with pytest.raises(BadInput, match="is being deleted"):
        stage.preview("flux-reconcile", asked(stage, "Kustomization"))


def test_what_was_suspended_meanwhile_is_not_taken_for_reconciled(stage: CustomStage) -> None:
    # The helm-controller notes the request as handled also where it does nothing.
    stage.flux("HelmRelease")
    applied = stage.apply("flux-reconcile", asked(stage, "HelmRelease"))
    stage.api.controller("HelmRelease", "shop", {"spec": {"suspend": True}})
    stage.reconciled("HelmRelease", AT, READY)
    found = effect(stage, "HelmRelease", applied)
    assert found.state == "failed" and "was suspended" in stage.said(found)
