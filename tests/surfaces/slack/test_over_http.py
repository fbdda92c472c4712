"""Events over HTTP to `interlock serve`: only what Slack signed, now, once and in a form that can be read."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import pytest
import uvicorn

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from interlock.surfaces.service.server import build_service_uvicorn_config, open_listening_sockets
from interlock.surfaces.slack.manifest import EVENTS_PATH, build_app_manifest
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack, running_slack
from tests.support.database.migrated import migrated
from tests.surfaces.slack.conftest import DEMO, furnished, settings_for

JSON = {"content-type": "application/json"}


@dataclass(frozen=True)
class Site:
    """A service that Slack sends to."""

    slack: Slack
    url: str

    def send(self, body: bytes, headers: dict[str, str]) -> int:
        """Send something there; the status."""
        return httpx.post(self.url, content=body, headers=headers, timeout=30, trust_env=False).status_code


@contextmanager
def serving_http(slack: Slack, store: Path | str, cache: Path, port: int = 0, **tokens: Any) -> Iterator[int]:
    """`interlock serve` with Slack; the port."""
    app = slack.app
    assert app
    more = {"app_token": None, "signing_secret": app.signing_secret, **tokens}
    with open_runtime(
        Settings(settings_for(slack, slack=more)),
        principal=Principal("local:tester"),
        replay=DEMO,
        state_dir=migrated(Path(store)),
        cache_dir=cache,
        environment={},
    ) as runtime:
        settings = ServeSettings(port=port)
        sockets = open_listening_sockets(settings)
        server = uvicorn.Server(build_service_uvicorn_config(create_app(runtime, settings), settings))
        thread = threading.Thread(target=server.run, args=(sockets,))
        thread.start()
        try:
            yield sockets[0].getsockname()[1]
        finally:
            server.should_exit = True
            thread.join()


@pytest.fixture(scope="module")
def site(cache: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """The token in its settings has expired, as it has in most of the life of an app with rotation."""
    with running_slack() as slack:
        tokens = furnished(slack).rotation.settings()
        slack.rotation.expire()
        with serving_http(slack, tmp_path_factory.mktemp("site"), cache, **tokens) as port:
            url = f"http://127.0.0.1:{port}{EVENTS_PATH}"
            slack.create_app(build_app_manifest(f"http://127.0.0.1:{port}"))
            site = Site(slack, url)
            challenge = json.dumps({"type": "url_verification", "challenge": "abc"}).encode()
            while site.send(challenge, {**JSON, **slack.signed(challenge)}) == 503:  # Slack is being reached
                time.sleep(0.1)
            yield site


def event(**more: Any) -> bytes:
    return json.dumps(
        {"type": "event_callback", "event_id": "Ev1", "team_id": "T0LOCAL", "event": {}, **more}
    ).encode()


def test_a_mention_that_comes_over_http_is_answered(site: Site) -> None:
    asked = site.slack.say("UANA", "COPS", "<@U0BOT> what is wrong in checkout?")
    said = site.slack.until(
        lambda: [m for m in site.slack.thread("COPS", asked) if "[Stop]" not in shown(m)], 60
    )
    assert "checkout-api fails" in shown(said[0])


@pytest.mark.parametrize(
    ("body", "headers"),
    [
        (event(), {}),
        (event(), {"x-slack-signature": "v0=" + "0" * 64, "x-slack-request-timestamp": "soon"}),
        (b"\\xff\\xfe{}", {"x-slack-signature": "v0=" + "0" * 64, "x-slack-request-timestamp": "1"}),
        (b"{not json", {"x-slack-signature": "v0=" + "0" * 64, "x-slack-request-timestamp": "1"}),
    ],
)
def test_what_slack_did_not_sign_is_refused_before_it_is_read(
    site: Site, body: bytes, headers: dict[str, str]
) -> None:
    assert site.send(body, {**JSON, **headers}) == 401


def test_an_old_a_future_a_foreign_and_a_changed_request_are_refused(site: Site) -> None:
    signed = site.slack.signed
    assert site.send(event(), {**JSON, **signed(event(), at=time.time() - 301)}) == 401
    assert site.send(event(), {**JSON, **signed(event(), at=time.time() + 400)}) == 401
    assert site.send(event(), {**JSON, **signed(event(), secret="another")}) == 401
    assert site.send(event(event_id="Ev2"), {**JSON, **signed(event())}) == 401


def test_a_request_that_was_taken_is_not_taken_again(site: Site) -> None:
    body = event(event_id="Ev-replayed")
    headers = {**JSON, **site.slack.signed(body)}
    assert [site.send(body, headers) for _ in range(2)] == [200, 401]


@pytest.mark.parametrize("body", [b"{not json", b"[1]", b"[" * 100_000, b"\\xff\\xfe", b"payload=%7B", b""])
@pytest.mark.parametrize("kind", ["application/json", "application/x-www-form-urlencoded", "text/plain"])
def test_what_is_signed_and_cannot_be_read_is_refused_and_breaks_nothing(
    site: Site, body: bytes, kind: str
) -> None:
    assert site.send(body, {"content-type": kind, **site.slack.signed(body)}) in (400, 401)


def test_only_one_of_several_concurrent_copies_is_taken(site: Site) -> None:
    mention = {"type": "app_mention", "user": "UANA", "channel": "COPS", "ts": "1.1", "text": "<@U0BOT> help"}
    body = event(event_id="Ev-concurrent", event=mention)
    headers = {**JSON, **site.slack.signed(body)}
    with httpx.Client(timeout=30, trust_env=False) as client, ThreadPoolExecutor(8) as pool:
        responses = pool.map(lambda _: client.post(site.url, content=body, headers=headers), range(8))
        assert sorted(response.status_code for response in responses) == [200, *[401] * 7]
