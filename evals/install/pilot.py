"""The proof `install-pilot`: follows "A pilot" and "Move a pilot" of the manual in a fresh clone.

Entra ID, Slack and the model are stand-ins. The lab has no cert-manager, so the certificate is an existing Secret.
"""

from __future__ import annotations

import json
import re
import shlex
import signal
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import click
import yaml

from evals.bench.report import Figure, report
from evals.install import entra, page, stand_ins, steps, team
from evals.install.client import Client, Response
from evals.install.company import APPROVALS, CHAT, Company, open_company
from evals.install.lab import BROKEN, NAMESPACE, Lab, at_most, cache_option, fact, open_lab, until
from evals.lab.scenarios import Condition, LabError

_ALERT_CHANNEL = "CALERTS"
_OTHER_NAMESPACE = "data"
_LAB_OPTIONS = "--ca ca.crt --model openai:ops-gpt --model-url https://models.example.com/v1"
_CERTIFICATE = f"""kubectl create namespace {NAMESPACE}
kubectl -n {NAMESPACE} create secret tls ours --cert=tls.crt --key=tls.key"""
_INTERRUPTING_KUBECTL = """\
mkdir -p interrupting
printf '#!/bin/sh\\ncase "$*" in *"store move") exit 1 ;; esac\\nexec %s "$@"\\n' "$(command -v kubectl)" > interrupting/kubectl
chmod +x interrupting/kubectl
! PATH=$PWD/interrupting:$PATH """
_COMPARE_ROWS = """
import json
from sqlalchemy import select
from interlock.core.store import open_configured_store, open_store
from interlock.core.store.tables import metadata
from interlock.surfaces.cli.options import load_cli_settings
old, new = open_store("sqlite:////state/interlock.moved"), open_configured_store(load_cli_settings(None), None)
with old.read() as before, new.read() as after:
    read = lambda connection, table: set(map(repr, connection.execute(select(table))))
    print(json.dumps({t.name: [len(read(before, t)), len(read(before, t) - read(after, t))] for t in metadata.sorted_tables}))
"""
_LASTING_TABLES = ("audit", "change", "change_event", "decision", "evidence", "execution", "person", "turn")
"""The running service does not rewrite their rows, so they can be compared after its start."""


@click.command()
@cache_option
@click.option(
    "--hold", is_flag=True, help="Install nothing: keep the cluster and the stand-ins until Ctrl-C."
)
def main(cache: Path | None, hold: bool) -> int:
    """Install a pilot from the last commit, use it, and move it. Needs root, buildah and debootstrap."""
    with open_lab(cache, loads_image=False) as lab:
        steps.prepare_laptop(lab)
        with (
            open_company(lab, has_provider=False) as company,
            entra.open_tenant(company) as tenant,
            stand_ins.model(company),
            stand_ins.slack(company, f"{team.REQUESTER}@example.com") as (workspace, slack_values),
        ):
            workspace.add_channel(_ALERT_CHANNEL, stand_ins.SLACK_USER, "U0BOT", kind="groups")
            (lab.home / "slack.yaml").write_text(yaml.safe_dump(slack_values), encoding="utf-8")
            for variable in (
                "OIDC_CLIENT_ID",
                "OIDC_CLIENT_SECRET",
                "APPROVALS_CLIENT_ID",
                "APPROVALS_CLIENT_SECRET",
            ):
                del lab.variables[variable]
            steps.create_database_admin(company)
            if hold:
                _hold_for_a_person(company, workspace)
                return 0
            figures = [
                *_install_pilot(company),
                *_use_pilot(company, workspace),
                *_move_pilot(company, tenant),
            ]
        lab.uninstall_release("database")
    report(figures)
    return int(not all(figure.holds for figure in figures))


