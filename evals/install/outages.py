"""The proof `install-outages`: a released database is upgraded, twenty people ask through three outages, and a backup is restored."""

from __future__ import annotations

import json
import random
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path
from threading import Event
from urllib.parse import quote

import click

from evals.bench.report import Figure, report
from evals.install import page
from evals.install.client import Client
from evals.install.company import CHAT, TEAM, Company, open_company
from evals.install.lab import (
    BROKEN,
    BUILT,
    IMAGES,
    NAMESPACE,
    Lab,
    at_most,
    cache_option,
    fact,
    free_port,
    measured,
    open_lab,
    until,
)
from evals.install.restore import check_restore, read_history_columns, read_row_digests
from evals.lab import cluster
from evals.lab.programs import run
from interlock.core.formats.json_view import JsonView

ASKERS, SECONDS, PAUSE = 20, 300, 12
DATABASE_AWAY = 45
"""Seconds; longer than work in flight waits for the database."""
QUESTIONS = (
    f"how many pods are in {BROKEN}?",
    f"which deployments are in {BROKEN}?",
    "how many nodes are there?",
)
_NEXT_IMAGE = "registry.example.com/interlock:next"
_REVOKED, _NEEDS_DECISION = 1, 5


@dataclass(frozen=True)
class Asked:
    """One question and what came back; `status` is 0 when the connection broke."""

    conversation: str
    status: int
    request_id: str = ""
    retry_after: str = ""
    has_evidence: bool = False


@click.command()
@cache_option
@click.option(
    "--released",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="The `interlock` of a release, with the extra postgres: it fills the database before the chart takes it over.",
)
def main(cache: Path | None, released: Path | None) -> int:
    """Kill a replica, upgrade and stop PostgreSQL under load, then restore. Needs root, buildah and debootstrap."""
    secrets_command = "\n".join(command for command in page.commands(TEAM) if not command.startswith("helm"))
    with open_lab(cache) as lab, open_company(lab) as company:
        company.make_database()
        figures = [
            *take_over(company, released),
            *under_load(company),
            *roll_back(company),
            *check_restore(company, "asker-0", secrets_command),
        ]
    report(figures)
    return int(not all(figure.holds for figure in figures))


def take_over(company: Company, released: Path | None) -> Iterator[Figure]:
    """Install on a database that a release has filled, and compare its rows in the columns that the release knew."""
    if released is None:
        click.echo("not tried without --released: the upgrade of a released database")
        company.install()
        return
    _fill(company, released)
    schema, columns = company.sql("SELECT * FROM alembic_version"), read_history_columns(company)
    before = read_row_digests(company, columns)
    company.install()
    verdict = company.lab.shell(page.commands("Check")[0]).strip()
    lost, [upgraded] = (
        before - read_row_digests(company, columns),
        company.sql("SELECT * FROM alembic_version"),
    )
    detail = f"{len(before)} released rows, schema {schema[0]} to {upgraded}; {verdict} {' '.join(sorted(lost)[:5])}"
    yield at_most("released rows lost or changed", len(lost), 0, "rows", detail.strip())


def under_load(company: Company) -> Iterator[Figure]:
    """Let people ask for five minutes, or until the last outage is over."""
    clients = [company.client() for _ in range(ASKERS)]
    for number, client in enumerate(clients):
        client.sign_in(CHAT, f"asker-{number}")
    stop, began = Event(), time.monotonic()
    with _pod_logs(company.lab) as log, ThreadPoolExecutor(ASKERS) as pool:
        askers = [pool.submit(_keep_asking, client, number, stop) for number, client in enumerate(clients)]
        try:
            _outages(company)
            time.sleep(max(30, began + SECONDS - time.monotonic()))
        finally:
            stop.set()
        asked = [each for asker in askers for each in asker.result()]
        yield measured("asked for", time.monotonic() - began, "s")
    yield from _judge(company, asked, log.read_text(encoding="utf-8"))


def roll_back(company: Company) -> Iterator[Figure]:
    """Run the page's roll-back of the upgrade that was made under load."""
    company.lab.shell(page.block("Roll back"))
    company.wait_for_ingress()
    images = {
        pod.get_children("spec", "containers")[0].get_text("image")
        for pod in company.lab.get("pods").get_children("items")
    }
    yield fact("helm rollback", images == {IMAGES[1]})


