"""Pull requests by a GitHub App."""

from __future__ import annotations

from contextlib import closing

import pytest

from interlock.approvals.settings import ForgeSettings
from interlock.core.store import open_default_sqlite_store
from tests.fakes.forges import READ_TOKEN, REPOSITORY, WRITE_TOKEN
from tests.fakes.github_app import APP_ID, AppLogin, get_private_key_pem
from tests.support.database.migrated import migrated
from tests.support.gate.git_world import GitWorld


@pytest.fixture
def kind():
    return "github"


@pytest.fixture
def login(forge):
    app_login = AppLogin(READ_TOKEN, WRITE_TOKEN)
    forge.instead = app_login.answer
    return app_login


@pytest.fixture
def world(forge, tmp_path):
    settings = forge.settings(app_id=APP_ID, read_token_variable="")
    with (
        closing(open_default_sqlite_store(migrated(tmp_path))) as store,
        closing(GitWorld(store, tmp_path, settings, {"FORGE_WRITE": get_private_key_pem()})) as git_world,
    ):
        yield git_world


def test_an_app_previews_with_a_read_token_and_gets_a_write_token_only_after_approval(world, forge, login):
    change = world.ask()
    read_only = {"metadata": "read", "contents": "read", "pull_requests": "read"}
    assert login.token_requests == [{"repositories": ["gitops"], "permissions": read_only}]
    assert (world.carry_out(change).state, len(forge.pulls), len(login.token_requests)) == ("SUCCEEDED", 1, 2)
    assert not any("PRIVATE KEY" in repr(request) for request in forge.requests)


def test_an_app_that_may_not_write_fails_with_githubs_reason(world, forge, login):
    login.granted["contents"] = "read"
    change = world.carry_out(world.ask())
    assert (change.state, list(forge.branches)) == ("FAILED", ["main"])
    assert "The permissions requested are not granted" in change.note


def test_a_secret_that_is_no_private_key_is_named(world_with, login):
    assert "is not an RSA private key" in world_with(app_id=APP_ID, read_token_variable="").ask().note


@pytest.mark.parametrize(
    ("settings", "reason"),
    [
        ({"kind": "gitlab"}, "app_id is for the kind github"),
        ({"repositories": [REPOSITORY, "other/gitops"]}, "one owner"),
        ({"read_token_file": "token"}, "its own read tokens"),
    ],
)
def test_settings_that_no_installation_fits_are_refused(settings, reason):
    app = {"kind": "github", "repositories": [REPOSITORY], "app_id": APP_ID, "token_file": "key.pem"}
    with pytest.raises(ValueError, match=reason):
        ForgeSettings.model_validate(app | settings)
