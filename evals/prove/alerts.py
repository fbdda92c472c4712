"""From a firing alert to a cause in a thread, with real senders; a storm; and a service that is killed in mid-triage.

    python -m evals run prove-alerts

Starts Debian's Prometheus and Alertmanager, the tests' stand-in for Slack, and `interlock serve` on the demo recording: one on
SQLite, then two on one PostgreSQL database.
"""

from __future__ import annotations

import os
import re
import signal
import subprocess  # noqa: TID251 - the service is a process of its own here, as it is for a team
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import click

from evals.bench.report import Figure, report
from evals.prove.alerting import (
    GROUP_WAIT,
    alertmanager,
    asked,
    free_port,
    program,
    prometheus,
    until,
)
from interlock.core.clock import parse_time
from interlock.core.store import Store, open_store
from interlock.core.store.tables import job
from interlock.surfaces.slack.manifest import build_app_manifest
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.support.database.postgres import running

CHANNEL = "COPS"
STORM, NAMESPACES = 200, 40
TARGET = 10.0
INTERLOCK = str(Path(sys.executable).with_name("interlock"))


@contextmanager
def workspace() -> Iterator[Any]:
    """A stand-in for Slack with our app in one channel."""
    with running_slack() as slack:
        slack.create_app(build_app_manifest())
        slack.add_user("UANA", name="Ana", email="ana@example.com")
        slack.add_channel(CHANNEL, "UANA", "U0BOT")
        yield slack


@contextmanager
def service(home: Path, name: str, slack: Any, store: str = "") -> Iterator[tuple[int, int]]:  # noqa: ANN401 - the tests'
    """`interlock serve` that tells a channel of `slack`; its port and process id."""
    port = free_port()
    words = [INTERLOCK, "serve", "--replay", "demo", "--port", str(port)]
    told = {
        "INTERLOCK_SLACK__BOT_TOKEN": slack.app.bot_token,
        "INTERLOCK_SLACK__APP_TOKEN": slack.app.app_token,
        "INTERLOCK_SLACK__API_URL": slack.api_url,
        "INTERLOCK_ALERTS__CHANNEL": CHANNEL,
    }
    with program(words, home / f"{name}.log", {**environment(home, store), **told}) as pid:
        until(lambda: asked(f"http://127.0.0.1:{port}/api/v1/incidents"))
        yield port, pid


def environment(home: Path, store: str = "") -> dict[str, str]:
    """The environment of our programs, with their state below `home`."""
    places = {"INTERLOCK_STATE_DIR": str(home / "state"), "INTERLOCK_CACHE_DIR": str(home / "cache")}
    return {"PATH": os.environ["PATH"], "HOME": str(home), **places, "INTERLOCK_STORE_URL": store}


def token(home: Path) -> str:
    """A token for Alertmanager."""
    words = [INTERLOCK, "token", "create", "svc:alertmanager", "--scope", "alerts"]
    done = subprocess.run(words, env=environment(home), capture_output=True, text=True, check=True)
    return done.stdout.strip()


def whole(port: int) -> list[dict[str, Any]]:
    """Every incident with its alerts and timeline."""
    listed = (asked(f"http://127.0.0.1:{port}/api/v1/incidents") or {}).get("incidents", [])
    return [asked(f"http://127.0.0.1:{port}/api/v1/incidents/{each['id']}") for each in listed]


def first_message(home: Path) -> tuple[float, str]:
    """Seconds from the time an alert fires to the cause in the channel, and what is said there."""
    with ExitStack() as running:
        slack = running.enter_context(workspace())
        port, _ = running.enter_context(service(home, "serve", slack))
        sender = running.enter_context(alertmanager(home, port, token(home)))
        running.enter_context(prometheus(home, sender))
        useful = slack.until(lambda: [m for m in slack.messages if "Next: " in shown(m)], 120)
        at = time.time()
        (incident,) = whole(port)
        fired = min(parse_time(alert["starts_at"]) for alert in incident["alerts"])
        return at - fired.timestamp(), shown(useful[0])


