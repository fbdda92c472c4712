"""What a Slack workspace holds: people, channels, messages, and the app that was made from its manifest."""

from __future__ import annotations

import itertools
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from aiohttp import web

from tests.fakes.slack_rotation import Rotation
from tests.fakes.slack_rules import checked_manifest, shown

TEAM = "T0LOCAL"


@dataclass
class App:
    """An installed app. `request_url` is where its events go; empty: to its sockets."""

    scopes: set[str]
    events: set[str]
    commands: set[str]
    bot_token: str
    app_token: str
    signing_secret: str
    bot: str
    request_url: str = ""
    sockets: list[web.WebSocketResponse] = field(default_factory=list)


@dataclass(frozen=True)
class HistoryLimits:
    """The limits of conversations.history, and separately of conversations.replies."""

    calls_per_minute: int
    page_size: int


ORDINARY_LIMITS = HistoryLimits(calls_per_minute=50, page_size=999)
STRICT_LIMITS = HistoryLimits(calls_per_minute=1, page_size=15)
"""For an app that is distributed outside the Marketplace."""


class Workspace:
    """One workspace with one app. Everything may be called from any thread."""

    def __init__(self) -> None:
        self.users: dict[str, dict[str, Any]] = {}
        self.channels: dict[str, dict[str, Any]] = {}
        self.messages: list[dict[str, Any]] = []
        self.answers: list[dict[str, Any]] = []
        """What one person alone was shown."""
        self.unseen: list[dict[str, Any]] = []
        """Ephemeral messages for a thread without replies: Slack takes them and shows them to nobody."""
        self.files: dict[str, bytes] = {}
        self.downloads: list[str] = []
        self.history_limits: HistoryLimits | None = None
        self.read_clock: Callable[[], float] = time.time
        self.app: App | None = None
        self.rotation = Rotation()
        self._numbers = itertools.count(1)
        self._changed = threading.Condition()

    def create_app(self, manifest: dict[str, Any]) -> App:
        """What "Create New App, from a manifest" and "Install to Workspace" do."""
        checked_manifest(manifest)
        settings = manifest["settings"]
        name = manifest["features"]["bot_user"]["display_name"]
        self.add_user("U0BOT", name=name, is_bot=True)
        self.app = App(
            set(manifest["oauth_config"]["scopes"]["bot"]),
            set(settings["event_subscriptions"]["bot_events"]),
            {each["command"] for each in manifest["features"].get("slash_commands", [])},
            "xoxb-" + "1" * 12,
            "xapp-1-" + "2" * 12,
            "f" * 32,
            "U0BOT",
            "" if settings.get("socket_mode_enabled") else settings["event_subscriptions"]["request_url"],
        )
        return self.app

    def add_user(self, id: str, *, name: str = "", email: str = "", **more: Any) -> str:
        """Somebody; `more` are fields of Slack's user object."""
        profile = {"email": email or f"{id.lower()}@example.com", "display_name": name or id.lower()}
        self.users[id] = {"id": id, "team_id": TEAM, "name": name or id.lower(), "profile": profile, "is_bot": False, "deleted": False, "is_restricted": False, "is_ultra_restricted": False, **more}  # fmt: skip
        return id

    def add_channel(self, id: str, *members: str, kind: str = "channels", **more: Any) -> str:
        """A channel (`channels`), a private one (`groups`), a group message (`mpim`) or a direct message (`im`) with these members."""
        self.channels[id] = {"id": id, "name": id.lower(), "kind": kind, "members": list(members), "is_im": kind == "im", "is_private": kind != "channels", **more}  # fmt: skip
        return id

    def until(self, holds: Callable[[], Any], seconds: float = 30) -> Any:
        """Wait for a condition on what happened here; what it gave."""
        end = time.monotonic() + seconds
        with self._changed:
            while not (result := holds()) and time.monotonic() < end:
                self._changed.wait(0.2)  # what is waited for may happen elsewhere, too
        assert result, "it did not come to this; said so far:\n" + "\n---\n".join(map(shown, self.messages))
        return result

    def thread(self, channel: str, root: str, *, app: bool = True) -> list[dict[str, Any]]:
        """The replies in a thread, of the app alone or of everybody."""
        replies = [
            each for each in self.messages if each["channel"] == channel and each.get("thread_ts") == root
        ]
        return [each for each in replies if not app or each.get("user") == self.installed.bot]

    @property
    def installed(self) -> App:
        """The app, which has to be there by now."""
        assert self.app, "no app was created"
        return self.app

    def new_ts(self) -> str:
        """The name of a new message: Slack names them by their time."""
        return f"{int(self.read_clock())}.{next(self._numbers):06d}"

    def add_message(self, message: dict[str, Any]) -> None:
        """Put a message into its channel."""
        self.note(self.messages.append, message)

    def note(self, change: Callable[[Any], Any], what: Any) -> None:
        """Change something here, and wake who waits for it."""
        with self._changed:
            change(what)
            self._changed.notify_all()