def _hold_for_a_person(company: Company, workspace: Any) -> None:  # noqa: ANN401 - a stand-in of the tests
    """Print how to take the user's seat. Each typed line is a direct message of the requester in Slack."""
    lab = company.lab
    exported_names = " ".join(["PATH", "KUBECONFIG", "LAB", *lab.variables])
    lab.shell(f"umask 077; declare -p {exported_names} > shell.env")
    click.echo(f"in another terminal: cd {lab.home}; . shell.env")
    click.echo(
        f"for init: --issuer {entra.ISSUER} --pilot {BROKEN} --alert-channel {_ALERT_CHANNEL} {_LAB_OPTIONS}"
    )
    click.echo(f"for the script: -f slack.yaml; for the move: --postgres-admin {steps.DATABASE_ADMIN}")
    click.echo(f"for Chromium: {shlex.join(company.browser_arguments())}; sign in as sre-ana or sre-bo")
    click.echo(
        f"type a Slack message of sre-ana, such as: {stand_ins.ROLL_BACK}; an empty line shows Slack's calls"
    )
    for line in sys.stdin:
        if line.strip():
            workspace.say(stand_ins.SLACK_USER, stand_ins.SLACK_DIRECT_MESSAGE, line.strip())
        else:
            click.echo("\n".join(json.dumps(call)[:600] for call in workspace.calls[-10:]))
    signal.pause()


def _run_init(lab: Lab, heading: str, options: str) -> tuple[str, str]:
    """Run the manual's command with the lab's names, and the `az` commands that it prints. Return the output and the script's command."""
    [command] = page.commands(heading)
    replacements = {
        "--pilot shop": f"--pilot {BROKEN}",
        "--cert-manager letsencrypt": "--tls-secret ours",
        "--postgres-admin postgres": f"--postgres-admin {steps.DATABASE_ADMIN}",
        "https://id.example.com": entra.ISSUER,
        **{f" {name}": f" {group_id}" for name, group_id in entra.GROUP_IDS.items()},
    }
    for old_text, new_text in replacements.items():
        command = command.replace(old_text, new_text)
    output = steps.run_and_show(lab, f"{command} {options}")
    [registration] = re.findall(r"(?s)export \w+_ID=.*?--query password -o tsv\)", output)
    names = re.findall(r"export (\w+)=", registration)
    values = lab.shell(f"{registration}\nprintenv {' '.join(names)}").split()
    lab.variables |= dict(zip(names, values, strict=True))
    [install_command] = re.findall(r"then run: (.+)", output)
    return output, f"{install_command} -f slack.yaml"


def _install_pilot(company: Company) -> Iterator[Figure]:
    lab = company.lab
    audience = f"--alert-channel {_ALERT_CHANNEL} --alert-audience {entra.GROUP_IDS['sre']}"
    instructions, install_command = _run_init(lab, "A pilot", f"{audience} {_LAB_OPTIONS}")
    step_numbers = re.findall(r"(?m)^ ?(\d+)\. ", instructions)
    yield at_most("steps that init prints", int(step_numbers[-1]), 7, "steps")
    lab.shell(_CERTIFICATE)
    output = steps.run_and_show(lab, install_command)
    stored_secrets = lab.get("secret/team").get_child("data").raw
    yield at_most("secrets that the script asks for", len(stored_secrets), 4, "secrets")
    yield fact("the doctor names the pilot's risk", "the chat holds the write credential" in output)
    company.wait_for(f"{CHAT}/readyz")


