"""The proof `install-steps`: follows "For a team" of the install page in a fresh clone, uses every source, and restores a backup.

`open_company` makes the DNS names, the certificate and the OIDC clients. Slack, Loki and the model are stand-ins.
"""

from __future__ import annotations

import json
import re
import secrets
import uuid
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

import click
import yaml

from evals.bench.report import Figure, report
from evals.install import browser, page, stand_ins, team
from evals.install.company import APPROVALS, CHAT, Company, open_company
from evals.install.gitops import Monorepo, approve_and_wait, propose_memory_limit, wait_for_memory_limit
from evals.install.lab import (
    IMAGES,
    Lab,
    at_most,
    cache_option,
    conda_program,
    fact,
    open_lab,
    prepare_checkout,
)
from evals.install.restore import check_restore
from evals.install.sources import GIT_ORIGIN, READ_TOKEN, TENANT, WRITE_TOKEN, open_repository, open_stores
from evals.lab.gitops import READER, WRITER, GitOps

_SECTION = "For a team"
DATABASE_ADMIN = "dbadmin"
_LAB_OPTIONS = (
    f"--ca ca.crt --forge gitea --tenant {TENANT} "
    "--model openai:ops-gpt --model-url https://models.example.com/v1"
)


@click.command()
@cache_option
def main(cache: Path | None) -> int:
    """Set up a team from the last commit. Needs root, buildah, debootstrap and Chromium."""
    with open_lab(cache, loads_image=False) as lab:
        prepare_laptop(lab)
        with open_company(lab) as company, open_stores(lab), open_repository(company) as gitops:
            figures = list(_follow_steps(company, gitops))
    report(figures)
    return int(not all(figure.holds for figure in figures))


def prepare_laptop(lab: Lab) -> None:
    """Provide a checkout, uv and Buildah. The client IDs are random, as Entra ID assigns them."""
    prepare_checkout(lab)
    (lab.home / "bin/uvx").symlink_to(conda_program("uv", "uv").with_name("uvx"))
    lab.variables |= {
        "UV_CACHE_DIR": str(lab.folder / "uv"),
        "OIDC_CLIENT_ID": str(uuid.uuid4()),
        "APPROVALS_CLIENT_ID": str(uuid.uuid4()),
    }


def create_database_admin(company: Company) -> None:
    """Give the user what a managed server comes with: an administrator who is no superuser, and no database."""
    password = company.lab.variables.pop("POSTGRES_PASSWORD")
    company.lab.variables["POSTGRES_ADMIN_PASSWORD"] = password
    company.sql(f"CREATE ROLE {DATABASE_ADMIN} LOGIN CREATEDB CREATEROLE PASSWORD '{password}'", "postgres")


def _follow_steps(company: Company, gitops: GitOps) -> Iterator[Figure]:
    lab = company.lab
    [init_command] = page.commands(_SECTION)
    init_command = init_command.replace(
        "https://github.com/acme/runbooks", f"{GIT_ORIGIN}/{gitops.repository}"
    )
    init_command = init_command.replace("--postgres-admin postgres", f"--postgres-admin {DATABASE_ADMIN}")
    create_database_admin(company)
    instructions = run_and_show(lab, f"{init_command} {_LAB_OPTIONS}")
    yield at_most("steps", int(re.findall(r"(?m)^ ?(\d+)\. ", instructions)[-1]), 12, "steps")
    yield fact(
        "init names both redirects", all(f"{url}/login/callback" in instructions for url in (CHAT, APPROVALS))
    )
    [install_command] = re.findall(r"then run: (.+)", instructions)
    [encoded_manifest] = re.findall(r"manifest_json=(\S+)", instructions)
    manifest = json.loads(unquote(encoded_manifest))
    lab.variables |= {READ_TOKEN: gitops.token(READER), WRITE_TOKEN: gitops.token(WRITER)}
    with (
        stand_ins.model(company),
        stand_ins.slack(company, f"{team.REQUESTER}@example.com", manifest) as (workspace, slack_values),
        browser.chromium(*company.browser_arguments()) as chromium,
    ):
        (lab.home / "slack.yaml").write_text(yaml.safe_dump(slack_values), encoding="utf-8")
        yield from _run_script(lab, f"{install_command} -f slack.yaml")
        company.wait_for_ingress()
        requester = chromium.tab()
        approver = chromium.tab()
        yield from team.first_answer(company, requester)
        yield from team.slack(workspace, stand_ins.SLACK_DIRECT_MESSAGE)
        yield from _check_sources(company)
        yield from team.roll_back(company, requester, approver)
        yield _check_pull_request(company, gitops, approver)
        yield fact("audit verify holds", run_and_show(lab, page.block("Check")).startswith("ok"))
        yield team.check_health_page(company)
        yield from team.separation(company, WRITE_TOKEN, "POSTGRES_ADMIN_PASSWORD")
        yield from _check_restore(company, f"{install_command} -f slack.yaml")


