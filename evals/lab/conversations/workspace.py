"""Slack's stand-in as four people use it. Threads are called t1, t2..., and messages m1, m2..."""

from __future__ import annotations

import json
import re
import threading
import time
from dataclasses import dataclass

from evals.lab.conversations.timeline import Timeline
from evals.lab.scenarios import LabError
from evals.relay.seat import Json
from interlock.surfaces.slack.manifest import build_app_manifest
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack

CHANNEL = "CPAYMENTS"
PEOPLE = {"ana": "U0ANA", "ben": "U0BEN", "cy": "U0CY"}
_UNKNOWN_MEMBER = "U0DEE"
"""A member of the channel who never signed in."""
GROUP_BY_PERSON = {"ana": "sre", "ben": "sre", "cy": "dev"}
"""Only sre approves."""
_MEMBERS = PEOPLE | {"dee": _UNKNOWN_MEMBER}
_USERS = _MEMBERS | {"interlock": "U0BOT"}
_NAMES = {user: name for name, user in _USERS.items()}


def find_user(person: str) -> str:
    """Return a person's Slack id."""
    if person not in _MEMBERS:
        raise LabError(f"nobody is called {person}: choose from {', '.join(_MEMBERS)}")
    return _MEMBERS[person]


@dataclass
class Post:
    """A message, with its name and that of its thread."""

    name: str
    thread: str
    message: Json
    text: str = ""
    is_deleted: bool = False
    is_read: bool = False


