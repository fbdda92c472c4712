"""The real Slack service on the demo replay, against a stand-in for Slack on loopback."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

import interlock
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.surfaces.slack.manifest import build_app_manifest
from interlock.surfaces.slack.service import SlackService, open_slack_service
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack, running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.database.migrated import migrated
from tests.support.preloaded.program import find_preloaded_program
from tests.surfaces.slack.http_events import route_http_events

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"
PEOPLE = {"person:ana": [f"slack:{TEAM}/UANA", "oidc:ana"], "person:bo": ["bo@example.com"]}
Serving = Callable[..., AbstractContextManager[tuple[SlackService, Runtime]]]


@pytest.fixture
def slack() -> Iterator[Slack]:
    """A workspace with the app, two people whom we know, and a channel."""
    with running_slack() as workspace:
        yield furnished(workspace)


def furnished(workspace: Slack) -> Slack:
    """The workspace with the app, two people whom we know, and a channel."""
    workspace.create_app(build_app_manifest())
    for user in ("UANA", "UBO"):
        workspace.add_user(user, name=user[1:].title(), email=f"{user[1:].lower()}@example.com")
    workspace.add_channel("COPS", "UANA", "UBO", "U0BOT")
    return workspace


def settings_for(workspace: Slack, **more: Any) -> dict[str, Any]:
    """The settings that reach this workspace."""
    app = workspace.app
    assert app
    reach = {"bot_token": app.bot_token, "app_token": app.app_token, "api_url": workspace.api_url}
    sections = {"slack": {**reach, **more.pop("slack", {})}, "identity": {"people": PEOPLE}}
    return {**sections, **more}


@pytest.fixture(scope="session")
def cache(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """What was indexed is shared."""
    return tmp_path_factory.mktemp("cache")


@contextmanager
def served_at(
    workspace: Slack, state: Path, cache: Path, **more: Any
) -> Iterator[tuple[SlackService, Runtime]]:
    """The service on a `replay` (the demo); `model` makes the chat model that answers, `folders` are searched too.

    Events come over HTTP, in their order. With `over_http=False` they come through Socket Mode, whose listener is
    a process that costs a CPU second.
    """
    model, folders, replay = more.pop("model", None), more.pop("folders", ()), more.pop("replay", DEMO)
    calendar = more.pop("calendar", None)
    if more.pop("over_http", True):
        workspace.keeps_order = True
        http_settings = {"app_token": None, "signing_secret": workspace.installed.signing_secret}
        more["slack"] = {**http_settings, **more.get("slack", {})}
    with open_runtime(
        Settings(settings_for(workspace, **more)),
        principal=Principal("local:tester"),
        replay=replay,
        state_dir=migrated(state),
        cache_dir=cache,
        environment={},
        model=model,
        knowledge=folders,
    ) as runtime:
        service = open_slack_service(runtime, calendar) if calendar else open_slack_service(runtime)
        service.start()
        try:
            with nullcontext() if service.listener else route_http_events(workspace, service.app):
                yield service, runtime
        finally:
            service.shut_down()


@pytest.fixture
def serving(slack: Slack, cache: Path, tmp_path: Path) -> Serving:
    """Starts the service with these settings; what it keeps is there again the next time."""
    return lambda **more: served_at(slack, tmp_path / "state", cache, **more)


@dataclass(frozen=True)
class Served:
    """A workspace and the service in it."""

    slack: Slack
    service: SlackService
    runtime: Runtime

    def answer(self, channel: str, root: str) -> dict[str, Any]:
        """The one message that the thread ends with, once the work is done."""
        self.slack.until(lambda: self.slack.thread(channel, root), 60)
        return self.slack.until(lambda: self._finished(channel, root), 60)

    def ask(
        self, text: str, *, user: str = "UANA", channel: str = "COPS", thread: str = "", **more: Any
    ) -> str:
        """Mention the app; the words of its answer."""
        ts = self.slack.say(user, channel, f"<@U0BOT> {text}".strip(), thread=thread, **more)
        return shown(
            self.slack.until(lambda: (m := self._finished(channel, thread or ts)) and m["ts"] > ts and m, 60)
        )

    def settled(self) -> None:
        """Wait until everything that was delivered so far is worked off."""
        slack = self.slack
        slack.until(lambda: len(slack.waited) == slack.sent)
        slack.until(lambda: self.service.workers.inbox.count_unfinished_deliveries() == 0, 60)

    def _finished(self, channel: str, root: str) -> dict[str, Any] | None:
        said = self.slack.thread(channel, root)
        return said[-1] if said and not any("[Stop]" in shown(each) for each in said) else None


@pytest.fixture(scope="module")
def over_http() -> bool:
    """How events reach `served`. A file that tests Socket Mode overrides this."""
    return True


@pytest.fixture(scope="module")
def served(cache: Path, tmp_path_factory: pytest.TempPathFactory, over_http: bool) -> Iterator[Served]:
    """One service for a whole file of tests."""
    with running_slack() as workspace:
        state = tmp_path_factory.mktemp("served") / "state"
        with served_at(furnished(workspace), state, cache, over_http=over_http) as (service, runtime):
            yield Served(workspace, service, runtime)


@contextmanager
def program(
    slack: Slack, folder: Path, *words: str, replay: str = "demo", executable: str = "", **sections: Any
) -> Iterator[subprocess.Popen[str]]:
    """A real process of ours that answers in Slack, of a recorded incident or of what the settings name.

    It runs the preloaded program, unless `executable` names another.
    """
    app = slack.app
    assert app
    reach = {"bot_token": app.bot_token, "app_token": app.app_token, "api_url": slack.api_url}
    people = {person: [*aliases] for person, aliases in PEOPLE.items()}
    settings = {"slack": reach, "identity": {"people": people}, **sections}
    (folder / "interlock.yaml").write_text(json.dumps(settings))
    own = {k: v for k, v in os.environ.items() if not k.startswith("INTERLOCK_")}
    environment = own | {"HOME": str(folder), "INTERLOCK_STATE_DIR": str(migrated(folder / "state"))}
    command = [executable or find_preloaded_program(), *words, *(["--replay", replay] if replay else [])]
    with subprocess.Popen(command, cwd=folder, env=environment, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr
        assert process.stderr.readline()  # it says that it listens
        try:
            yield process
        finally:
            process.terminate()
