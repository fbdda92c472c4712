"""The proof `install-team`: the install page from top to bottom, an approved roll-back, and the health page."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click
import yaml

from evals.bench.report import Figure, report
from evals.install import browser, one_pod, page, stand_ins
from evals.install.company import APPROVALS, CHAT, TEAM, Company, open_company
from evals.install.lab import BROKEN, at_most, cache_option, fact, open_lab, until
from evals.lab.scenarios import Condition

SERVICES = "A model, Slack, runbooks"
REQUESTER, APPROVER = "sre-ana", "sre-bo"
"""Both may approve, so only the rule about one's own request stops the first."""
QUESTION = f"what is wrong in {BROKEN}?"


@click.command()
@cache_option
def main(cache: Path | None) -> int:
    """Install for a team by the page, and use it in Chromium. Needs root, buildah, debootstrap and Chromium."""
    with open_lab(cache) as lab, open_company(lab) as company:
        figures = list(follow_install_page(company))
    report(figures)
    return int(not all(figure.holds for figure in figures))


def follow_install_page(company: Company) -> Iterator[Figure]:
    """Run the demo and the single pod, and then turn that release into a team's installation."""
    yield from one_pod.demo(company.lab)
    yield from one_pod.one_pod(company.lab)
    yield from one_pod.sizes(company.lab)
    company.make_database()
    company.install()
    yield from first_day(company)


def check_health_page(company: Company) -> Figure:
    """Open the health page often enough to reach both replicas."""
    client = company.client()
    client.sign_in(CHAT, APPROVER)
    pages = [
        re.sub(r"<[^<>]*>", " ", client.send(f"{CHAT}/health").text.partition("</head>")[2]) for _ in range(4)
    ]
    unhealthy_pages = [" ".join(text.split())[:900] for text in pages if "Everything works." not in text]
    return fact("the health page is green", not unhealthy_pages, next(iter(unhealthy_pages), ""))


def first_day(company: Company) -> Iterator[Figure]:
    """Ask, add the page's other services, roll the application back, and verify the audit log."""
    lines = page.block(TEAM, "yaml") + page.block(SERVICES, "yaml")
    yield at_most("lines of values", len(lines.splitlines()), 25, "lines")
    with (
        browser.chromium(*company.browser_arguments()) as chromium,
        stand_ins.model(company),
        stand_ins.git_server(company),
        stand_ins.slack(company, f"{REQUESTER}@example.com") as (workspace, to_stand_in),
    ):
        tab = chromium.tab()
        yield from first_answer(company, tab)
        (company.lab.home / "values.yaml").write_text(lines + yaml.safe_dump(to_stand_in), encoding="utf-8")
        company.lab.shell(page.block(SERVICES))
        company.wait_for_ingress()
        yield from runbooks(company)
        yield from slack(workspace)
        yield from machines(company)
        yield from roll_back(company, tab, chromium.tab())
        verdict = company.lab.shell(page.block("Check")).splitlines()[0]
        yield fact("audit verify holds", verdict.startswith("ok"), f"audit verify: {verdict}")
        yield check_health_page(company)
    yield from separation(company)


def first_answer(company: Company, tab: browser.Tab) -> Iterator[Figure]:
    """Sign in and ask; the requests of this one session reach both replicas."""
    tab.open(CHAT)
    browser.sign_in(tab, REQUESTER)
    brief = browser.ask(tab, QUESTION)
    yield fact("the first answer is right", company.lab.is_right(brief), f"first answer: {brief}")
    requests = [json.loads(line) for line in company.ingress_log.read_text().splitlines() if line[:1] == "{"]
    pods = {
        r["ServiceAddr"]
        for r in requests
        if CHAT.endswith(r["RequestHost"]) and r["RequestPath"] != "/readyz"
    }
    yield fact("one session, both replicas", len(pods) == 2)
    guest = company.client()
    guest.sign_in(CHAT, "guest")
    answer = guest.post(f"{CHAT}/api/v1/ask", {"question": QUESTION})
    yield fact("a person of no group sees nothing", "48Mi" not in answer.text and answer.status in (200, 403))


def runbooks(company: Company) -> Iterator[Figure]:
    """A running replica finds the page of the repository, and its link to a secret is left out."""
    client = company.client()
    client.sign_in(CHAT, REQUESTER)
    question = {"question": "which runbook covers the quince price list?"}
    until("the runbook", lambda: "price-list.md" in client.post(f"{CHAT}/api/v1/ask", question).text, 90)
    listing = company.lab.kubectl("exec", "interlock-chat-0", "--", "ls", "/knowledge/runbooks")
    yield fact("runbooks come from Git, no links", listing.split() == ["price-list.md"])


