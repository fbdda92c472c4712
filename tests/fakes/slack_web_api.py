"""Slack's Web API over a workspace: each method with the arguments, scopes and refusals that https://docs.slack.dev lists."""

from __future__ import annotations

import json
from collections.abc import Callable
from decimal import Decimal
from typing import Any

from tests.fakes.slack_rules import (
    ARGUMENTS,
    BOT_SCOPES,
    MOST_TEXT,
    Refusal,
    called,
    checked_blocks,
    checked_metadata,
)
from tests.fakes.slack_workspace import TEAM, App, Workspace


class WebApi:
    """The methods. `socket_url` is where Socket Mode connects."""

    def __init__(self, workspace: Workspace, socket_url: Callable[[], str]) -> None:
        self._workspace, self._socket_url = workspace, socket_url
        self._uploads: dict[str, dict[str, Any]] = {}

    def answer(self, method: str, given: dict[str, Any], token: str) -> dict[str, Any]:
        """What a method answers.

        Raises:
            Refusal: with the error that Slack names.
        """
        if method == "oauth.v2.access":
            return self._workspace.rotation.refresh(given, token)
        if method not in ARGUMENTS:
            raise Refusal("unknown_method")
        app = self._app_of(token)
        if method == "apps.connections.open":
            if token != app.app_token:
                raise Refusal("not_allowed_token_type")
            return {"url": self._socket_url()}
        if token == app.app_token:
            raise Refusal("not_allowed_token_type")
        if unknown := given.keys() - ARGUMENTS[method] - {"team_id"}:
            raise Refusal("invalid_arguments", f"unknown: {sorted(unknown)}")
        channel = self._workspace.channels.get(str(given.get("channel")))
        if "channel" in ARGUMENTS[method] and not (
            channel and (channel["kind"] == "channels" or app.bot in channel["members"])
        ):
            raise Refusal("channel_not_found")
        for scope in BOT_SCOPES[method]:
            needed = scope.format(kind=channel["kind"] if channel else "")
            if needed not in app.scopes:
                raise Refusal("missing_scope", needed=needed, provided=",".join(sorted(app.scopes)))
        answer: dict[str, Any] = getattr(self, "_" + method.replace(".", "_"))(given, channel)
        return answer

    def _app_of(self, token: str) -> App:
        app, rotation = self._workspace.app, self._workspace.rotation
        if app is None or token not in (app.bot_token, app.app_token, *rotation.active):
            raise Refusal(rotation.refused.get(token, "invalid_auth"))
        return app

    def _auth_test(self, _: dict[str, Any], __: Any) -> dict[str, Any]:
        app = self._workspace.installed
        return {"url": "http://127.0.0.1/", "team": "local", "team_id": TEAM, "user": "interlock", "user_id": app.bot, "bot_id": "B0BOT"}  # fmt: skip

    def _chat_postMessage(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        message = {**self._written(given, channel), "ts": self._workspace.new_ts()}
        if thread := given.get("thread_ts"):
            if not any(each["ts"] == thread for each in self._workspace.messages):
                raise Refusal("thread_not_found")
            message["thread_ts"] = thread
        self._workspace.add_message(message)
        return {"channel": channel["id"], "ts": message["ts"], "message": message}

    def _chat_postEphemeral(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        if given.get("user") not in channel["members"]:
            raise Refusal("user_not_in_channel")
        message = {
            **self._written(given, channel),
            "ts": self._workspace.new_ts(),
            "only_to": given["user"],
            "thread_ts": given.get("thread_ts"),
        }
        # "Ephemeral messages in threads are only shown if there is already an active thread."
        root = given.get("thread_ts")
        seen = not root or self._workspace.thread(channel["id"], root, app=False)
        self._workspace.note((self._workspace.answers if seen else self._workspace.unseen).append, message)
        return {"message_ts": message["ts"]}

    def _chat_update(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        message = self._own(given, channel)
        if len(given.get("text") or "") > 4_000:
            raise Refusal("msg_too_long")
        changed = self._written(given, channel)
        self._workspace.note(
            message.update,
            {
                **changed,
                "metadata": changed["metadata"] or message["metadata"],
                "edited": self._workspace.new_ts(),
            },
        )
        return {"channel": channel["id"], "ts": message["ts"], "text": message["text"]}

    def _chat_delete(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        message = self._own(given, channel)
        self._workspace.note(self._workspace.messages.remove, message)
        return {"channel": channel["id"], "ts": message["ts"]}

    def _conversations_info(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        hidden = {"members", "kind"}
        said = {key: value for key, value in channel.items() if key not in hidden}
        member = self._workspace.installed.bot in channel["members"]
        counted = {"num_members": len(channel["members"])} if given.get("include_num_members") else {}
        return {"channel": {**said, "is_member": member, **counted}}

    def _conversations_members(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        rows, cursor = self._page(channel["members"], given)
        return {"members": rows, "response_metadata": {"next_cursor": cursor}}

    def _conversations_replies(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        root = given.get("ts")
        found = [
            m
            for m in self._workspace.messages
            if m["channel"] == channel["id"] and root in (m["ts"], m.get("thread_ts"))
        ]
        if not found:
            raise Refusal("thread_not_found")
        return self._history(found, given)

    def _conversations_history(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        messages = [message for message in self._workspace.messages if message["channel"] == channel["id"]]
        roots = {message["ts"]: dict(message) for message in messages if "thread_ts" not in message}
        for reply in messages:
            if root := roots.get(reply.get("thread_ts")):
                root.update(
                    thread_ts=root["ts"], reply_count=root.get("reply_count", 0) + 1, latest_reply=reply["ts"]
                )
        return self._history([*reversed(roots.values())], given)

    def _history(self, found: list[dict[str, Any]], given: dict[str, Any]) -> dict[str, Any]:
        if self._workspace.installed.bot not in self._workspace.channels[given["channel"]]["members"]:
            raise Refusal("not_in_channel")
        since, until = Decimal(given.get("oldest") or 0), Decimal(given.get("latest") or "Infinity")
        rows, cursor = self._page([m for m in found if since < Decimal(m["ts"]) < until], given)
        whole = str(given.get("include_all_metadata", "")).lower() in ("true", "1")
        whole = whole and "metadata.message:read" in self._workspace.installed.scopes
        said = [{k: v for k, v in row.items() if k != "metadata" or (whole and v)} for row in rows]
        return {"messages": said, "has_more": bool(cursor), "response_metadata": {"next_cursor": cursor}}

    def _conversations_open(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        user = given["users"]
        if user not in self._workspace.users:
            raise Refusal("user_not_found")
        if f"D{user}" not in self._workspace.channels:
            self._workspace.add_channel(f"D{user}", user, self._workspace.installed.bot, kind="im")
        return {"channel": {"id": f"D{user}"}}

    def _files_getUploadURLExternal(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        file_id = f"F{self._workspace.new_ts()}"
        self._uploads[file_id] = {"id": file_id, "name": given["filename"], "size": int(given["length"])}
        host = self._socket_url().split("/")[2]
        return {"file_id": file_id, "upload_url": f"http://{host}/upload/{file_id}"}

    def _files_completeUploadExternal(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        files = [self._uploads.pop(file["id"], None) for file in json.loads(given["files"])]
        if not all(
            file and len(self._workspace.files.get(file["id"], b"")) == file["size"] for file in files
        ):
            raise Refusal("file_not_found")
        message = self._written({"text": " "}, self._workspace.channels[given["channel_id"]])
        self._workspace.add_message(
            {**message, "ts": self._workspace.new_ts(), "thread_ts": given["thread_ts"], "files": files}
        )
        return {"files": files}

    def _users_lookupByEmail(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        for user in self._workspace.users.values():
            if user["profile"].get("email") == given["email"]:
                return {"user": user}
        raise Refusal("users_not_found")

    def _users_conversations(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        kinds = {"public_channel": "channels", "private_channel": "groups", "im": "im"}
        wanted = {kinds[each] for each in str(given.get("types", "public_channel")).split(",")}
        mine = [
            c
            for c in self._workspace.channels.values()
            if self._workspace.installed.bot in c["members"] and c["kind"] in wanted
        ]
        rows, cursor = self._page([{"id": c["id"], "name": c["name"]} for c in mine], given)
        return {"channels": rows, "response_metadata": {"next_cursor": cursor}}

    def _users_info(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        user = self._workspace.users.get(str(given.get("user")))
        if user is None:
            raise Refusal("user_not_found")
        profile = dict(user["profile"])
        if "users:read.email" not in self._workspace.installed.scopes:
            profile.pop("email", None)
        return {"user": {**user, "profile": profile}}

    def _users_list(self, given: dict[str, Any], _: Any) -> dict[str, Any]:
        rows, cursor = self._page([*self._workspace.users], given)
        members = [self._users_info({"user": each}, None)["user"] for each in rows]
        return {"members": members, "response_metadata": {"next_cursor": cursor}}

    def _written(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        """What an app writes, checked."""
        if self._workspace.installed.bot not in channel["members"]:
            raise Refusal("not_in_channel")
        text, blocks = given.get("text") or "", checked_blocks(given.get("blocks"))
        if not text and not blocks:
            raise Refusal("no_text")
        if len(text) > MOST_TEXT:
            raise Refusal("msg_too_long")
        more = {
            name: given[name]
            for name in ("link_names", "parse", "unfurl_links", "unfurl_media")
            if name in given
        }
        message = {"type": "message", "user": self._workspace.installed.bot, "bot_id": "B0BOT", "channel": channel["id"], "text": text, "blocks": blocks, "metadata": checked_metadata(given.get("metadata")), **more}  # fmt: skip
        return {**message, "called": called(message)}

    def _own(self, given: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
        found = [
            m
            for m in self._workspace.messages
            if m["channel"] == channel["id"] and m["ts"] == given.get("ts")
        ]
        if not found:
            raise Refusal("message_not_found")
        if found[0].get("user") != self._workspace.installed.bot:
            raise Refusal("cant_update_message")
        return found[0]

    @staticmethod
    def _page(rows: list[Any], given: dict[str, Any]) -> tuple[list[Any], str]:
        start, size = int(given.get("cursor") or 0), int(given.get("limit") or 100)
        return rows[start : start + size], str(start + size) if start + size < len(rows) else ""
