"""A card keeps to the `exclude` and `readers` settings of the repository's knowledge sources."""

import pytest

from interlock.agent.runtime import open_runtime
from interlock.approvals.pull_requests.actions.pull_request import build_pull_request_args
from interlock.core.identity import Principal, local_principal
from interlock.core.messaging.outbox import Outbox
from interlock.core.settings import Settings
from tests.fakes.forges import REPOSITORY
from tests.support.gate.drafts import EDITABLE, build_draft
from tests.support.gate.git_world import FILE, MANIFEST, MORE_MEMORY
from tests.support.gate.world import PEOPLE
from tests.support.git_files import commit_files, run_git

pytestmark = pytest.mark.system
OVERLAYS = {
    "apps/shop/kustomization.yaml": "resources: [web.yaml]\n",
    "apps/staging/kustomization.yaml": "resources: [../shop]\n",
    "apps/prod/kustomization.yaml": "resources: [../shop]\nnamePrefix: northwind-\n",
    "apps/notes.md": "Notes\n",
}
FILE_COMMENT = "see the load test"


@pytest.fixture
def world(world_with):
    world = world_with(editable=EDITABLE)
    world.restart(PEOPLE | {"oidc:ana": (local_principal().id,)})
    return world


@pytest.fixture
def request_from_chat(world, forge, tmp_path):
    """Request through a chat service that has the sources, and preview in a service that does not."""
    clone = tmp_path / "clones" / "shop"
    commit_files(clone, OVERLAYS)
    run_git(clone, "remote", "add", "origin", f"https://git.example/{REPOSITORY}.git")

    def request_change(sources, action, args):
        sources = [source | {"path": str(tmp_path / source["path"])} for source in sources]
        approvals = {"enabled": True, "solo": True, "split": True, "forges": {"git": forge.settings()}}
        settings = Settings({"knowledge": {"sources": sources}, "approvals": approvals})
        requester = Principal(local_principal().id)
        with open_runtime(
            settings, principal=requester, state_dir=tmp_path, cache_dir=tmp_path / "cache", environment={}
        ) as runtime:
            client = runtime.approvals.change_client
            change = client.request_change(requester, action, args, reason="load", conversation="thread")
        return world.workflow.create_proposal(change.id)

    return request_change


@pytest.fixture
def request_scaling(request_from_chat, forge):
    forge.push(OVERLAYS)
    draft = build_draft(forge.files(), {FILE: MANIFEST.replace("replicas: 3", "replicas: 5")})
    args = {"cluster": "prod", "title": "Scale", "draft": draft.model_dump(mode="json")}
    return lambda *sources, **other_args: request_from_chat(sources, "pull-request-draft", args | other_args)


@pytest.mark.parametrize(
    ("folder", "pattern"),
    [("clones/shop", "apps/prod/"), ("clones/shop/apps", "prod/*"), ("clones", "shop/apps/prod/")],
)
def test_an_effect_on_excluded_files_is_a_gap(world, request_scaling, folder, pattern):
    change = request_scaling({"path": folder, "exclude": [pattern]})
    assert "3 → 5" in change.card.render_text()
    assert "northwind" not in repr(change)
    assert change.args.keys() == {"cluster", "title", "draft"}
    assert change.card.need["quorum"] == 2
    assert world.carry_out(change).state == "SUCCEEDED"


def test_only_files_that_no_source_shares_and_that_matter_make_a_gap(request_scaling):
    change = request_scaling(
        {"path": "clones/shop", "exclude": ["apps/prod/", "*.md"]}, {"path": "clones/shop/apps/prod"}
    )
    assert change.card.preview.is_complete
    assert "northwind" in change.card.render_text()


def test_the_requester_cannot_hide_files_from_the_approver(request_scaling):
    change = request_scaling({"path": "clones/shop"}, source_files=[{"exclude": ["apps/prod/"]}])
    assert "northwind" in change.card.render_text()


def test_a_draft_of_an_excluded_file_is_refused(request_scaling):
    change = request_scaling({"path": "clones/shop", "exclude": ["web.yaml"]})
    assert change.card is None
    assert f"excludes {FILE}" in change.note


def test_only_readers_see_the_line_of_a_value_and_others_still_approve(world, request_from_chat):
    args = build_pull_request_args("set-resources", MORE_MEMORY)
    change = request_from_chat([{"path": "clones/shop", "readers": ["owners"]}], "pull-request", args)
    client = world.change_client
    outsider = world.who("ben")
    for view in (
        change,
        client.get(outsider, change.id),
        client.list_visible_changes(outsider),
        list(Outbox(world.store).list_undelivered_events()),
        world.say("ben", change),
    ):
        assert "256Mi" in repr(view)
        assert FILE_COMMENT not in repr(view)
    assert FILE_COMMENT in repr(client.get(world.who("cho"), change.id))
    assert FILE_COMMENT in repr(client.list_visible_changes(world.who("cho")))
    assert world.carry_out(change).state == "SUCCEEDED"


def test_the_readers_of_another_source_hide_no_line(request_from_chat, tmp_path):
    commit_files(tmp_path / "board", {"README.md": "Board"})
    sources = [{"path": "clones/shop"}, {"path": "board", "readers": ["owners"]}]
    change = request_from_chat(sources, "pull-request", build_pull_request_args("set-resources", MORE_MEMORY))
    assert FILE_COMMENT in change.card.render_text()