def slack(workspace: Any, channel: str = stand_ins.SLACK_CHANNEL) -> Iterator[Figure]:  # noqa: ANN401 - a stand-in of the tests
    """Somebody who signed in to the page is answered in Slack, with no line of settings about them."""
    until("Slack's socket", lambda: workspace.app.sockets)
    workspace.say(stand_ins.SLACK_USER, channel, f"<@U0BOT> {QUESTION}")
    answers = until("Slack", lambda: [call for call in workspace.calls if "48Mi" in json.dumps(call)], 90)
    yield fact("Slack (stand-in) answers", bool(answers))


def send_alert(company: Company) -> str:
    """Post an alert to the receiver of the install page, and return the status."""
    webhook = yaml.safe_load(page.block("Alerts and metrics", "yaml"))["receivers"][0]["webhook_configs"][0]
    labels = {"alertname": "KubeDeploymentReplicasMismatch", "namespace": BROKEN, "deployment": "worker"}
    alert = {"status": "firing", "labels": labels | {"severity": "critical"}}
    body = {"version": "4", "status": "firing", "alerts": [alert]}
    return _call_from_pod(company, "alertmanager-token", webhook["url"], body)


def _call_from_pod(company: Company, token: str, url: str, body: object = None) -> str:
    data = None if body is None else json.dumps(body).encode()
    program = (
        "import urllib.request as u\n"
        f"token = open('/etc/interlock/secrets/{token}').read()\n"
        "headers = {'Authorization': 'Bearer ' + token, 'Content-Type': 'application/json'}\n"
        f"print(u.urlopen(u.Request({url!r}, {data!r}, headers)).status)"
    )
    return company.lab.kubectl("exec", "interlock-chat-0", "--", "python", "-c", program).strip()


def machines(company: Company) -> Iterator[Figure]:
    """The generated tokens work at the Services' addresses, from inside the cluster."""
    yield fact("an alert is accepted", send_alert(company) == "202")
    pods = {
        company.lab.get(f"pod/interlock-{side}-0").get_text("status", "podIP"): port
        for side, port in (("chat", 8080), ("approvals", 8081))
    }
    scrapes = {
        _call_from_pod(company, "prometheus-token", f"http://{address}:{port}/metrics")
        for address, port in pods.items()
    }
    yield fact("both sides can be scraped", scrapes == {"200"})


def roll_back(company: Company, requester: browser.Tab, approver: browser.Tab) -> Iterator[Figure]:
    """One person requests it in the chat and cannot approve it; another one approves, and the worker works again."""
    requester.open(CHAT)
    browser.ask(requester, stand_ins.ROLL_BACK)
    if not company.sql("SELECT id FROM change"):  # An earlier release may have requested it itself.
        requester.script("document.querySelector('#newest .offers button').focus()")
        requester.press("Enter")
    [change] = until("the request", lambda: company.sql("SELECT id FROM change"))
    until("the dry run", lambda: company.sql("SELECT state FROM change") == ["PROPOSED"])
    requester.open(f"{CHAT}/changes/{change}")
    link = requester.script("document.querySelector('.decide a').href")
    browser.open_change(requester, link, REQUESTER)
    browser.approve(requester)
    yield fact(
        "the requester cannot approve",
        link.startswith(APPROVALS) and not company.sql("SELECT 1 FROM decision"),
    )
    browser.open_change(approver, link, APPROVER)
    yield fact(
        "another person approves", browser.approve(approver) and bool(company.sql("SELECT 1 FROM decision"))
    )
    ended = "SELECT state FROM change WHERE state NOT IN ('APPROVED', 'CLAIMED')"
    [state] = until("the outcome", lambda: company.sql(ended), 400)
    company.lab.cluster.wait_for(BROKEN, Condition(kubectl="logs deployment/worker", shows="processed"), 120)
    yield fact("the application recovers", state == "SUCCEEDED")


def separation(company: Company, *secret_variables: str) -> Iterator[Figure]:
    """No file or variable of a chat pod holds a secret of the approvals or the owner's password."""
    lab = company.lab
    held = lab.kubectl(
        "exec", "interlock-chat-0", "--", "sh", "-c", "env; find /etc/interlock -type f -exec cat {} +"
    )
    foreign_keys = [
        ("team", "postgres-password"),
        ("team", "approvals-client-secret"),
        ("interlock-keys", "approvals-key"),
        ("interlock-keys", "approvals-session-key"),
        ("interlock-keys", "approvals-database-password"),
    ]
    others = [
        lab.kubectl("get", f"secret/{name}", "-o", f'go-template={{{{index .data "{key}" | base64decode}}}}')
        for name, key in foreign_keys
    ]
    others += [lab.variables[variable] for variable in secret_variables]
    yield fact(
        "the chat holds its own secrets only",
        lab.variables["OIDC_CLIENT_SECRET"] in held and not any(each in held for each in others),
    )
