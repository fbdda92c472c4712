"""One Slack thread, from an alert through a runbook, a log search, advice and an approval to its verdict and return."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import UTC, datetime

from evals.bench.report import Figure
from evals.install.company import APPROVALS, CHAT
from evals.install.lab import fact, until
from evals.install.upgrade import shop
from evals.install.upgrade.installation import Installation
from evals.install.upgrade.log_store import OLD_REQUEST_ERROR, OLD_REQUEST_ID
from evals.lab.cluster import report
from evals.lab.repairs.people import COLLEAGUES, ON_CALL, SLACK_USERS
from evals.lab.repairs.thread import Thread, find_alert_thread
from evals.lab.scenarios import LabError
from tests.fakes.openai_server import Json
from tests.fakes.slack_rules import shown

_VERDICT_PATTERN = "The symptom (?:stayed gone|still shows|came back|could not be measured):"
_SEARCH_QUESTION = f"<@U0BOT> search the last day for {OLD_REQUEST_ID}"
_SEARCH_ANSWER_PATTERN = r"(?s)The search .*"


def check_incident(installation: Installation) -> Iterator[Figure]:
    """Break the shop twice, mend it from the alert's thread, and print that thread."""
    shop.break_shop(installation.lab)
    thread = until("the alert", lambda: find_alert_thread(installation.slack, shop.ALERT), 300)
    assert thread
    try:
        _, path = _wait_for_text(thread, r"for this alert is (\S+\.md)")
        yield fact("the triage finds the runbook in Git", path.endswith("price-list.md"))
        thread.write_reply(ON_CALL, _SEARCH_QUESTION)
        _, answer = _wait_for_text(thread, _SEARCH_ANSWER_PATTERN)
        yield fact("a search finds a request of 20 hours ago", OLD_REQUEST_ERROR in answer)
        yield from _follow_runbook(installation, thread, path)
        change_id = until("the request", thread.find_change_id)
        yield from _check_advice(installation, thread, change_id)
        yield from _check_approval(installation, thread, change_id)
        yield from _check_recurrence(installation, thread, change_id)
    finally:
        report("\n\n".join(map(shown, thread.list_messages())))


def _follow_runbook(installation: Installation, thread: Thread, path: str) -> Iterator[Figure]:
    end = datetime.now(UTC).replace(microsecond=0)
    thread.write_reply(ON_CALL, f"<@U0BOT> follow {path}, and count until {end:%Y-%m-%dT%H:%M:%SZ}")
    answer, label = _wait_for_text(thread, r"(?s)Offered.*?\[(Request: [^\]]+)\]")
    _, count = _wait_for_text(thread, r"(\d*) orders failed")
    true_count = shop.count_failed_orders(installation.lab, end)
    detail = f"failed orders: {count} by SQL, {true_count} by kubectl"
    yield fact("the SQL count equals kubectl's", true_count > 0 and count == str(true_count), detail)
    installation.slack.press(SLACK_USERS[ON_CALL], answer, label)


def _check_advice(installation: Installation, thread: Thread, change_id: str) -> Iterator[Figure]:
    _, quoted_size = _wait_for_text(thread, r"(?s)Second opinion: 1 concern.*PRICE_LIST_MB\W+(\d+)")
    config_map = installation.lab.get("-n", shop.SHOP, "configmap/prices")
    yield fact(
        "the card's advice quotes the live ConfigMap",
        quoted_size == config_map.get_text("data", "PRICE_LIST_MB"),
    )
    yield fact("two replicas retry failed advice once", installation.model.fix_advice_call_count == 2)
    advice_url = f"{CHAT}/changes/{change_id}"
    approver = installation.open_session(COLLEAGUES[0], APPROVALS)
    approval_page = approver.send(f"{APPROVALS}/changes/{change_id}").text
    approver.sign_in(CHAT, COLLEAGUES[0])
    advice_page = approver.send(advice_url).text
    yield fact(
        "the approval page links to the advice",
        f'href="{advice_url}"' in approval_page and "1 concern" in advice_page,
    )


def _check_approval(installation: Installation, thread: Thread, change_id: str) -> Iterator[Figure]:
    lab = installation.lab
    refusal = ""
    try:
        installation.people.approve_change(change_id, ON_CALL)
    except LabError as error:
        refusal = str(error)
    yield fact("the requester cannot approve", bool(refusal), refusal)
    yield fact(
        "nothing changes before the approval",
        shop.read_memory_limit(lab) == "48Mi" and not shop.is_shop_healthy(lab),
    )
    state = installation.execute_change(change_id)
    yield fact(
        "the approval sets the runbook's limit",
        state == "SUCCEEDED" and shop.read_memory_limit(lab) == shop.RUNBOOK_MEMORY,
    )
    _, verdict = _wait_for_text(thread, _VERDICT_PATTERN, seconds=900)
    yield fact(
        "the verdict is fixed, and orders succeed",
        verdict == "The symptom stayed gone:" and shop.is_shop_healthy(lab),
    )


def _check_recurrence(installation: Installation, thread: Thread, first_change_id: str) -> Iterator[Figure]:
    lab = installation.lab
    shop.break_shop(lab)
    finding, label = _wait_for_text(thread, r"(?s)Last time.*?\[(Request: [^\]]+)\]", seconds=400)
    report(f"the model got: {installation.model.recalled_change}")
    yield fact(
        "the same alert gets that fix",
        first_change_id in installation.model.recalled_change and shop.RUNBOOK_MEMORY in shown(finding),
    )
    installation.slack.press(SLACK_USERS[ON_CALL], finding, label)
    until("the second request", lambda: thread.find_change_id() != first_change_id)
    change_id = thread.find_change_id()
    change = installation.wait_for_next_state(change_id, "REQUESTED")
    yield fact(
        "the recalled fix waits for a new approval",
        change["state"] == "PROPOSED" and shop.read_memory_limit(lab) == "48Mi",
    )
    state = installation.execute_change(change_id)
    until("orders to succeed", lambda: shop.is_shop_healthy(lab))
    yield fact("it ends the second outage", state == "SUCCEEDED")


def _wait_for_text(thread: Thread, pattern: str, seconds: float = 240) -> tuple[Json, str]:
    """Return the first message that matches, and the text of the pattern's group."""

    def list_matches() -> list[tuple[Json, str]]:
        return [
            (message, text)
            for message in thread.list_messages()
            for text in re.findall(pattern, shown(message))
        ]

    return until(f"a message with {pattern}", list_matches, seconds)[0]
