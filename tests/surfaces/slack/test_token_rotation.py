"""A bot token that expires is renewed once, for every process, and no token is stored in clear (row S11)."""

from __future__ import annotations

import gzip
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from interlock.core.errors import BadInput
from interlock.core.store import Store
from interlock.core.store.backup import write_database_backup
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.health import check_slack_health
from interlock.surfaces.slack.settings import SlackSettings
from tests.fakes.slack_server import Slack
from tests.surfaces.slack.conftest import Served, Serving, settings_for


def process(slack: Slack, tokens: dict[str, Any], store: Store) -> SlackApi:
    return SlackApi(SlackSettings(**settings_for(slack, slack=tokens)["slack"]), store)


def who(api: SlackApi) -> str:
    return api.call_method(api.retrying_client.auth_test).get_text("user")


def renewals(slack: Slack) -> int:
    return sum(method == "oauth.v2.access" for method, _ in slack.calls)


@pytest.mark.system
def test_questions_are_answered_day_after_day_and_after_a_restart(slack: Slack, serving: Serving) -> None:
    tokens = slack.rotation.settings()
    for over_http in (False, True):
        with serving(slack=tokens, over_http=over_http) as started:
            slack.rotation.expire()
            assert "checkout-api fails" in Served(slack, *started).ask("what is wrong in checkout?")
    assert renewals(slack) == 2


@pytest.mark.system
def test_doctor_names_a_token_that_rotates_and_is_not_renewed(slack: Slack, serving: Serving) -> None:
    with serving(slack={"bot_token": slack.rotation.settings()["bot_token"]}) as (_, runtime):
        before = [str(one) for one in check_slack_health(runtime)]
        slack.rotation.expire()
        (after,) = check_slack_health(runtime)
    assert any("expires within 12 hours" in one and "slack.rotation" in one for one in before)
    assert "token_expired" in str(after) and "slack.rotation" in str(after)


def test_replicas_that_notice_at_once_renew_once(slack: Slack, either_store: Store) -> None:
    tokens, together = slack.rotation.settings(), threading.Barrier(5)
    replicas = [process(slack, tokens, either_store) for _ in range(together.parties)]

    def ask(api: SlackApi) -> str:
        together.wait()
        return who(api)

    for day in (1, 2, 3):
        slack.rotation.expire()
        with ThreadPoolExecutor(together.parties) as pool:
            assert set(pool.map(ask, replicas)) == {"interlock"}
        assert renewals(slack) == day


def test_a_process_that_starts_after_the_stored_token_expired_renews_it(
    slack: Slack, either_store: Store
) -> None:
    tokens = slack.rotation.settings()
    for _ in range(2):
        slack.rotation.expire()
        assert who(process(slack, tokens, either_store)) == "interlock"


def test_a_backup_holds_no_token(slack: Slack, either_store: Store, tmp_path: Path) -> None:
    rows_before = write_database_backup(either_store, tmp_path / "new").rows
    api = process(slack, slack.rotation.settings(), either_store)
    slack.rotation.expire()
    who(api)
    assert write_database_backup(either_store, tmp_path / "backup").rows == rows_before + 1
    content = gzip.decompress((tmp_path / "backup").read_bytes()).decode()
    assert not any(token in content for token in slack.rotation.issued)


def test_a_renewal_whose_answer_is_lost_is_repeated_within_the_grace_period(
    slack: Slack, either_store: Store
) -> None:
    api = process(slack, slack.rotation.settings(), either_store)
    slack.rotation.expire()
    slack.rotation.grace, slack.broken["oauth.v2.access"] = True, lambda: None
    assert who(api) == "interlock"


def test_a_young_token_that_is_refused_for_another_reason_is_not_renewed(
    slack: Slack, either_store: Store
) -> None:
    api = process(slack, slack.rotation.settings(), either_store)
    slack.rotation.expire("invalid_auth")
    who(api)
    slack.rotation.expire("invalid_auth")
    with pytest.raises(BadInput, match="invalid_auth"):
        who(api)
    with pytest.raises(BadInput, match="invalid_auth"):
        api.call_method(api.retrying_client.apps_connections_open, app_token="xapp-wrong")
    assert renewals(slack) == 1


@pytest.mark.parametrize("setting", ["client_id", "client_secret", "refresh_token"])
def test_a_wrong_setting_is_named_and_a_new_installation_starts_afresh(
    setting: str, slack: Slack, either_store: Store
) -> None:
    api = process(slack, slack.rotation.settings(**{setting: "wrong"}), either_store)
    slack.rotation.expire()
    with pytest.raises(BadInput) as refusal:
        who(api)
    assert f"slack.rotation.{setting}" in str(refusal.value.hint)
    api = process(slack, slack.rotation.settings(), either_store)
    slack.rotation.expire()
    assert who(api) == "interlock"