def _use_pilot(company: Company, workspace: Any) -> Iterator[Figure]:  # noqa: ANN401 - a stand-in of the tests
    lab = company.lab
    requester = _sign_in(company, CHAT, team.REQUESTER)
    approver = _sign_in(company, CHAT, team.APPROVER)
    yield fact(
        "the health page names it too", "holds the write credential" in approver.send(f"{CHAT}/health").text
    )

    def has_posted(text: str) -> bool:
        return any(_ALERT_CHANNEL in call and text in call for call in map(json.dumps, workspace.calls))

    until("Slack's socket", lambda: workspace.app.sockets)
    team.send_alert(company)
    with suppress(LabError):
        until("the triage", lambda: has_posted("memory"), 60)
    yield fact("an alert's cause reaches Slack", has_posted("memory"))
    output = steps.run_and_show(lab, page.find_inline_command("A pilot", "--test-alert") + " || true")
    yield fact("the test alert is posted", "triaged, and posted" in output)

    workspace.say(stand_ins.SLACK_USER, stand_ins.SLACK_DIRECT_MESSAGE, stand_ins.ROLL_BACK)
    label = "Request: Roll worker back to revision 1"
    [offer] = until(
        "the offer",
        lambda: [
            message
            for message in workspace.messages
            if message["channel"] == stand_ins.SLACK_DIRECT_MESSAGE and label in json.dumps(message)
        ],
    )
    yield fact("words request nothing", not requester.get_json(f"{CHAT}/api/v1/changes")["changes"])
    workspace.press(stand_ins.SLACK_USER, offer, label)
    [change_id] = until(
        "the card", lambda: {*re.findall(rf"{CHAT}/changes/(chg-\w+)", json.dumps(workspace.calls))}
    )
    refusal = _approve(requester, CHAT, change_id)
    yield fact("the requester cannot approve", refusal.status == 403 and "asked for this" in refusal.text)
    yield fact("another person approves", _approve(approver, CHAT, change_id).status == 200)
    state = _wait_for_outcome(approver, CHAT, change_id)
    lab.cluster.wait_for(BROKEN, Condition(kubectl="logs deployment/worker", shows="processed"), 120)
    yield fact("the rollback ends the fault", state == "SUCCEEDED")

    lab.kubectl("-n", _OTHER_NAMESPACE, "create", "deployment", "worker", "--image=none", "--replicas=0")
    yield fact(
        "the gate refuses another namespace",
        "changes only" in _request_scale(requester, _OTHER_NAMESPACE).text,
    )
    writable_namespaces = _list_writable_namespaces(lab, "chat")
    yield fact(
        "RBAC refuses other namespaces", writable_namespaces == [BROKEN], ", ".join(writable_namespaces)
    )


def _move_pilot(company: Company, tenant: entra.Tenant) -> Iterator[Figure]:
    lab = company.lab
    requester = _sign_in(company, CHAT, team.REQUESTER)
    open_change_id = _request_scale(requester, BROKEN).json().get_text("id")
    pilot_client_id = lab.variables.pop("OIDC_CLIENT_ID")
    for variable in ("OIDC_CLIENT_SECRET", "SLACK_APP_TOKEN", "SLACK_BOT_TOKEN", "MODEL_KEY"):
        del lab.variables[variable]
    _, install_command = _run_init(lab, "Move a pilot", "")
    wider_options = "--set-json 'approvals.namespaces=[]' --set approvals.strictNamespaces=false"
    output = steps.run_and_show(lab, f"! {install_command} {wider_options} 2>&1")
    yield fact("a move with wider rights is refused", "a move keeps the pilot's limit" in output)
    output = steps.run_and_show(lab, f"{_INTERRUPTING_KUBECTL}{install_command} 2>&1")
    yield fact("an interrupted move says what to do", "run this script again" in output)
    output = steps.run_and_show(lab, install_command)
    revisions = json.loads(lab.shell(f"helm history interlock -n {NAMESPACE} -o json"))
    yield at_most("revisions that Helm keeps after the move", len(revisions), 2, "revisions")
    steps.run_and_show(lab, page.commands("Roll back")[0])
    company.wait_for_ingress()

    row_counts = json.loads(lab.kubectl("exec", "interlock-chat-0", "--", "python", "-c", _COMPARE_ROWS))
    old_count = sum(count for count, _ in row_counts.values())
    lost_count = old_count - int(re.findall(r"moved (\d+) rows", output)[0])
    lost_count += sum(row_counts[table][1] for table in _LASTING_TABLES)
    yield at_most("rows lost in the move", lost_count, 0, "rows", f"{old_count} rows in the pilot")
    yield fact(
        "the open proposal is revoked", _wait_for_outcome(requester, CHAT, open_change_id) == "REVOKED"
    )
    yield fact("the chat's write rights are gone", not _list_writable_namespaces(lab, "chat"))
    yield fact("the approvals get no wider ones", _list_writable_namespaces(lab, "approvals") == [BROKEN])
    refusal_text = _request_scale_outcome(requester, _OTHER_NAMESPACE)
    yield fact("the gate still refuses another namespace", "changes only" in refusal_text)
    mounted_files = [
        lab.kubectl("exec", f"interlock-{side}-0", "--", "ls", "/etc/interlock/secrets")
        for side in ("chat", "approvals")
    ]
    yield fact("no pod has the pilot's key", "pilot-key" not in "".join(mounted_files))

    change_id = _request_scale(requester, BROKEN).json().get_text("id")
    old_token = tenant.issue_token(pilot_client_id, team.APPROVER, "openid profile email")
    refusal = company.client().send(
        f"{APPROVALS}/api/v1/changes", headers={"Authorization": f"Bearer {old_token}"}
    )
    is_refused_in_chat = _approve(_sign_in(company, CHAT, team.APPROVER), CHAT, change_id).status >= 400
    yield fact("the pilot's client cannot approve", refusal.status == 401 and is_refused_in_chat)
    approver = _sign_in(company, APPROVALS, team.APPROVER)
    _approve(approver, APPROVALS, change_id)
    yield fact("a new approval runs", _wait_for_outcome(approver, APPROVALS, change_id) == "SUCCEEDED")
    verdict = lab.shell(page.commands("Check")[0]).strip()
    yield fact("audit verify holds", verdict.startswith("ok"), verdict)


