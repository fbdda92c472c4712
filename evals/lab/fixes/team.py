"""A team's set-up beside the lab: sign-in, Slack's stand-in and `interlock serve`."""

from __future__ import annotations

import json
import os
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from evals.lab.cluster import Cluster
from evals.lab.gitops import READER, WRITER, GitOps
from evals.lab.programs import this_interlock
from evals.prove.alerting import asked, free_port, program, until
from interlock.surfaces.slack.manifest import build_app_manifest
from tests.fakes.identity_provider import running_provider
from tests.fakes.slack_rules import shown as shown  # noqa: PLC0414
from tests.fakes.slack_server import running_slack

CHANNEL = "COPS"
PEOPLE = {"UONCALL": ("oncall", "dev"), "UAPPROVER": ("approver", "sre")}
"""The name and the group of each Slack user."""
RELIEF, WATCH = 180, 60
"""Seconds, in place of the product's ten minutes each."""
_PATIENCE = 600

Message = dict[str, Any]


@dataclass
class Team:
    """The running set-up."""

    slack: Any
    provider: Any
    url: str
    home: Path
    environment: dict[str, str]
    service: ExitStack = field(default_factory=ExitStack)
    pid: int = 0

    def serve(self) -> None:
        """Start the service."""
        words = [str(this_interlock()), "serve", f"--config={self.home / 'interlock.yaml'}"]
        log = self.home / f"serve-{self.pid}.log"
        self.pid = self.service.enter_context(program(words, log, self.environment))
        until(lambda: asked(f"{self.url}/api/v1/openapi.json"), _PATIENCE)

    def crash(self) -> None:
        """Kill the service, and start it again."""
        os.kill(self.pid, signal.SIGKILL)
        self.service.close()
        self.serve()

    def sign_in(self, tab: Any, user: str) -> None:  # noqa: ANN401 - the tests' browser
        """Go through the identity provider's login."""
        name, group = PEOPLE[user]
        email = {"email": f"{name}@example.com", "email_verified": True}
        self.provider.claims = {"sub": name, "groups": [group], "auth_time": int(time.time()), **email}
        tab.open(f"{self.url}/login?back=/changes")

    def message(self, *words: str, channel: str = CHANNEL) -> Message:
        """Wait for the newest message of a channel that shows one of these texts."""

        def newest() -> Message | None:
            listed = (each for each in reversed(self.slack.messages) if each["channel"] == channel)
            return next((each for each in listed if any(text in shown(each) for text in words)), None)

        return dict(self.slack.until(newest, _PATIENCE))

    def press(self, user: str, message: Message, beginning: str) -> Message:
        """Press the first button whose label begins so, and return it."""
        buttons = (
            each for block in message["blocks"] if block["type"] == "actions" for each in block["elements"]
        )
        button: Message = next(
            each for each in buttons if "text" in each and each["text"]["text"].startswith(beginning)
        )
        self.slack.press(user, message, button["text"]["text"])
        return button


def approve_on_page(tab: Any, reason: str) -> None:  # noqa: ANN401 - the tests' browser
    """Approve the open change with the keyboard."""
    tab.tab_to("Your reason (saved in the audit log)")
    tab.type(reason)
    tab.press("Tab")
    tab.submit()


@contextmanager
def start_team(
    cluster: Cluster,
    gitops: GitOps | None,
    home: Path,
    settings: dict[str, Any],
    variables: dict[str, str] | None = None,
) -> Iterator[Team]:
    """Start sign-in, Slack's stand-in and the service; both people are in the channel."""
    home.mkdir(parents=True, exist_ok=True)
    port = free_port()
    with ExitStack() as stack:
        slack, provider = stack.enter_context(running_slack()), stack.enter_context(running_provider())
        slack.create_app(build_app_manifest())
        for user, (name, _) in PEOPLE.items():
            slack.add_user(user, name=name, email=f"{name}@example.com")
        slack.add_channel(CHANNEL, *PEOPLE, "U0BOT")
        url = f"http://localhost:{port}"
        settings = settings | {
            "approvals": {"url": url} | settings["approvals"],
            "serve": {"port": port, "public_url": url},
            "slack": {
                "bot_token": slack.app.bot_token,
                "app_token": slack.app.app_token,
                "api_url": slack.api_url,
                **settings.get("slack", {}),
            },
            "identity": {
                "oidc": {"issuer": provider.issuer, "audience": "interlock", "client_id": "interlock"},
                **settings.get("identity", {}),
            },
        }
        (home / "interlock.yaml").write_text(json.dumps(settings), encoding="utf-8")
        environment = cluster.environment() | {"INTERLOCK_STATE_DIR": str(home / "state")}
        environment |= variables or {}
        if gitops:
            environment |= {"GIT_READER": gitops.token(READER), "GIT_WRITER": gitops.token(WRITER)}
        running = Team(slack, provider, url, home, environment)
        stack.callback(running.service.close)
        running.serve()
        yield running


def build_settings(cluster: Cluster, gitops: GitOps | None) -> dict[str, Any]:
    """Return the settings for the lab's cluster and its repository."""
    context = cluster.kubectl("config", "current-context").strip()
    credential = {"kubeconfig": str(cluster.kubeconfig), "context": context}
    approvals: dict[str, Any] = {
        "enabled": True, "relief_seconds": RELIEF, "watch_seconds": WATCH,
        "clusters": {"lab": {"write": credential, "rights": "policy"}},
    }  # fmt: skip
    settings = {
        "clusters": {"default": "lab", "named": {"lab": credential}},
        "approvals": approvals,
        "alerts": {"channel": CHANNEL},
        "policy": {"access": {"approve": ["sre"]}},
    }
    if gitops:
        forge = {"kind": "gitea", "url": gitops.url, "repositories": [gitops.repository]}
        writer = {"token_variable": "GIT_WRITER", "readers_may_see": ["cluster:lab/*"]}
        approvals["forges"] = {"git": forge | writer}
        settings["platforms"] = {"sources": {"git": forge | {"secret_variable": "GIT_READER"}}}
    return settings
