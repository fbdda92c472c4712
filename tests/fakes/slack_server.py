"""A Slack workspace on loopback: Web API, Socket Mode, signed HTTP deliveries, retries, and people who write and press.

It answers as https://docs.slack.dev describes and refuses what those pages and slack_sdk's models refuse (`slack_rules`).
An app is made from its manifest: it has the scopes and gets the events that stand in it, and no others.
"""

from __future__ import annotations

import asyncio
import hashlib
import hmac
import json
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any
from urllib.parse import urlencode

from aiohttp import ClientSession, ClientTimeout, WSMsgType, web

from tests.fakes.slack_rules import Refusal, shown
from tests.fakes.slack_web_api import WebApi
from tests.fakes.slack_workspace import TEAM, Workspace


class Slack(Workspace):
    """A workspace that is served, and in which people write and press."""

    def __init__(self) -> None:
        super().__init__()
        self.calls: list[tuple[str, dict[str, Any]]] = []
        self.delivered: list[tuple[str, int]] = []
        self.waited: list[float] = []
        """Seconds until each event was acknowledged."""
        self.sent = 0
        self.patience = 3.0
        self.retries: tuple[float, ...] = (0.0, 60.0, 300.0)
        self.limited: dict[str, deque[int]] = {}
        self.broken: dict[str, Callable[[], None]] = {}
        self.choose_fault: Callable[[str, dict[str, Any]], str] = lambda *_: ""
        """Gets each call first. `refused` answers 503, and `lost` takes the call and drops its response."""
        self.copies = 1
        """How often each event, press and command is sent."""
        self.keeps_order = False
        """Over HTTP, send each payload only after the response to the one before. A socket keeps the order anyway."""
        self.observe_call: Callable[[str, dict[str, Any], dict[str, Any]], None] = lambda *_: None
        """Gets the method, the arguments and the reply of each call of the Web API."""
        self._history_calls: list[tuple[str, float]] = []
        self.port = 0
        self._web_api = WebApi(self, lambda: f"ws://127.0.0.1:{self.port}/link")
        self._loop = asyncio.new_event_loop()
        self._order_lock = asyncio.Lock()
        self._acknowledged: dict[str, asyncio.Event] = {}

    @property
    def api_url(self) -> str:
        """The base URL of the Web API."""
        return f"http://127.0.0.1:{self.port}/api/"

    def say(self, user: str, channel: str, text: str, *, thread: str = "", **more: Any) -> str:
        """Somebody writes; the app gets the events it has subscribed to. The message's ts."""
        message = {
            "type": "message",
            "user": user,
            "text": text,
            "channel": channel,
            "ts": self.new_ts(),
            "team": TEAM,
            **more,
        }
        if thread:
            message["thread_ts"] = thread
        self.add_message(message)
        for event in self._events_of(message):
            self.deliver(event, key=f"Ev{next(self._numbers):08d}")
        return str(message["ts"])

    def post(self, channel: str, **content: Any) -> str:
        """Another app posts through its incoming webhook: the message has a bot id and no user. Its ts."""
        message = {"type": "message", "subtype": "bot_message", "bot_id": "B0HOOK", "text": "", **content, "channel": channel, "ts": self.new_ts()}  # fmt: skip
        self.add_message(message)
        for event in self._events_of(message):
            self.deliver(event, key=f"Ev{next(self._numbers):08d}")
        return str(message["ts"])

    def edit(self, ts: str, text: str) -> None:
        """Somebody edits their message. A mention in it is delivered again, under a new event id (slackapi/bolt-js#960)."""
        message = next(each for each in self.messages if each["ts"] == ts)
        previous_message = dict(message)
        self.note(message.update, {"text": text, "edited": {"user": message["user"], "ts": self.new_ts()}})
        for event in self._events_of(message):
            changed = {"type": "message", "subtype": "message_changed", "message": message, "channel": message["channel"], "channel_type": event["channel_type"], "previous_message": previous_message, "ts": self.new_ts()}  # fmt: skip
            self.deliver(
                event if event["type"] == "app_mention" else changed, key=f"Ev{next(self._numbers):08d}"
            )

    def upload(self, name: str, content: bytes, mimetype: str = "text/plain") -> dict[str, Any]:
        """The file object for a message's `files`; a text has its first five lines as preview."""
        self.files[name] = content
        file = {"id": f"F{len(self.files)}", "name": name, "mimetype": mimetype, "size": len(content), "url_private": f"http://127.0.0.1:{self.port}/files-pri/{name}"}  # fmt: skip
        preview = "\n".join(content.decode(errors="replace").splitlines()[:5])
        return file | (
            {"mode": "snippet", "preview": preview} if mimetype == "text/plain" else {"mode": "hosted"}
        )

    def deliver(self, event: dict[str, Any], *, key: str) -> None:
        """Send an event to the app, again and again until it acknowledges."""
        app = self.installed
        body = {
            "type": "event_callback", "token": "x", "team_id": TEAM, "api_app_id": "A1", "event": event, "event_id": key,
            "event_time": int(time.time()), "authorizations": [{"team_id": TEAM, "user_id": app.bot, "is_bot": True}],
        }  # fmt: skip
        self._send("events_api", body, key)

    def press(self, user: str, message: dict[str, Any], label: str, **more: Any) -> None:
        """Somebody presses the button with this label, or picks it from the menu."""
        found = [
            (block, element)
            for block in message.get("blocks", [])
            for element in block.get("elements", [])
            if element.get("type") == "button" and element["text"]["text"] == label
        ]
        found += [
            (block, {**element, "selected_option": option})
            for block in message.get("blocks", [])
            for element in block.get("elements", [])
            for option in element.get("options", [])
            if option["text"]["text"] == label
        ]
        assert found, f"no button {label!r} in {shown(message)}"
        block, button = found[0]
        action = {"type": "button", "action_id": button["action_id"], "block_id": block.get("block_id", "b1"), "value": button.get("value", ""), "action_ts": self.new_ts()}  # fmt: skip
        if "selected_option" in button:
            del action["value"]
            action |= {"type": "static_select", "selected_option": button["selected_option"]}
        container = {"type": "message", "message_ts": message["ts"], "channel_id": message["channel"], "thread_ts": message.get("thread_ts")}  # fmt: skip
        self._interact({"type": "block_actions", "user": self._who(user), "container": container, "channel": {"id": message["channel"]}, "message": message, "actions": [action], **more})  # fmt: skip

    def enter(self, user: str, message: dict[str, Any], text: str) -> None:
        """Somebody types into the field of an ephemeral message and presses Enter; the payload names no thread."""
        (block,) = (
            each for each in message["blocks"] if each["type"] == "input" and each.get("dispatch_action")
        )
        action = {"type": "plain_text_input", "action_id": block["element"]["action_id"], "block_id": "b1", "value": text, "action_ts": self.new_ts()}  # fmt: skip
        container = {"type": "message", "message_ts": self.new_ts(), "channel_id": message["channel"], "is_ephemeral": True}  # fmt: skip
        self._interact({"type": "block_actions", "user": self._who(user), "container": container, "channel": {"id": message["channel"]}, "actions": [action]})  # fmt: skip

    def shortcut(self, user: str, callback: str, message: dict[str, Any]) -> None:
        """Somebody picks a message shortcut."""
        self._interact({"type": "message_action", "callback_id": callback, "user": self._who(user), "channel": {"id": message["channel"]}, "message": message, "message_ts": message["ts"], "action_ts": self.new_ts()})  # fmt: skip

    def command(self, user: str, channel: str, command: str, text: str) -> None:
        """Somebody sends a slash command."""
        assert command in self.installed.commands, f"{command} is not in the manifest"
        body = {"token": "x", "team_id": TEAM, "user_id": user, "channel_id": channel, "command": command, "text": text, "api_app_id": "A1", "trigger_id": self.new_ts(), "response_url": f"{self.api_url}response"}  # fmt: skip
        self._send("slash_commands", body, body["trigger_id"])

    def limit(self, method: str, *seconds: int) -> None:
        """Answer the next calls of a method with 429 and these Retry-After."""
        self.limited[method] = deque(seconds)

    def signed(self, body: bytes, *, at: float | None = None, secret: str = "") -> dict[str, str]:
        """The headers that Slack signs a body with."""
        stamp = str(int(at or time.time()))
        key = (secret or self.installed.signing_secret).encode()
        digest = hmac.new(key, f"v0:{stamp}:".encode() + body, hashlib.sha256).hexdigest()
        return {"x-slack-request-timestamp": stamp, "x-slack-signature": f"v0={digest}"}

    def drop_sockets(self) -> None:
        """Close every connection, as Slack does every few hours."""
        for socket in [*self.installed.sockets]:
            asyncio.run_coroutine_threadsafe(socket.close(), self._loop).result(10)

    # Deliveries

    def _interact(self, payload: dict[str, Any]) -> None:
        payload = {"team": {"id": TEAM}, "token": "x", "api_app_id": "A1", "trigger_id": self.new_ts(), "response_url": f"{self.api_url}response", **payload}  # fmt: skip
        self._send("interactive", payload, payload["trigger_id"])

    def _send(self, kind: str, payload: dict[str, Any], key: str) -> None:
        with self._changed:
            self.sent += self.copies
        for _ in range(self.copies):
            asyncio.run_coroutine_threadsafe(self._insist(kind, payload, key), self._loop)

    async def _insist(self, kind: str, payload: dict[str, Any], key: str) -> None:
        # Only events are sent again: a press or a command that nobody takes is shown to the person as failed.
        waits = (0.0, *self.retries) if kind == "events_api" else (0.0,)
        for attempt, wait in enumerate(waits):
            await asyncio.sleep(wait)
            self.note(self.delivered.append, (key, attempt))
            begun = time.monotonic()
            if await (self._by_http if self.installed.request_url else self._by_socket)(
                kind, payload, attempt
            ):
                self.note(self.waited.append, time.monotonic() - begun)
                return

    async def _by_socket(self, kind: str, payload: dict[str, Any], attempt: int) -> bool:
        sockets = [each for each in self.installed.sockets if not each.closed]
        if not sockets:
            return False
        number = next(self._numbers)
        envelope = f"envelope-{number}"
        done = self._acknowledged[envelope] = asyncio.Event()
        said = {
            "type": kind,
            "envelope_id": envelope,
            "payload": payload,
            "accepts_response_payload": kind != "events_api",
        }
        if kind == "events_api":
            said |= {"retry_attempt": attempt, "retry_reason": "timeout" if attempt else ""}
        try:
            await sockets[number % len(sockets)].send_json(said)
            await asyncio.wait_for(done.wait(), self.patience)
        except TimeoutError, ConnectionError:
            return False
        return True

    async def _by_http(self, kind: str, payload: dict[str, Any], attempt: int) -> bool:
        if kind == "events_api":
            body, content = json.dumps(payload).encode(), "application/json"
        else:
            form = payload if kind == "slash_commands" else {"payload": json.dumps(payload)}
            body, content = urlencode(form).encode(), "application/x-www-form-urlencoded"
        headers = {**self.signed(body), "content-type": content}
        if attempt:
            headers |= {"x-slack-retry-num": str(attempt), "x-slack-retry-reason": "http_timeout"}
        try:
            async with (
                self._order_lock if self.keeps_order else nullcontext(),
                ClientSession(timeout=ClientTimeout(self.patience)) as session,
                session.post(self.installed.request_url, data=body, headers=headers) as answer,
            ):
                return answer.status == 200
        except TimeoutError, OSError:
            return False

    def _events_of(self, message: dict[str, Any]) -> Iterator[dict[str, Any]]:
        app, channel = self.installed, self.channels[message["channel"]]
        if app.bot not in channel["members"]:
            return
        kind = channel["kind"]
        said = {
            **message,
            "event_ts": message["ts"],
            "channel_type": {"channels": "channel", "groups": "group"}.get(kind, kind),
        }
        if f"message.{kind}" in app.events and f"{kind}:history" in app.scopes:
            yield said
        if f"<@{app.bot}>" in message["text"] and "app_mention" in app.events and kind != "im":
            yield {**said, "type": "app_mention"}

    # What the app sends

    async def _called(self, request: web.Request) -> web.Response:
        method = request.match_info["method"]
        given = (
            await request.json()
            if request.content_type == "application/json"
            else {**request.query, **await request.post()}
        )
        given = {name: value for name, value in given.items() if name != "token"}
        token = request.headers.get("authorization", "").removeprefix("Bearer ")
        fault = self.choose_fault(method, given)
        if fault == "refused":
            return web.Response(status=503, text="Service Unavailable")
        if fault == "lost":
            self.broken[method] = lambda: None
        if self.history_limits and method in ("conversations.history", "conversations.replies"):
            given["limit"] = min(int(given.get("limit") or 100), self.history_limits.page_size)
            now = self.read_clock()
            call_count = sum(name == method and now - at < 60 for name, at in self._history_calls)
            if call_count >= self.history_limits.calls_per_minute:
                self.limit(method, 60)
            else:
                self._history_calls.append((method, now))
        if self.limited.get(method):
            after = self.limited[method].popleft()
            self.note(self.calls.append, (f"{method} 429", given))
            return web.json_response(
                {"ok": False, "error": "ratelimited"}, status=429, headers={"retry-after": str(after)}
            )
        headers = {"x-oauth-scopes": ",".join(sorted(self.installed.scopes))} if self.app else {}
        try:
            said = {"ok": True, **self._web_api.answer(method, given, token)}
        except Refusal as refusal:
            said = refusal.answer
        self.observe_call(method, given, said)
        self.note(self.calls.append, (method, given))
        if breaking := self.broken.pop(method, None):
            breaking()
            assert request.transport
            request.transport.abort()
        return web.json_response(said, headers=headers)

    async def _linked(self, request: web.Request) -> web.WebSocketResponse:
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        await socket.send_json(
            {"type": "hello", "num_connections": 1, "connection_info": {"app_id": "A1"}, "debug_info": {}}
        )
        self.note(self.installed.sockets.append, socket)
        try:
            async for message in socket:
                if message.type == WSMsgType.TEXT:
                    self._acknowledged[json.loads(message.data)["envelope_id"]].set()
        finally:
            self.note(self.installed.sockets.remove, socket)
        return socket

    async def _hooked(self, request: web.Request) -> web.Response:
        given = await request.json()
        content = {
            name: given[name] for name in ("text", "blocks", "attachments", "username") if name in given
        }
        self.post(request.match_info["channel"], **content)
        return web.Response(text="ok")

    async def _downloaded(self, request: web.Request) -> web.Response:
        self.downloads.append(request.match_info["name"])
        app = self.installed
        token = request.headers.get("authorization", "").removeprefix("Bearer ")
        if token not in (app.bot_token, *self.rotation.active) or "files:read" not in app.scopes:
            raise web.HTTPFound("/signin")
        return web.Response(body=self.files[request.match_info["name"]])

    async def _receive_upload(self, request: web.Request) -> web.Response:
        self.files[request.match_info["id"]] = await request.read()
        return web.Response(text="OK")

    async def _responded(self, request: web.Request) -> web.Response:
        self.note(self.answers.append, await request.json())
        return web.Response(text="ok")

    def _who(self, user: str) -> dict[str, Any]:
        return {"id": user, "username": user.lower(), "team_id": self.users[user].get("team_id")}

    async def _begin(self) -> web.AppRunner:
        app = web.Application(client_max_size=2**24)
        app.router.add_post("/api/response", self._responded)
        app.router.add_route("*", "/api/{method}", self._called)
        app.router.add_post("/services/{channel}", self._hooked)
        app.router.add_get("/files-pri/{name}", self._downloaded)
        app.router.add_post("/upload/{id}", self._receive_upload)
        app.router.add_get("/link", self._linked)
        runner = web.AppRunner(app, shutdown_timeout=1)
        await runner.setup()
        site = web.TCPSite(runner, "127.0.0.1", 0)
        await site.start()
        self.port = runner.addresses[0][1]
        return runner

    @contextmanager
    def running(self) -> Iterator[Slack]:
        """Serve until the block ends."""
        thread = threading.Thread(target=self._loop.run_forever, name="slack stand-in")
        thread.start()
        runner = asyncio.run_coroutine_threadsafe(self._begin(), self._loop).result(10)
        try:
            yield self
        finally:
            asyncio.run_coroutine_threadsafe(self._end(runner), self._loop).result(20)
            self._loop.call_soon_threadsafe(self._loop.stop)
            thread.join()
            self._loop.close()

    async def _end(self, runner: web.AppRunner) -> None:
        for socket in [*(self.app.sockets if self.app else [])]:
            await socket.close()
        await runner.cleanup()
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)


@contextmanager
def running_slack() -> Iterator[Slack]:
    """An empty workspace."""
    with Slack().running() as slack:
        yield slack
