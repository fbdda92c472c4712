"""Twenty people ask three questions each. A replica gets SIGKILL while all their first questions wait for the model.

A question is refused if its asker got an error and the model never saw it. Every other question is accepted, including
every Slack message. An accepted question is lost if the right answer does not come. Nobody asks anew: an API caller
whose connection breaks repeats the call with its idempotency key, as the manual says.
"""

from __future__ import annotations

import random
import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from http.client import HTTPException
from threading import Lock
from typing import Any

from evals.bench.report import Figure
from evals.install import browser
from evals.install.client import Client
from evals.install.company import CHAT
from evals.install.lab import at_most, fact, measured, until
from evals.install.upgrade.installation import CHAT_PODS, Installation
from evals.install.upgrade.shop import SHOP
from evals.lab.cluster import report
from evals.lab.scenarios import LabError
from tests.fakes.slack_rules import shown

_SURFACES = ("Slack",) * 10 + ("browser",) * 5 + ("API",) * 5
_QUESTIONS_PER_PERSON = 3
_MAX_PAUSE_SECONDS = 10
_ANSWER_SECONDS = 400
"""Slack's last redelivery of an event comes after six minutes."""
_MAX_API_CALLS = 5
_GATEWAY_ERRORS = (502, 503, 504)
_CHANNEL = "CQUESTIONS"
_ANSWER_START = "The namespace has"
_BROWSER_LOCK = Lock()
"""All tabs share one connection to Chromium."""


@dataclass(frozen=True)
class Reply:
    """What an asker saw in the end."""

    text: str
    is_error: bool = False
    repeat_count: int = 0


@dataclass(frozen=True)
class Exchange:
    """One question, which its ticket identifies."""

    surface: str
    ticket: str
    reply: Reply
    seconds: float


def check_killed_replica(installation: Installation) -> Iterator[Figure]:
    lab = installation.lab
    model = installation.model
    pod_count = len(lab.get("-n", SHOP, "pods").get_children("items"))
    model.held_tickets = {_name_ticket(person, 0) for person in range(len(_SURFACES))}
    with (
        browser.chromium(*installation.company.browser_arguments()) as chromium,
        ThreadPoolExecutor(len(_SURFACES)) as pool,
    ):
        askers = _sign_in_askers(installation, chromium)
        futures = [pool.submit(_ask_questions, person, asker) for person, asker in enumerate(askers)]
        try:
            until("twenty running questions", lambda: model.held_tickets <= set(model.started_tickets))
            lab.kill_replica(CHAT_PODS[1])
        finally:
            model.release.set()
        exchanges = [exchange for future in futures for exchange in future.result()]
    lab.kubectl("wait", f"pod/{CHAT_PODS[1]}", "--for=condition=Ready", "--timeout=300s")
    status = lab.read_container_status(CHAT_PODS[1])
    exit_code = status.get_int("lastState", "terminated", "exitCode")
    # The kubelet loses the exit code if it collects garbage while the new container starts.
    was_killed = status.get_int("restartCount") == 1 and exit_code in (137, None)
    yield fact("the replica died of SIGKILL", was_killed, f"exit code: {exit_code}")
    for surface in dict.fromkeys(_SURFACES):
        own_exchanges = [exchange for exchange in exchanges if exchange.surface == surface]
        yield from _count_outcomes(
            own_exchanges, Counter(model.started_tickets), f"{_ANSWER_START} {pod_count} pods"
        )
    replies = [
        message
        for message in installation.slack.messages
        if message["channel"] == _CHANNEL and message.get("thread_ts")
    ]
    threads = {message["thread_ts"] for message in replies}
    yield at_most("Slack: surplus replies", len(replies) - len(threads), 0, "messages")


