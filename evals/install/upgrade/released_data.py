"""Makes data with the release's pods, and uses it after the upgrade."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from urllib.parse import urlencode

from evals.bench.report import Figure
from evals.install.client import Client
from evals.install.company import CHAT
from evals.install.lab import at_most, fact, until
from evals.install.restore import read_history_columns, read_row_digests
from evals.install.upgrade.installation import CLUSTER, Installation
from evals.install.upgrade.shop import SHOP
from evals.lab.repairs.people import CHANNEL, ON_CALL, SLACK_USERS
from evals.lab.repairs.thread import Thread
from tests.fakes.slack_rules import shown

_NOTE = "the warehouse closes early on Fridays"
_QUESTION = f"which deployments are in {SHOP}?"
_CONVERSATION = "before-the-upgrade"
_TARGET = {"cluster": CLUSTER, "namespace": SHOP, "kind": "Deployment", "name": "reports"}


@dataclass(frozen=True)
class ReleasedData:
    """What existed before the upgrade. `rows` has a digest of each row's `columns`."""

    session: Client
    thread: Thread
    executed_change_id: str
    open_change_id: str
    schema: str
    columns: dict[str, str]
    rows: set[str]


def create_released_data(installation: Installation) -> ReleasedData:
    company = installation.company
    executed_change_id = installation.propose_change("scale", {**_TARGET, "replicas": 2})
    installation.execute_change(executed_change_id)
    session = installation.open_session(ON_CALL)
    session.post(f"{CHAT}/api/v1/ask", {"question": _QUESTION, "conversation": _CONVERSATION})
    _save_note(session)
    root = installation.slack.say(SLACK_USERS[ON_CALL], CHANNEL, f"<@U0BOT> {_QUESTION}")
    thread = Thread(installation.slack, root)
    until("the release's answer in Slack", lambda: _count_answers(thread))
    open_change_id = installation.propose_change("scale", {**_TARGET, "replicas": 3})
    [schema] = company.sql("SELECT * FROM alembic_version")
    columns = read_history_columns(company)
    return ReleasedData(
        session=session,
        thread=thread,
        executed_change_id=executed_change_id,
        open_change_id=open_change_id,
        schema=schema,
        columns=columns,
        rows=read_row_digests(company, columns),
    )


def check_released_data(installation: Installation, data: ReleasedData) -> Iterator[Figure]:
    company = installation.company
    lost_rows = data.rows - read_row_digests(company, data.columns)
    [schema] = company.sql("SELECT * FROM alembic_version")
    detail = " ".join(
        [f"{len(data.rows)} released rows, schema {data.schema} to {schema}", *sorted(lost_rows)[:5]]
    )
    yield at_most("released rows lost or changed", len(lost_rows), 0, "rows", detail)

    follow_up = "how many nodes are there?"
    data.session.post(f"{CHAT}/api/v1/ask", {"question": follow_up, "conversation": _CONVERSATION})
    page = data.session.send(f"{CHAT}/conversations/{_CONVERSATION}").text
    yield fact(
        "the old session and conversation go on",
        all(text in page for text in (_QUESTION, "reports", follow_up)),
    )
    yield fact("the old note opens", _NOTE in data.session.send(f"{CHAT}/api/v1/notes").text)
    data.thread.write_reply(ON_CALL, f"<@U0BOT> {_QUESTION}")
    yield fact(
        "the old Slack thread goes on", until("a second answer", lambda: _count_answers(data.thread) == 2)
    )

    response = data.session.send(f"{CHAT}/changes/{data.executed_change_id}")
    state = installation.people.read_change(data.executed_change_id)["state"]
    yield fact("the executed change opens", response.status == 200 and state == "SUCCEEDED")
    state = installation.execute_change(data.open_change_id)
    replica_count = installation.lab.get("-n", SHOP, "deployment/reports").get_int("spec", "replicas")
    yield fact("the open change is approved and runs", state == "SUCCEEDED" and replica_count == 3)


def _save_note(session: Client) -> None:
    session.post(f"{CHAT}/api/v1/ask", {"question": f"remember that {_NOTE}", "conversation": "note"})
    page = session.send(f"{CHAT}/conversations/note").text
    [(path, digest)] = re.findall(r'(?s)action="([^"]+/note)".*?name="digest" value="(\w+)"', page)
    session.send(CHAT + path, urlencode({"digest": digest}).encode(), {"Origin": CHAT})


def _count_answers(thread: Thread) -> int:
    return sum("reports" in shown(message) for message in thread.list_messages())