def _outages(company: Company) -> None:
    lab = company.lab
    time.sleep(25)
    lab.kill_replica("interlock-chat-1")
    time.sleep(10)
    lab.kubectl("wait", "pod/interlock-chat-1", "--for=condition=Ready", "--timeout=300s")
    time.sleep(15)
    cluster.report("upgrading")
    lab.tag_image(BUILT, _NEXT_IMAGE)
    values = page.block(TEAM, "yaml")
    (lab.home / "values.yaml").write_text(values.replace(IMAGES[1], _NEXT_IMAGE), encoding="utf-8")
    lab.shell(page.block("Upgrade"))
    time.sleep(15)
    cluster.report("stopping PostgreSQL")
    company.run_database(running=False)
    time.sleep(DATABASE_AWAY)
    company.run_database(running=True)
    cluster.report("PostgreSQL is back")


def _keep_asking(client: Client, asker: int, stop: Event) -> list[Asked]:
    chance, asked = random.Random(asker), list[Asked]()
    while not stop.wait(chance.uniform(0, 2 * PAUSE)):
        conversation = f"load-{asker}-{len(asked)}"
        question = {"question": chance.choice(QUESTIONS), "conversation": conversation}
        try:
            # The query only names the request in the ingress's log.
            response = client.post(f"{CHAT}/api/v1/ask?n={conversation}", question)
        except OSError, HTTPException:
            asked.append(Asked(conversation, 0))
            continue
        has_evidence = response.status == 200 and bool(response.json().get_children("evidence"))
        request_id, retry_after = (response.headers.get(name, "") for name in ("X-Request-Id", "Retry-After"))
        asked.append(Asked(conversation, response.status, request_id, retry_after, has_evidence))
    return asked


def _judge(company: Company, asked: Sequence[Asked], log: str) -> Iterator[Figure]:
    statuses = Counter(each.status for each in asked)
    answered, failed = [a for a in asked if a.status == 200], [a for a in asked if a.status != 200]
    stored = set(company.sql("SELECT conversation FROM turn"))
    ours = [each for each in failed if each.request_id]
    ingress = company.ingress_log.read_text(encoding="utf-8")
    unlogged = sum(each.request_id not in log for each in ours)
    unlogged += sum(f'?n={each.conversation}"' not in ingress for each in failed if not each.request_id)
    yield measured("questions", len(asked), "questions", f"by status: {json.dumps(statuses, sort_keys=True)}")
    yield measured("answered", len(answered), "questions")
    yield at_most("answers without evidence", sum(not a.has_evidence for a in answered), 0, "answers")
    yield at_most("status 500", statuses[500], 0, "responses")
    yield at_most("answered turns missing", sum(a.conversation not in stored for a in answered), 0, "turns")
    yield measured("failures at the ingress", len(failed) - len(ours), "responses")
    yield at_most("failures in no log", unlogged, 0, "responses")
    yield at_most(
        "503 without Retry-After", sum(a.status == 503 and not a.retry_after for a in failed), 0, "responses"
    )
    verdict = company.lab.shell(page.commands("Check")[0]).strip()
    yield fact("audit verify holds", verdict.startswith("ok"), f"after the outages: {verdict}")


@contextmanager
def _pod_logs(lab: Lab) -> Iterator[Path]:
    """Collect the chat's logs into one file as a log shipper would, across restarts and new pods."""
    log = lab.home / "chat.log"
    with ExitStack() as stack:
        for pod in ("interlock-chat-0", "interlock-chat-1"):
            follow = f"while true; do kubectl -n {NAMESPACE} logs --follow {pod}; sleep 2; done"
            stack.enter_context(lab.background(["bash", "-c", follow], log))
        yield log
        until("the last lines", lambda: time.time() - log.stat().st_mtime > 2, 60)


def _fill(company: Company, released: Path) -> None:
    lab, port = company.lab, free_port()
    lab.kit("forward.sh", "database/postgres:5432", str(port))
    password = quote(lab.variables["POSTGRES_PASSWORD"], safe="")
    variables = lab.cluster.environment() | {
        "INTERLOCK_STORE__URL": f"postgresql+psycopg://interlock:{password}@127.0.0.1:{port}/interlock",
        "INTERLOCK_APPROVALS__ENABLED": "true",
        "INTERLOCK_APPROVALS__SOLO": "true",
    }

    def interlock(*words: str) -> str:
        return run(
            [released, *words], environment=variables, cwd=lab.home, accept=(0, _REVOKED, _NEEDS_DECISION)
        )

    interlock("ask", f"what is wrong in {BROKEN}?")
    interlock("ask", "--continue", "and what changed?")
    interlock("token", "create", "svc:lab", "--scope=read")
    target = (f"--arg={pair}" for pair in ("namespace=ml-platform", "kind=Deployment", "name=feature-store"))
    on_demo = ("--replay=demo", "--reason=lab")
    change = JsonView(json.loads(interlock("request", "rollout-restart", *target, *on_demo, "--json")))
    # An open proposal would not stay as it is: the new approvals service has another policy, and ends it.
    interlock("revoke", change.get_text("id"), *on_demo)