def storm(home: Path) -> tuple[int, int, int]:
    """How many alerts came, and how many threads and messages they made by the time all were over."""
    with ExitStack() as running:
        slack = running.enter_context(workspace())
        port, _ = running.enter_context(service(home, "serve", slack))
        sender = running.enter_context(alertmanager(home, port, token(home)))
        asked(f"{sender}/api/v2/alerts", [_alert(number) for number in range(STORM)])
        until(lambda: sum(each["firing"] for each in whole(port)) >= STORM)
        alerts = sum(len(each["alerts"]) for each in whole(port))
        incidents = len(whole(port))
        slack.until(lambda: len(slack.messages) >= incidents, 120)
        over = datetime.now(UTC).isoformat()
        asked(f"{sender}/api/v2/alerts", [{**_alert(number), "endsAt": over} for number in range(STORM)])
        slack.until(lambda: sum("Resolved at" in shown(m) for m in slack.messages) >= incidents, 120)
        threads = [m for m in slack.messages if not m.get("thread_ts") or m["thread_ts"] == m["ts"]]
        return alerts, len(threads), len(slack.messages)


def killed(home: Path, store: str) -> tuple[float, int]:
    """Seconds until another process finishes a triage whose own was killed, and how many messages there are of it."""
    with ExitStack() as running:
        slack = running.enter_context(workspace())
        services = [running.enter_context(service(home, f"serve{n}", slack, store)) for n in (1, 2)]
        database = running.enter_context(closing(open_store(store)))
        asked(f"http://127.0.0.1:{services[0][0]}/api/v1/alerts", {"alerts": [_alert(0)]})
        owner = until(lambda: _owner(database))
        os.kill(owner, signal.SIGKILL)
        began = time.monotonic()
        port = next(port for port, pid in services if pid != owner)
        assert not whole(port)[0]["brief"], "it was done before it was killed"
        slack.until(lambda: [m for m in slack.messages if "Next: " in shown(m)], 120)
        seconds = time.monotonic() - began
        until(lambda: _owner(database) is None)
        return seconds, len(slack.messages)


def _owner(store: Store) -> int | None:
    """The process that works on an incident."""
    with store.read() as connection:
        row = connection.execute(job.select().where(job.c.name.startswith("incident:"))).first()
    found = re.search(r":(\d+):", row.owner or "") if row else None
    return int(found[1]) if found else None


def _alert(number: int) -> dict[str, Any]:
    labels = {"alertname": f"Errors{number // NAMESPACES}", "namespace": f"team-{number % NAMESPACES}"}
    return {"labels": {**labels, "severity": "critical"}, "annotations": {"summary": "too many errors"}}


@click.command()
def main() -> None:
    """Prove it; 0 when it holds."""
    with ExitStack() as folders:
        homes = [Path(folders.enter_context(tempfile.TemporaryDirectory())) for _ in range(4)]
        seconds, said = first_message(homes[0])
        alerts, threads, messages = storm(homes[1])
        with running(homes[3]) as postgres:
            taken_over, told = killed(homes[2], postgres.url())
    print(said)
    wait = f"firing to thread, less group_wait of {GROUP_WAIT} s"
    many = f"{alerts} alerts in {NAMESPACES} namespaces, a webhook for each name and namespace; then all resolved"
    two = "two services on one PostgreSQL database, one killed while it triaged"
    own = seconds - GROUP_WAIT
    results = [
        Figure("firing to first useful message", own, "s", f"<={TARGET:g}", wait, own <= TARGET),
        Figure("threads of a storm", threads, "", "<=5", many, threads <= 5 and alerts == STORM),
        Figure("messages of a storm", messages, "", "<=10", many, messages <= 10),
        Figure("finished by the other after", taken_over, "s", "<=60", two, taken_over <= 60),
        Figure("messages of it", told, "", "1", two, told == 1),
    ]
    report(results)
    sys.exit(0 if all(figure.holds for figure in results) else 1)
