"""People who ask in Slack, and what each of them sees at which time."""

from __future__ import annotations

import json
import time
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from evals.bench.outage.model import PacedModel
from evals.bench.outage.scripts import ANSWER_MARK, Script
from interlock.surfaces.slack.manifest import build_app_manifest
from tests.fakes.slack_server import Slack

ALERT_CHANNEL = "COPS"
HELP_CHANNEL = "CHELP"
_BOT = "U0BOT"
_REFUSAL_TEXT = "too many questions are waiting"
_VISIBLE_METHODS = ("chat.postMessage", "chat.postEphemeral", "chat.update", "reactions.add")


@dataclass(frozen=True)
class Post:
    """A message, an edit or a reaction of Interlock. `content` holds all arguments of the call as JSON."""

    at: float
    message_id: str
    text: str
    content: str


@dataclass(frozen=True)
class SlackQuestion:
    """A question in a thread of its own. `posts` grows as Interlock writes there."""

    script: Script
    tag: int
    user: str
    root: str
    asked_at: float
    posts: list[Post]

    def count_answers(self) -> int:
        return len({post.message_id for post in self.posts if ANSWER_MARK in post.content})

    def is_refused(self) -> bool:
        return any(_REFUSAL_TEXT in post.text.lower() for post in self.posts)

    def has_ended(self) -> bool:
        return bool(self.count_answers()) or self.is_refused()

    def measure_wait(self, text: str = "") -> float:
        """Return the seconds until the first post with this text."""
        return find_post_time(self.posts, text) - self.asked_at


def find_post_time(posts: list[Post], text: str = "") -> float:
    """Return the time of the first post with this text. Without one, the wait lasts until now."""
    return min((post.at for post in posts if text in post.content), default=time.monotonic())


class Chat:
    """A workspace with a channel for alerts and one for questions. Everybody is in both."""

    def __init__(self, slack: Slack, model: PacedModel, people_count: int) -> None:
        self.slack = slack
        self.questions: list[SlackQuestion] = []
        self.posts_by_root: dict[str, list[Post]] = defaultdict(list)
        self._model = model
        self._root_by_message_id: dict[str, str] = {}
        slack.create_app(build_app_manifest())
        self.users: list[str] = [slack.add_user(f"U{number:03d}") for number in range(people_count)]
        for channel in (ALERT_CHANNEL, HELP_CHANNEL):
            slack.add_channel(channel, *self.users, _BOT)
        slack.observe_call = self._record_post

    def ask_question(self, script: Script, person: int = 0) -> SlackQuestion:
        tag, text = self._model.register_question(script)
        user = self.users[person]
        asked_at = time.monotonic()
        root = self.slack.say(user, HELP_CHANNEL, f"<@{_BOT}> {text}")
        question = SlackQuestion(
            script, tag, user=user, root=root, asked_at=asked_at, posts=self.posts_by_root[root]
        )
        self.questions.append(question)
        return question

    def ask_questions(self, scripts: list[Script], within_seconds: float = 0) -> list[SlackQuestion]:
        """Let another person ask each question, at even intervals."""
        questions = []
        for person, script in enumerate(scripts):
            questions.append(self.ask_question(script, person))
            time.sleep(within_seconds / len(scripts))
        return questions

    def stop_question(self, question: SlackQuestion) -> None:
        self.slack.say(question.user, HELP_CHANNEL, f"<@{_BOT}> stop", thread=question.root)

    def _record_post(self, method: str, arguments: dict[str, Any], reply: dict[str, Any]) -> None:
        if method not in _VISIBLE_METHODS or not reply["ok"]:
            return
        message_id = reply.get("ts") or arguments.get("timestamp", "")
        root = arguments.get("thread_ts") or self._root_by_message_id.get(message_id, message_id)
        if message_id:
            self._root_by_message_id[message_id] = root
        post = Post(time.monotonic(), message_id, arguments.get("text", ""), json.dumps(arguments))
        self.posts_by_root[root].append(post)