def _run_script(lab: Lab, command: str) -> Iterator[Figure]:
    """Run it with a mistyped password, then correctly, and then without any secret."""
    output = run_and_show(lab, f"! POSTGRES_ADMIN_PASSWORD=mistyped {command} 2>&1")
    yield fact("a mistyped password is named", f"refuses the password of {DATABASE_ADMIN}" in output)
    run_and_show(lab, command)
    yield fact("the administrator's Secret is gone", "postgres-admin" not in lab.kubectl("get", "secrets"))
    events = lab.kubectl("get", "events", "--field-selector=reason=Pulled")
    yield fact("the node pulls the built image", f'Successfully pulled image "{IMAGES[1]}"' in events)
    pod_id = lab.get("pod/interlock-chat-0").get_text("metadata", "uid")
    run_and_show(lab, f"unset {' '.join(lab.variables)}; INSTALL_BUILDER=false {command}")
    yield fact(
        "a rerun restarts nothing", lab.get("pod/interlock-chat-0").get_text("metadata", "uid") == pod_id
    )


def _check_restore(company: Company, install_command: str) -> Iterator[Figure]:
    """Restore with the script's Secrets. Afterwards the script must still upgrade without any secret."""
    lab = company.lab
    lab.variables["POSTGRES_PASSWORD"] = secrets.token_hex()
    secrets_command = page.find_inline_command("Restore", "install-interlock.sh")
    yield from check_restore(company, team.REQUESTER, secrets_command, "-f slack.yaml")
    output = run_and_show(lab, f"unset {' '.join(lab.variables)}; INSTALL_BUILDER=false {install_command}")
    yield fact("the script upgrades after a restore", "STATUS: deployed" in output)


def _check_sources(company: Company) -> Iterator[Figure]:
    client = company.client()
    client.sign_in(CHAT, team.REQUESTER)
    response = client.post(f"{CHAT}/api/v1/ask", {"question": stand_ins.READ_STORES})
    for store, quotation in zip(("Prometheus", "Loki"), stand_ins.STORE_QUOTATIONS, strict=True):
        yield fact(f"an answer quotes {store}", quotation in response.json().get_text("answer"))
    response = client.post(f"{CHAT}/api/v1/ask", {"question": "which runbook covers the quince price list?"})
    yield fact("a runbook comes from Git", "price-list.md" in response.text)


def _check_pull_request(company: Company, gitops: GitOps, approver: browser.Tab) -> Figure:
    client = company.client()
    client.sign_in(CHAT, team.REQUESTER)
    change_id = propose_memory_limit(company, client, "pricing", "prices", "256Mi")
    outcome = approve_and_wait(company, approver, change_id)
    [pull_request] = Monorepo(gitops).list_interlock_pull_requests()
    gitops.merge(pull_request.get_int("number") or 0)
    wait_for_memory_limit(company, "256Mi")
    return fact("an approved pull request syncs", outcome.startswith("SUCCEEDED"))


def run_and_show(lab: Lab, command: str) -> str:
    click.echo(f"$ {command}", err=True)
    output = lab.shell(command)
    click.echo(output, err=True)
    return output
