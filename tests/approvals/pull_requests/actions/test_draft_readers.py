"""Only readers of its repository request, see or act on a drafted pull request."""

import pytest

from interlock.agent.runtime import open_runtime
from interlock.approvals.client.change_client import ChangeClient
from interlock.approvals.gate.rules.source_readers import refuse_source_lookup
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.identity import Principal, local_principal
from interlock.core.messaging.outbox import Outbox
from interlock.core.policy.source_access import SourceAccess
from interlock.core.settings import Settings
from tests.fakes.forges import REPOSITORY
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, build_draft
from tests.support.gate.world import HEADER, RULES
from tests.support.git_files import commit_files, run_git

SOURCE_RULE = """@id("private") forbid (principal, action, resource is Interlock::Source)
unless { principal in Interlock::Group::"owners" };"""


def request_new_file(client, principal, address=f"http://git.example/{REPOSITORY}"):
    draft = build_draft({}, {"apps/shop/new.yaml": CONFIG_MAP % "northwind"}).model_dump(mode="json")
    args = {"cluster": "prod", "title": "Add", "draft": draft | {"repository": address}}
    return client.request_change(principal, "pull-request-draft", args, reason="load", conversation="thread")


@pytest.mark.parametrize(
    ("readers", "rule"), [(("owners",), ""), ((), SOURCE_RULE)], ids=["readers", "policy"]
)
def test_a_service_without_the_sources_keeps_a_draft_from_other_people(world_with, readers, rule):
    world = world_with(editable=EDITABLE)
    world.bundle(HEADER | {"groups": HEADER["groups"] | {"owners": ["oidc:ana", "oidc:cho"]}}, RULES + rule)
    sources = (SourceAccess("/knowledge/shop", readers),)
    chat_client = ChangeClient(
        world.change_store, world.rules, world.redactor, find_sources=lambda _: sources
    )
    change = world.workflow.create_proposal(request_new_file(chat_client, world.who("ana")).id)
    client = world.change_client
    outsider = world.who("ben")
    for attempt in (
        lambda: request_new_file(chat_client, outsider),
        lambda: client.get(outsider, change.id),
        lambda: client.get_change_history(outsider, change.id),
        lambda: world.say("ben", change),
        lambda: world.workflow.revoke_change(world.decider("ben").principal, change.id, ""),
    ):
        with pytest.raises(PolicyDenied, match="may not read in full"):
            attempt()
    assert not client.list_visible_changes(outsider)
    assert not client.is_eligible_approver(outsider, change)
    events_text = repr(list(Outbox(world.store).list_undelivered_events()))
    assert "PROPOSED" in events_text and "northwind" not in events_text
    assert client.is_eligible_approver(world.who("cho"), change)
    assert client.list_visible_changes(world.who("cho")) == [change]
    assert "northwind" in world.say("cho", change).card.render_text()


def test_a_service_without_the_sources_takes_no_draft(world):
    client = ChangeClient(world.change_store, world.rules, world.redactor, find_sources=refuse_source_lookup)
    with pytest.raises(BadInput, match="who may read"):
        request_new_file(client, world.who("ana"))


@pytest.mark.system
def test_the_readers_come_from_the_settings_however_the_address_is_spelt(forge, tmp_path):
    for name in ("shop", "board"):
        commit_files(tmp_path / name, {"README.md": name})
    run_git(tmp_path / "shop", "remote", "add", "origin", f"https://git.example/{REPOSITORY}.git")
    sources = [{"path": str(tmp_path / name), "readers": [name]} for name in ("shop", "board")]
    approvals = {"enabled": True, "solo": True, "split": True, "forges": {"code": forge.settings()}}
    settings = Settings({"knowledge": {"sources": sources}, "approvals": approvals})
    reader = Principal(local_principal().id, groups=("shop",))
    outsider = Principal(local_principal().id, groups=("board",))
    with open_runtime(
        settings, principal=reader, state_dir=tmp_path / "state", cache_dir=tmp_path / "cache", environment={}
    ) as runtime:
        client = runtime.approvals.change_client
        change = request_new_file(client, reader, f"git@alias.example:mirror/{REPOSITORY.upper()}")
        assert client.list_visible_changes(reader) == [change]
        assert not client.list_visible_changes(outsider)
        with pytest.raises(PolicyDenied, match="may not read in full"):
            request_new_file(client, reader, "https://git.example/not/connected")


@pytest.mark.system
@pytest.mark.parametrize("path", ["{root}/shop", "shop", "{root}/link"], ids=["absolute", "relative", "link"])
def test_an_older_draft_follows_the_current_readers(forge, tmp_path, monkeypatch, path):
    monkeypatch.chdir(tmp_path)
    commit_files(tmp_path / "shop", {"README.md": "shop"})
    run_git(tmp_path / "shop", "remote", "add", "origin", f"https://git.example/{REPOSITORY}.git")
    (tmp_path / "link").symlink_to(tmp_path / "shop")
    approvals = {"enabled": True, "solo": True, "split": True, "forges": {"code": forge.settings()}}
    reader = Principal(local_principal().id, groups=("payments",))
    outsider = Principal(local_principal().id, groups=("board",))

    def start_runtime(readers):
        sources = [{"path": path.format(root=tmp_path), "readers": readers}]
        settings = Settings({"knowledge": {"sources": sources}, "approvals": approvals})
        folders = {"state_dir": tmp_path / "state", "cache_dir": tmp_path / "cache"}
        return open_runtime(settings, principal=reader, environment={}, **folders)

    with start_runtime([]) as runtime:
        change = request_new_file(runtime.approvals.change_client, reader)
        assert runtime.approvals.change_client.list_visible_changes(outsider) == [change]
    with start_runtime(["payments"]) as runtime:
        client = runtime.approvals.change_client
        assert client.list_visible_changes(reader) == [change]
        with pytest.raises(PolicyDenied, match="may not read in full"):
            client.get(outsider, change.id)
