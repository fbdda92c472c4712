"""A sync brings each source of an Application to the revision that was signed, by the Application's own options."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from interlock.approvals.contract.model import Preconditions
from interlock.approvals.registry import find_action
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import Digest
from tests.support.acting.controllers import COMMITS, argo_cd
from tests.support.acting.custom import SOURCE, VALUES, CustomStage, custom_stage

OLD, NEW = "1" * 40, "2" * 40
TWO = {"sources": [SOURCE, VALUES]}
OLD_FIELDS = "fafdcd4b523842491f47f857ee929cf30ab5c8bac0b09e0bcea6cb553fc25fa9"
"""What a proposal held of this Application before its sync policy counted."""


@pytest.fixture
def stage() -> Iterator[CustomStage]:
    with custom_stage() as made:
        made.controller = lambda: argo_cd(made.api)
        yield made


def operation(stage: CustomStage) -> Any:
    return stage.api.held("Application", "shop").get("operation")


def synced(stage: CustomStage, args: Any) -> Any:
    return stage.verdict(
        "argocd-sync", args, stage.apply("argocd-sync", args, stage.preview("argocd-sync", args))
    )


def test_one_source_is_synced_to_its_revision_and_argo_cds_word_is_the_effect(stage: CustomStage) -> None:
    stage.application()
    args = stage.named(name="shop", revision=NEW)
    shown = stage.preview("argocd-sync", args)
    assert {change.dotted_path for change in shown.diff.changes} == {
        "operation.initiatedBy.automated",
        "operation.initiatedBy.username",
        "operation.sync.prune",
        "operation.sync.revision",
    }
    assert operation(stage) is None
    applied = stage.apply("argocd-sync", args, shown)
    assert (
        stage.api.held("Application", "shop")["metadata"]["annotations"][PROPOSAL_ANNOTATION]
        == applied.intent.digest
    )
    found = stage.verdict("argocd-sync", args, applied)
    assert found.state == "verified" and f"synced {NEW}" in stage.said(found)


def test_each_of_several_sources_is_synced_to_its_own_revision(stage: CustomStage) -> None:
    stage.application(**TWO)
    args = stage.named(name="shop", revisions=[NEW, "v2"])
    applied = stage.apply("argocd-sync", args, stage.preview("argocd-sync", args))
    assert operation(stage)["sync"] == {"revisions": [NEW, "v2"], "prune": False}
    found = stage.verdict("argocd-sync", args, applied)
    assert found.state == "verified", stage.said(found)
    state = stage.api.held("Application", "shop")["status"]["operationState"]
    assert state["syncResult"]["revisions"] == [NEW, COMMITS["v2"]]
    assert f"{NEW} of {NEW}, {COMMITS['v2']} of v2" in stage.said(found)


@pytest.mark.parametrize(
    ("spec", "given", "said"),
    [
        (TWO, {"revision": NEW}, "has 2 sources, and 1 named"),
        (TWO, {"revisions": [NEW]}, "has 2 sources, and 1 named"),
        ({}, {"revisions": [NEW, OLD]}, "has 1 source, and 2 named"),
    ],
)
def test_another_number_of_revisions_than_sources_is_refused_since_argo_cd_would_ignore_it(
    spec: Any, given: Any, said: str, stage: CustomStage
) -> None:
    stage.application(**spec)
    with pytest.raises(BadInput, match=said) as refused:
        stage.preview("argocd-sync", stage.named(name="shop", **given))
    assert refused.value.hint and "https://git.example.org/shop at main" in refused.value.hint


def test_a_list_of_one_source_gets_a_list_of_one_revision(stage: CustomStage) -> None:
    stage.application(sources=[SOURCE])
    args = stage.named(name="shop", revision=NEW)
    assert synced(stage, args).state == "verified"
    assert stage.api.held("Application", "shop")["status"]["history"][-1]["revisions"] == [NEW]


def test_the_options_and_retries_of_the_sync_policy_are_those_of_the_sync(stage: CustomStage) -> None:
    options = ["CreateNamespace=true", "ServerSideApply=true"]
    retry = {"limit": 3, "backoff": {"duration": "5s", "factor": 2, "maxDuration": "3m"}}
    stage.application(syncPolicy={"syncOptions": options, "retry": retry})
    stage.apply("argocd-sync", stage.named(name="shop", revision=NEW))
    assert operation(stage)["sync"] == {"revision": NEW, "prune": False, "syncOptions": options}
    assert operation(stage)["retry"] == retry


def test_a_retry_may_not_go_on_to_a_revision_that_nobody_signed(stage: CustomStage) -> None:
    stage.application(syncPolicy={"retry": {"limit": 3, "refresh": True}})
    stage.apply("argocd-sync", stage.named(name="shop", revision=NEW))
    assert operation(stage)["retry"] == {"limit": 3}


def test_options_that_changed_after_the_preview_void_the_sync(stage: CustomStage) -> None:
    stage.application()
    args = stage.named(name="shop", revision=NEW)
    shown = stage.preview("argocd-sync", args)
    stage.api.controller("Application", "shop", {"spec": {"syncPolicy": {"syncOptions": ["Replace=true"]}}})
    with pytest.raises(Exception, match="changed after the preview"):
        stage.apply("argocd-sync", args, shown)


def test_a_refresh_by_argo_cd_voids_no_proposal_nor_one_that_was_signed_before(stage: CustomStage) -> None:
    stage.application()
    args = stage.named(name="shop", revision=NEW)
    shown = stage.preview("argocd-sync", args)
    stage.api.controller("Application", "shop", {"status": {"reconciledAt": "2026-11-23T10:03:00Z"}})
    action = find_action("argocd-sync")
    now = action.build_preconditions(action.read_current_state(action.parse_args(args), stage.context))
    assert stage.api.held("Application", "shop")["metadata"]["generation"] == 2
    assert shown.preconditions.list_changed_fields(now) == ()
    before = Preconditions("Application-shop", 1, Digest(OLD_FIELDS))
    assert before.list_changed_fields(now) == ()


def test_a_source_that_was_synced_to_another_commit_than_was_signed_is_a_failure(stage: CustomStage) -> None:
    stage.application(**TWO)
    args = stage.named(name="shop", revisions=[NEW, OLD])
    applied = stage.apply("argocd-sync", args)
    argo_cd(stage.api)
    result = {"revision": "", "revisions": [NEW, COMMITS["main"]]}
    stage.api.controller("Application", "shop", {"status": {"operationState": {"syncResult": result}}})
    found = stage.verdict("argocd-sync", args, applied)
    assert found.state == "failed" and f"{COMMITS['main']} of {OLD}" in stage.said(found)


@pytest.mark.parametrize(
    ("phase", "state"), [("Running", "not yet"), ("Terminating", "not yet"), ("Failed", "failed"), ("Error", "failed")]
)  # fmt: skip
def test_a_sync_is_waited_for_while_argo_cd_is_at_it(phase: str, state: str, stage: CustomStage) -> None:
    stage.application()
    args = stage.named(name="shop", revision=NEW)
    applied = stage.apply("argocd-sync", args)
    action = find_action("argocd-sync")
    typed = action.parse_args(args)
    assert action.check_effect(typed, stage.context, applied.intent).state == "not yet"
    with pytest.raises(BadInput, match="in progress"):
        action.read_current_state(typed, stage.context)
    argo_cd(stage.api, phase=phase)
    found = action.check_effect(typed, stage.context, applied.intent)
    assert (found.state, found.busy) == (state, state == "not yet")


def test_a_sync_that_somebody_else_started_is_not_taken_for_ours(stage: CustomStage) -> None:
    stage.application()
    args = stage.named(name="shop", revision=NEW)
    applied = stage.apply("argocd-sync", args)
    stage.api.controller("Application", "shop", {"operation": {"sync": {"revision": OLD}}})
    argo_cd(stage.api)
    found = stage.verdict("argocd-sync", args, applied)
    assert found.state == "failed" and "another one" in stage.said(found)


@pytest.mark.parametrize("spec", [{}, TWO])
def test_the_way_back_is_to_what_was_deployed_not_to_what_it_is_compared_with(
    spec: Any, stage: CustomStage
) -> None:
    stage.application(**spec)
    first = {"revisions": [OLD, "v2"]} if spec else {"revision": OLD}
    assert synced(stage, stage.named(name="shop", **first)).state == "verified"
    compared = {"status": "OutOfSync", "revision": COMMITS["main"]}
    stage.api.controller("Application", "shop", {"status": {"sync": compared}})
    then = {"revisions": [NEW, NEW]} if spec else {"revision": NEW}
    inverse = stage.apply("argocd-sync", stage.named(name="shop", **then)).intent.inverse
    back = {"revisions": [OLD, COMMITS["v2"]]} if spec else {"revision": OLD}
    undo_args = stage.named(name="shop", prune=False, bound_to="Application-shop", **back)
    assert (inverse.action, inverse.args) == ("argocd-sync", undo_args)
    stage.tick(0)
    assert synced(stage, inverse.args).state == "verified"


def inverse_of(stage: CustomStage, **more: Any) -> Any:
    action = find_action("argocd-sync")
    typed = action.parse_args(stage.named(name="shop", revision=NEW, **more))
    return action.build_undo_request(typed, action.read_current_state(typed, stage.context), Digest(""))


def test_there_is_no_way_back_from_the_first_sync_nor_past_automated_sync(stage: CustomStage) -> None:
    stage.application()
    assert "never synced" in inverse_of(stage).reason
    argo = {"status": {"sync": {"status": "Synced", "revision": OLD}}}
    stage.api.controller("Application", "shop", argo)
    assert inverse_of(stage).args["revision"] == OLD
    stage.api.controller("Application", "shop", {"spec": {"syncPolicy": {"automated": {}}}})
    assert "automated sync" in inverse_of(stage).reason
    stage.api.controller("Application", "shop", {"spec": {"syncPolicy": {"automated": {"enabled": False}}}})
    assert inverse_of(stage).args["revision"] == OLD


def test_there_is_no_way_back_by_revision_to_another_source(stage: CustomStage) -> None:
    stage.application()
    assert synced(stage, stage.named(name="shop", revision=OLD)).state == "verified"
    stage.api.controller("Application", "shop", {"spec": {"source": {"path": "elsewhere"}}})
    assert "others than at the last sync" in inverse_of(stage).reason


def test_without_a_history_the_last_operation_tells_what_was_deployed(stage: CustomStage) -> None:
    stage.application()
    assert synced(stage, stage.named(name="shop", revision=OLD)).state == "verified"
    stage.api.controller("Application", "shop", {"status": {"history": None}})
    assert inverse_of(stage).args["revision"] == OLD


def test_an_approver_is_told_that_automated_sync_goes_back_to_its_own_revision(stage: CustomStage) -> None:
    stage.application(syncPolicy={"automated": {"selfHeal": True}})
    assert stage.preview("argocd-sync", stage.named(name="shop", revision=NEW)).warnings == (
        "automated sync is on: it goes back to main",
    )
    assert stage.preview("argocd-sync", stage.named(name="shop", revision="main")).warnings == ()


def test_what_is_being_deleted_is_not_synced(stage: CustomStage) -> None:
    stage.application()
    ends = {"metadata": {"deletionTimestamp": "2026-11-23T10:00:00Z"}}
    stage.api.controller("Application", "shop", ends)
    with pytest.raises(BadInput, match="is being deleted"):
        stage.preview("argocd-sync", stage.named(name="shop", revision=NEW))


@pytest.mark.parametrize("given", [{}, {"revision": NEW, "revisions": [NEW]}, {"revisions": [""]}])
def test_a_sync_names_either_one_revision_or_one_for_each_source(given: Any, stage: CustomStage) -> None:
    with pytest.raises(BadInput, match="revision"):
        find_action("argocd-sync").parse_args(stage.named(name="shop", **given))


def test_deleting_what_left_the_source_is_a_higher_risk() -> None:
    action = find_action("argocd-sync")
    named = {"cluster": "test", "namespace": "shop", "name": "shop", "revision": NEW}
    assert [action.assess_risk(action.parse_args(named | {"prune": prune})) for prune in (False, True)] == [
        "medium",
        "high",
    ]