class Workspace:
    """One channel, and a direct conversation with Interlock for each person."""

    def __init__(self, slack: Slack, timeline: Timeline) -> None:
        self._slack = slack
        self._timeline = timeline
        self._lock = threading.RLock()
        self._posts: dict[str, Post] = {}
        self._thread_names: dict[tuple[str, str], str] = {}
        self._last_press: Json = {"channel": CHANNEL}
        self.last_change_time = time.monotonic()
        slack.create_app(build_app_manifest())
        slack.add_user(_UNKNOWN_MEMBER, name="dee", email="dee@example.com")
        slack.add_channel(CHANNEL, *_USERS.values(), name="payments-ops")
        for person, user in PEOPLE.items():
            slack.add_user(user, name=person, email=f"{person}@example.com")
            slack.add_channel(f"D{user}", user, _USERS["interlock"], kind="im")

    def send_message(self, person: str, place: str, text: str) -> str:
        """Write as a person. The place is `new`, `dm` or a thread. @NAME is a mention."""
        return self._post_message(person, place, text)

    def send_file(self, person: str, place: str, text: str, file_name: str, content: str) -> str:
        """Write as `say` does, and attach a text file with this name and content."""
        file = self._slack.upload(file_name, content.encode())
        return self._post_message(person, place, text, subtype="file_share", files=[file])

    def _post_message(self, person: str, place: str, text: str, **fields: object) -> str:
        user = find_user(person)
        new_places = {"new": (CHANNEL, ""), "dm": (f"D{user}", "")}
        channel, root = new_places.get(place) or self.find_thread(place)
        self._require_member(user, channel)
        text = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
        text = re.sub(r"https?://\S*[\w/]", r"<\g<0>>", text)
        for name, mentioned_user in _USERS.items():
            text = re.sub(rf"(?i)(?<!\w)@{name}\b", f"<@{mentioned_user}>", text)
        timestamp = self._slack.say(user, channel, text, thread=root, **fields)
        self.record_posts()
        post = self._posts[timestamp]
        return f"{post.name} in {post.thread}"

    def press_button(self, person: str, message_name: str, label: str) -> str:
        """Press the button, or pick the menu entry, whose label begins so."""
        message = self._begin_interaction(person, message_name)
        buttons = [button for button in list_buttons(message) if button["text"]["text"].startswith(label)]
        buttons = [button for button in buttons if button["text"]["text"] == label][:1] or buttons
        if len(buttons) != 1:
            raise LabError(f"{len(buttons)} buttons of {message_name} begin with {label!r}")
        self._slack.press(find_user(person), message, buttons[0]["text"]["text"])
        return f"pressed {buttons[0]['text']['text']} {buttons[0].get('url', '')}"

    def enter_text(self, person: str, message_name: str, text: str) -> str:
        """Type into the field of a message, and press Enter."""
        self._slack.enter(find_user(person), self._begin_interaction(person, message_name), text)
        return "entered"

    def _begin_interaction(self, person: str, message_name: str) -> Json:
        """Return a message that the person sees. The next private reply belongs to its thread."""
        user = find_user(person)
        messages = {post.name: post.message for post in self.record_posts() if not post.is_deleted}
        message = messages.get(message_name)
        if message is None or message.get("only_to", user) != user:
            raise LabError(f"{person} sees no message {message_name}")
        self._require_member(user, message["channel"])
        root = message.get("thread_ts") or message["ts"]
        self._last_press = {"channel": message["channel"], "thread_ts": root, "only_to": user}
        return message

    def list_threads(self) -> str:
        """List the threads, each with its link and its beginning."""
        posts = self.record_posts()
        lines = []
        for (channel, root), name in self._thread_names.copy().items():
            texts = [post.text for post in posts if post.thread == name]
            link = f"https://example.slack.com/archives/{channel}/p{root.replace('.', '')}"
            lines += [f"{name}: {len(texts)} messages, {link}\n    {text[:160]!r}" for text in texts[:1]]
        return "\n".join(lines)

    def render_threads(self, *names: str) -> str:
        """Print these threads, or all, as they look now."""
        posts = [post for post in self.record_posts() if not post.is_deleted]
        texts = []
        for name in names or list(self._thread_names.values()):
            self.find_thread(name)
            texts += [post.text for post in posts if post.thread == name]
        return "\n\n".join(texts)

    def render_news(self) -> str:
        """Print the messages that are new or changed since the last `news` or `wait`."""
        with self._lock:
            posts = [post for post in self.record_posts() if not post.is_read]
            for post in posts:
                post.is_read = True
            return "\n\n".join(post.text for post in posts) or "no news"

    def has_unread_text(self, pattern: str) -> bool:
        """Whether a new or changed message matches a regular expression."""
        return any(re.search(pattern, post.text) for post in self.record_posts() if not post.is_read)

    def record_posts(self) -> list[Post]:
        """Name the new messages, add each change to the timeline, and return all messages."""
        with self._lock:
            for answer in list(self._slack.answers):
                if "ts" not in answer:  # The reply to a press names neither its place nor its reader.
                    answer.update(self._last_press, ts=self._slack.new_ts())
            messages = {message["ts"]: message for message in [*self._slack.messages, *self._slack.answers]}
            for timestamp in sorted(messages.keys() - self._posts.keys()):
                self._add_post(messages[timestamp])
            for timestamp, post in self._posts.items():
                self._update_post(post, messages.get(timestamp))
            return list(self._posts.values())

    def _add_post(self, message: Json) -> None:
        root = message.get("thread_ts") or message["ts"]
        thread = self._thread_names.setdefault((message["channel"], root), f"t{len(self._thread_names) + 1}")
        self._posts[message["ts"]] = Post(f"m{len(self._posts) + 1}", thread, message={})

    def _update_post(self, post: Post, message: Json | None) -> None:
        if post.is_deleted or message == post.message:
            return
        if message is None:
            post.is_deleted = True
            post.text = f"--- {post.thread} {post.name} was deleted"
        else:
            post.message = message.copy()
            post.text = f"--- {post.thread} {post.name} {_render_message(post.message)}"
        post.is_read = False
        self.last_change_time = time.monotonic()
        self._timeline.record_event(post.text)

    def find_thread(self, name: str) -> tuple[str, str]:
        """Return a thread's channel and the time stamp of its first message."""
        for place, thread_name in self._thread_names.copy().items():
            if thread_name == name:
                return place
        raise LabError(f"no thread is called {name}: `threads` lists them")

    def _require_member(self, user: str, channel: str) -> None:
        if user not in self._slack.channels[channel]["members"]:
            raise LabError(f"{_NAMES[user]} cannot see another person's direct messages")


def list_buttons(message: Json) -> list[Json]:
    """Return a message's buttons and the entries of its menu."""
    blocks = [block for block in message.get("blocks") or () if block["type"] == "actions"]
    elements = [element for block in blocks for element in block["elements"]]
    return [button for element in elements for button in element.get("options", [element])]


def _render_message(message: Json) -> str:
    clock_time = time.strftime("%X", time.localtime(float(message["ts"])))
    heading = f"{clock_time} {_NAMES.get(message.get('user', ''), 'interlock')}"
    if message["channel"] != CHANNEL:
        heading += f" (DM of {_NAMES[message['channel'].removeprefix('D')]})"
    if "only_to" in message:
        heading += f" (only visible to {_NAMES[message['only_to']]})"
    text = shown(message)
    for file in message.get("files", ()):
        text += f"\n(attached: {file.get('name')})"
    for name, user in _USERS.items():
        text = text.replace(f"<@{user}>", f"@{name}")
    if paths := re.findall(r"http://localhost:\d+(/[\w/.-]+)", json.dumps(message)):
        text += f"\n(links: {' '.join(dict.fromkeys(paths))})"
    return f"{heading}\n{text}"
