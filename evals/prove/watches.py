"""Scheduled checks on two replicas and PostgreSQL, one of them killed, over the nights in which the clocks change.

    python -m evals run prove-watches [--watches 200]

Each watch asks daily at a time between 1:00 and 3:30 in Berlin. The replicas read the date from a file, which this program
moves on. One is killed (-9) in the middle of each night, and started again for the next. Between the nights a tenth of the
owners lose their group, and with it the right to ask; then a broken workload appears that they must not learn of.
"""

from __future__ import annotations

import json
import subprocess  # noqa: TID251 - a proof about killed processes has to start and kill them
import sys
import tempfile
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from importlib import import_module
from pathlib import Path
from typing import Any

import click
from sqlalchemy import func, insert, select, update

from evals.bench.report import Figure, report
from interlock.agent.intake.watches import Schedule, Subscriber, Watch
from interlock.agent.runtime import open_runtime
from interlock.agent.watches.store import WatchStore
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.inbox import Inbox
from interlock.core.settings import Settings
from interlock.core.store import Store, open_store
from interlock.core.store.tables import inbox, signin, turn
from interlock.surfaces.slack.manifest import build_app_manifest
from interlock.surfaces.slack.service import open_slack_service

NIGHTS = (datetime(2027, 3, 27, 23, 30, tzinfo=UTC), datetime(2027, 10, 30, 22, 30, tzinfo=UTC))
"""Half past midnight in Berlin, before an hour is skipped and before one is repeated."""
NEW = "fraud-model"
_STUCK_STATUS = {
    "observedGeneration": 1,
    "conditions": [{"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}],
}
_ROOT = Path(__file__).parents[2]
_STEP, _STEPS, _OWNERS, _PATIENCE = timedelta(minutes=20), 15, 20, 900


@dataclass(frozen=True)
class Calendar:
    """The time that a file holds."""

    file: Path

    def now(self) -> datetime:
        """Read it."""
        return datetime.fromisoformat(self.file.read_text())

    def set(self, at: datetime) -> None:
        """Replace it at once."""
        self.file.with_suffix(".new").write_text(at.isoformat())
        self.file.with_suffix(".new").replace(self.file)


@click.command(help=__doc__)
@click.option("--watches", "count", default=200, type=click.IntRange(_OWNERS), show_default=True)
def main(count: int) -> None:
    """Run both nights and report."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        url = stack.enter_context(import_module("tests.support.database.postgres").running(folder)).url()
        slack = stack.enter_context(import_module("tests.fakes.slack_server").running_slack())
        kube = stack.enter_context(import_module("tests.fakes.changing_kube").changing_kube())
        store, calendar = open_store(url), Calendar(folder / "now")
        stack.callback(store.close)
        kube.add("shop", "web")
        _write_settings(folder, url, slack, kube.url)
        _add_people(slack, store)
        calendar.set(NIGHTS[0])
        watches = WatchStore(store, calendar)
        for number in range(count):
            watches.add(_watch(number))
        stack.enter_context(_replica(folder, "stays"))
        _night(folder, slack, store, NIGHTS[0])
        first = len(slack.messages)
        losers = [f"oidc:dev-{number}" for number in range(_OWNERS // 10)]
        with store.write() as connection:
            connection.execute(update(signin).where(signin.c.principal.in_(losers)).values(groups=[]))
        kube.add("shop", NEW)
        kube.objects["shop", NEW]["status"] = _STUCK_STATUS
        _skip_the_summer(slack, store, calendar, count)
        _night(folder, slack, store, NIGHTS[1])
        report(_figures(slack, store, count, first, len(losers)))


def _watch(number: int) -> Watch:
    owner = number % _OWNERS
    return Watch(
        id=f"w{number:07x}",
        owner=f"oidc:dev-{owner}",
        subscriber=Subscriber(user=f"U{owner}", channel=f"D{owner}", is_direct=True, most=1000),
        created=NIGHTS[0],
        schedule=Schedule(cron=f"{number // 3 % 2 * 30} {1 + number % 3} * * *", zone="Europe/Berlin"),
        questions=("what is wrong in shop?",),
    )


def _write_settings(folder: Path, url: str, slack: Any, cluster: str) -> None:  # noqa: ANN401 - a stand-in of the tests
    app = slack.create_app(build_app_manifest())
    settings = {
        "store": {"url": url},
        "slack": {"bot_token": app.bot_token, "app_token": app.app_token, "api_url": slack.api_url},
        "clusters": {"named": {"toy": {"url": cluster}}},
        "identity": {"oidc": {"issuer": "http://127.0.0.1:9", "audience": "interlock"}},
        "policy": {"access": {"ask": ["sre"]}},
    }
    (folder / "settings.json").write_text(json.dumps(settings))


def _add_people(slack: Any, store: Store) -> None:  # noqa: ANN401
    """Each has signed in, as a member of the group that may ask."""
    for number in range(_OWNERS):
        address = f"dev-{number}@example.com"
        slack.add_user(f"U{number}", email=address)
        slack.add_channel(f"D{number}", f"U{number}", "U0BOT", kind="im")
        row = {"principal": f"oidc:dev-{number}", "address": address, "verified": True, "groups": ["sre"]}
        with store.write() as connection:
            connection.execute(insert(signin).values(**row, at=datetime.now(UTC).isoformat()))


def _night(folder: Path, slack: Any, store: Store, start: datetime) -> None:  # noqa: ANN401
    """Five hours in steps. The second replica is killed once, while it has a run in its hands."""
    calendar = Calendar(folder / "now")
    with _replica(folder, "killed") as second:
        for step in range(1, _STEPS + 1):
            calendar.set(start + step * _STEP)
            is_idle = _idle(store, calendar)
            if second.poll() is None and step * _STEP >= timedelta(minutes=90):
                slack.until(lambda idle=is_idle: _works(store, second.pid) or idle(), _PATIENCE)
                if _works(store, second.pid):
                    second.kill()
                    second.wait()
            slack.until(is_idle, _PATIENCE)
            click.echo(f"{calendar.now():%Y-%m-%d %H:%M} UTC: {len(slack.messages)} messages", err=True)
        if second.poll() is None:
            raise click.ClickException("the second replica was never at work: use more watches")


def _skip_the_summer(slack: Any, store: Store, calendar: Calendar, count: int) -> None:  # noqa: ANN401
    """Begin the watches anew in autumn, with what they have seen: the months between are not played."""
    watches = WatchStore(store, calendar)
    seen = {each.watch.id: each.finding_digests for each in watches.list_watches_by_owner(None)}
    for id in seen:
        watches.remove(id)
    calendar.set(NIGHTS[1])
    for number in range(count):
        id = watches.add(_watch(number)).watch.id
        watches.save_finding_digests(id, seen[id])
    slack.until(_idle(store, calendar), _PATIENCE)


def _idle(store: Store, calendar: Calendar) -> Callable[[], bool]:
    watches, waiting = (
        WatchStore(store, calendar),
        Inbox(store, SystemClock(), "proof").count_unfinished_deliveries,
    )
    return lambda: (
        all(each.due_at > calendar.now() for each in watches.list_watches_by_owner(None)[:1])
        and not waiting()
    )


def _works(store: Store, pid: int) -> bool:
    with store.read() as connection:
        return bool(connection.execute(select(inbox.c.id).where(inbox.c.owner.contains(f":{pid}:"))).first())


def _figures(slack: Any, store: Store, count: int, first: int, losers: int) -> list[Figure]:  # noqa: ANN401
    shown = import_module("tests.fakes.slack_rules").shown
    with store.read() as connection:
        runs = Counter(connection.execute(select(inbox.c.lane + func.substr(inbox.c.key, 16, 8))).scalars())
        again = connection.execute(select(func.count()).where(inbox.c.attempts > 1)).scalar_one()
        answers = connection.execute(select(func.count()).select_from(turn)).scalar_one()
    nights = [
        Counter(shown(each).split()[1].rstrip(":") for each in said)
        for said in (slack.messages[:first], slack.messages[first:])
    ]
    informed = Counter(each["channel"] for each in slack.messages if NEW in json.dumps(each))
    leaked = sum(informed[f"D{number}"] for number in range(losers))
    entitled = sum(number % _OWNERS >= losers for number in range(count))
    once = sum(nights[0][id] == nights[1][id] == 1 for id in nights[0])
    return [
        Figure("watches that spoke once in each night", once, "watches", str(count), "", holds=once == count),
        Figure("runs", runs.total(), "runs", str(2 * count), f"{answers} answers", holds=[*runs.values()] == [1] * 2 * count),
        Figure("runs taken over from the killed one", again, "runs", ">= 2", "", holds=again >= len(NIGHTS)),
        Figure("news to owners with the right", informed.total() - leaked, "messages", str(entitled), "", holds=informed.total() - leaked == entitled),
        Figure("news to owners who lost it", leaked, "messages", "0", "", holds=leaked == 0),
    ]  # fmt: skip


@contextmanager
def _replica(folder: Path, name: str) -> Iterator[subprocess.Popen[str]]:
    command = [sys.executable, "-c", f"from {__name__} import serve; serve({str(folder)!r}, {name!r})"]
    with subprocess.Popen(command, cwd=_ROOT, stdout=subprocess.PIPE, text=True) as process:
        try:
            if not (process.stdout and process.stdout.readline()):
                raise click.ClickException(f"the replica that {name} did not start")
            yield process
        finally:
            process.kill()


def serve(place: str, name: str) -> None:
    """Be a replica: what `interlock slack` runs, with the calendar of the file."""
    folder = Path(place)
    with open_runtime(
        Settings(json.loads((folder / "settings.json").read_text())),
        principal=Principal("local:proof"),
        state_dir=folder / name,
        cache_dir=folder / "cache",
        environment={},
    ) as runtime:
        open_slack_service(runtime, Calendar(folder / "now")).start()
        click.echo("started")
        threading.Event().wait()