def _count_outcomes(
    exchanges: Sequence[Exchange], start_counts: Counter[str], right_answer: str
) -> Iterator[Figure]:
    surface = exchanges[0].surface
    accepted_exchanges = [
        exchange for exchange in exchanges if start_counts[exchange.ticket] or not exchange.reply.is_error
    ]
    lost_replies = [
        exchange.reply for exchange in accepted_exchanges if right_answer not in exchange.reply.text
    ]
    for reply in lost_replies:
        report(f"lost in {surface}: {reply.text[:400]}")
    yield measured(f"{surface}: accepted", len(accepted_exchanges), "questions")
    yield measured(f"{surface}: refused", len(exchanges) - len(accepted_exchanges), "questions")
    yield measured(f"{surface}: answered", len(accepted_exchanges) - len(lost_replies), "questions")
    yield at_most(f"{surface}: lost", len(lost_replies), 0, "questions")
    yield measured(f"{surface}: longest wait", max(exchange.seconds for exchange in exchanges), "s")
    if surface == "API":
        yield measured(
            "API: repeated calls", sum(exchange.reply.repeat_count for exchange in exchanges), "calls"
        )
        return
    restart_count = sum(start_counts[exchange.ticket] > 1 for exchange in exchanges)
    yield Figure(
        f"{surface}: interrupted and restarted",
        restart_count,
        "questions",
        target=">= 1",
        peer="",
        holds=restart_count > 0,
    )


def _sign_in_askers(installation: Installation, chromium: browser.Browser) -> list[Callable[[str], Reply]]:
    askers: list[Callable[[str], Reply]] = []
    slack_users = []
    for person, surface in enumerate(_SURFACES):
        name = f"asker-{person}"
        if surface == "browser":
            tab = chromium.tab()
            tab.open(CHAT)
            browser.sign_in(tab, name)
            askers.append(partial(_ask_in_browser, tab))
        elif surface == "API":
            askers.append(partial(_ask_api, installation.open_session(name)))
        else:
            installation.open_session(name)
            user = installation.slack.add_user(f"UASKER{person}", name=name, email=f"{name}@example.com")
            slack_users.append(user)
            askers.append(partial(_ask_in_slack, installation.slack, user))
    installation.slack.add_channel(_CHANNEL, *slack_users, "U0BOT")
    return askers


def _name_ticket(person: int, question_number: int) -> str:
    return str(100 + person * _QUESTIONS_PER_PERSON + question_number)


def _ask_questions(person: int, ask_question: Callable[[str], Reply]) -> list[Exchange]:
    generator = random.Random(person)
    exchanges = []
    for number in range(_QUESTIONS_PER_PERSON):
        time.sleep(generator.uniform(0, _MAX_PAUSE_SECONDS))
        ticket = _name_ticket(person, number)
        start = time.monotonic()
        reply = ask_question(f"for ticket {ticket}: how many pods are in {SHOP}?")
        exchanges.append(Exchange(_SURFACES[person], ticket, reply, time.monotonic() - start))
    return exchanges


def _ask_in_slack(slack: Any, user: str, question: str) -> Reply:  # noqa: ANN401 - a stand-in of the tests
    root = slack.say(user, _CHANNEL, f"<@U0BOT> {question}")

    def read_replies() -> str:
        return "\n".join(map(shown, slack.thread(_CHANNEL, root)))

    with suppress(LabError):
        until("the answer", lambda: _ANSWER_START in read_replies(), _ANSWER_SECONDS)
    return Reply(read_replies())


def _ask_in_browser(tab: browser.Tab, question: str) -> Reply:
    def run_script(expression: str) -> object:
        with _BROWSER_LOCK:
            return tab.script(expression)

    run_script(f"document.querySelector('#question').value = {question!r}")
    run_script("document.querySelector('#question').form.requestSubmit()")
    with suppress(LabError):
        until("the answer", lambda: run_script("!document.querySelector('.asking')"), _ANSWER_SECONDS)
    last_turn = "[...document.querySelectorAll('.turn')].at(-1)"
    text = str(run_script(f"{last_turn}.innerText"))
    is_error = bool(run_script(f"!!{last_turn}.querySelector('.status.note')"))
    return Reply(text if question in text else "", is_error)


def _ask_api(session: Client, question: str) -> Reply:
    headers = {"Idempotency-Key": str(uuid.uuid4())}
    for repeat_count in range(_MAX_API_CALLS):
        time.sleep(repeat_count)
        with suppress(OSError, HTTPException):
            response = session.post(f"{CHAT}/api/v1/ask", {"question": question}, headers)
            if response.status == 200:
                return Reply(response.json().get_text("answer"), repeat_count=repeat_count)
            if response.status not in _GATEWAY_ERRORS:
                return Reply(f"status {response.status}", is_error=True, repeat_count=repeat_count)
    return Reply("no replica answered", is_error=True, repeat_count=_MAX_API_CALLS - 1)