def _sign_in(company: Company, service: str, name: str) -> Client:
    client = company.client()
    client.sign_in(service, name)
    return client


def _request_scale(client: Client, namespace: str) -> Response:
    args = {"cluster": "lab", "namespace": namespace, "kind": "Deployment", "name": "worker", "replicas": 2}
    return _show(
        client.post(f"{CHAT}/api/v1/changes", {"action": "scale", "args": args, "reason": "more orders"})
    )


def _request_scale_outcome(client: Client, namespace: str) -> str:
    """Return the refusal, or the change once the approvals service has looked at it."""
    response = _request_scale(client, namespace)
    if response.status >= 400:
        return response.text
    url = f"{CHAT}/api/v1/changes/{response.json().get_text('id')}"
    until("the preview", lambda: client.get_json(url)["state"] != "REQUESTED")
    return client.send(url).text


def _approve(client: Client, service: str, change_id: str) -> Response:
    url = f"{service}/api/v1/changes/{change_id}"
    digest = until("the dry run", lambda: client.get_json(url)["digest"])
    headers = {"X-CSRF-Token": client.send(url).headers.get("X-CSRF-Token", "")}
    decision = {"digest": digest, "verdict": "approve", "reason": "I read the dry run"}
    return _show(client.post(f"{url}/decisions", decision, headers))


def _show(response: Response) -> Response:
    click.echo(f"POST {response.url}: {response.status} {response.text[:300]}", err=True)
    return response


def _wait_for_outcome(client: Client, service: str, change_id: str) -> str:
    def read_last_state() -> str:
        state = str(client.get_json(f"{service}/api/v1/changes/{change_id}")["state"])
        return "" if state in ("APPROVED", "CLAIMED") else state

    return until("the outcome", read_last_state, 400)


def _list_writable_namespaces(lab: Lab, side: str) -> list[str]:
    """Ask the API server in which namespaces this service's account may patch a Deployment."""
    account = f"system:serviceaccount:{NAMESPACE}:interlock-{side}"
    question = f'kubectl auth can-i patch deployments --quiet --as={account} -n "$name"'
    names = "$(kubectl get namespaces -o 'jsonpath={.items[*].metadata.name}')"
    return lab.shell(f'for name in {names}; do if {question}; then echo "$name"; fi; done').split()
