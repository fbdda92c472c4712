"""Installs Interlock for a team of three, with `init --team` and its script. Slack and the model are stand-ins."""

from __future__ import annotations

import re
import secrets
import shlex
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import yaml

from evals.install import stand_ins
from evals.install.company import CHAT, Company, open_company
from evals.install.lab import IMAGES, Lab, prepare_checkout, until
from evals.install.sources import GIT_ORIGIN, READ_TOKEN, WRITE_TOKEN, publish_repository
from evals.lab.cluster import report
from evals.lab.gitops import READER, WRITER
from evals.lab.programs import this_interlock
from evals.lab.repairs.alerting import send_alerts
from evals.lab.repairs.faults import RepairLab
from evals.lab.repairs.models import ModelRouter
from evals.lab.repairs.night import sign_night_rule
from evals.lab.repairs.people import CHANNEL, SLACK_USERS, People
from evals.relay.server import LONGEST_SECONDS
from tests.fakes.openai_server import serving

_INIT_OPTIONS = (
    f"--team ops.example.com --image {IMAGES[1]} --build --ca ca.crt --forge gitea --slack "
    "--postgres postgresql://interlock@db.example.com/interlock?sslmode=require "
    "--issuer https://id.example.com --approvers sre --askers engineering "
    "--model openai:ops-gpt --model-url https://models.example.com/v1"
)
_LAB_SETTINGS = {
    "alerts": {"channel": CHANNEL},
    # Players are slow, and all questions share one machine with the servers.
    "agent": {"max_seconds": LONGEST_SECONDS, "context_seconds": 120, "source_seconds": 30},
}


@dataclass(frozen=True)
class Installation:
    """The running installation, and what surrounds it."""

    company: Company
    slack: Any
    router: ModelRouter
    people: People


@contextmanager
def install_for_team(lab: RepairLab, laptop: Lab, *, is_night: bool) -> Iterator[Installation]:
    """Run the chart's pods for the length of the block. With `is_night`, the team has signed a night rule."""
    router = ModelRouter()
    with ExitStack() as stack:
        prepare_checkout(laptop)
        company = stack.enter_context(open_company(laptop))
        company.make_database()
        _connect_repository(company, lab)
        model = stack.enter_context(serving(router.answer_request))
        company.publish("models", urlsplit(model.url).port or 0)
        laptop.variables["MODEL_KEY"] = f"lab-{secrets.token_hex(16)}"
        slack, lab_values = stack.enter_context(stand_ins.slack(company, "unused@example.com"))
        for name, user in SLACK_USERS.items():
            slack.add_user(user, name=name, email=f"{name}@example.com")
        slack.add_channel(CHANNEL, *SLACK_USERS.values(), "U0BOT")
        lab_values["settings"] |= _LAB_SETTINGS
        (laptop.home / "lab.yaml").write_text(yaml.safe_dump(lab_values), encoding="utf-8")
        install_command = _run_init(lab, laptop)
        if is_night:
            sign_night_rule(laptop)
        report(laptop.shell(f"{install_command} -f lab.yaml 2>&1")[-3000:])
        company.wait_for_ingress()
        until("Slack's socket", lambda: slack.app.sockets)
        for name in SLACK_USERS:
            company.client().sign_in(CHAT, name)
        stack.enter_context(send_alerts(lab, laptop))
        yield Installation(company, slack, router, People(company))


def _connect_repository(company: Company, lab: RepairLab) -> None:
    """Let Argo CD use the address that Interlock's pods reach too."""
    gitops = lab.gitops
    publish_repository(company, gitops)
    patch = f"spec: {{source: {{repoURL: '{GIT_ORIGIN}/{gitops.repository}.git'}}}}"
    for name in gitops.applications:
        lab.cluster.kubectl("-n", "argocd", "patch", f"application/{name}", "--type=merge", "--patch", patch)
    company.lab.variables |= {READ_TOKEN: gitops.token(READER), WRITE_TOKEN: gitops.token(WRITER)}


def _run_init(lab: RepairLab, laptop: Lab) -> str:
    """Write the values and the script, and return the command that installs."""
    words = [str(this_interlock()), "init", *_INIT_OPTIONS.split()]
    if lab.gitops.applications:
        words += ["--knowledge", f"{GIT_ORIGIN}/{lab.gitops.repository}.git"]
    words += [f"--helm-rollback={scenario.name}" for scenario in lab.scenarios if scenario.helm]
    instructions = laptop.shell(shlex.join(words))
    report((laptop.home / "values.yaml").read_text(encoding="utf-8"))
    [install_command] = re.findall(r"then run: (.+)", instructions)
    return str(install_command)
