"""Runs shipped tasks as real Jobs, and several steps, through the whole gate on a running lab node.

    python -m evals run lab-tasks --cache FOLDER

The executor has its own account, under the generated role and admission policy. Two people approve each change.
"""

from __future__ import annotations

import json
import os
import secrets
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import click
import yaml

from evals.bench.report import Figure, report
from evals.lab.cluster import KIT, Cluster
from evals.lab.gitops import running_node
from evals.lab.programs import run
from evals.lab.scenarios import HERE, LabError
from evals.lab.tasks import set_up_tasks
from interlock.agent.runtime import open_runtime
from interlock.approvals.bootstrap import Approvals
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import Change
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.job import build_task_job
from interlock.approvals.tasks.manifests import build_task_manifests
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings

_SERVERS = ("postgres", "pgbouncer", "redis", "rabbitmq")
_REQUESTER = Principal("oidc:requester", surface="web")
_APPROVERS = ("oidc:first", "oidc:second")
_RETURN_MESSAGE = """import os, pika
with pika.BlockingConnection(pika.URLParameters(os.environ["URL"])) as connection:
    channel = connection.channel()
    channel.queue_declare("ledger", durable=True)
    channel.basic_publish("", "ledger", "broken")
    channel.basic_get("ledger")
print("received", os.environ["PARAM_WORD"], "password=" + "Xk3vPq9" + "LmZ27")"""
Check = tuple[str, bool]


@dataclass(frozen=True)
class TaskLab:
    """One namespace with the servers, and the gate before it."""

    cluster: Cluster
    namespace: str
    approvals: Approvals
    settings: ApprovalsSettings

    def build_step(self, action: str, **args: object) -> dict[str, Any]:
        return {"action": action, "args": {"cluster": "lab", "namespace": self.namespace, **args}}

    def build_task_step(self, name: str, **parameters: object) -> dict[str, Any]:
        return self.build_step("run-task", task=f"{self.namespace}-{name}", parameters=parameters)

    def run_steps(self, *steps: dict[str, Any]) -> Change:
        request = steps[0]
        if len(steps) > 1:
            request = {"action": "steps", "args": {"cluster": "lab", "steps": list(steps)}}
        return self._approve_and_run(
            self.approvals.change_client.request_change(_REQUESTER, **request, reason="a proof")
        )

    def undo_change(self, change: Change) -> Change:
        return self._approve_and_run(
            self.approvals.change_client.request_undo(_REQUESTER, change.id, reason="a proof")
        )

    def run_in_pod(self, workload: str, *command: str) -> str:
        return self.cluster.kubectl("-n", self.namespace, "exec", workload, "--", *command).strip()

    def query_database(self, statement: str) -> str:
        return self.run_in_pod("postgres-0", "psql", "-h/tmp", "-Atc", statement, "shop")

    def _approve_and_run(self, change: Change) -> Change:
        assert self.approvals.workflow
        for name in _APPROVERS:
            if change.state == "PROPOSED":
                approver = Approver(
                    ResolvedPrincipal(Principal(name), True, name), SystemClock().now(), "", "web"
                )
                change = self.approvals.workflow.submit_decision(
                    approver, change.id, change.digest, "approve", ""
                )
        if change.state == "APPROVED":
            change = self.approvals.execute_approved_change(change.id)
        click.echo(render_change_text(change, ""), err=True)
        return change


def _check_tasks(lab: TaskLab) -> Iterator[Check]:
    read_limit = ("deployment/redis", "redis-cli", "config", "get", "maxmemory")
    change = lab.run_steps(lab.build_task_step("redis-set-config", setting="maxmemory", value="32mb"))
    yield "a Redis setting changes", lab.run_in_pod(*read_limit).endswith(str(32 << 20))
    lab.undo_change(change)
    yield "its undo restores it", lab.run_in_pod(*read_limit).endswith(str(16 << 20))

    # PostgreSQL adopts the process, and would take a failing exit code for a crash.
    hold_lock = (
        "(psql -h/tmp -c 'BEGIN; LOCK payments; SELECT pg_sleep(600)' shop; true) >/dev/null 2>&1 & sleep 2"
    )
    lab.run_in_pod("postgres-0", "sh", "-c", hold_lock)
    find_session = """SELECT pid, to_char(backend_start, 'YYYY-MM-DD"T"HH24:MI:SS"Z"'),
        to_char(xact_start, 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') FROM pg_stat_activity WHERE wait_event = 'PgSleep'"""
    session, connected_at, transaction_start = lab.query_database(find_session).split("|")
    lab.run_in_pod(
        "postgres-0", "sh", "-c", "PGPASSWORD=$APP_PASSWORD psql -h pgbouncer -U payments -c 'SELECT 1' shop"
    )
    steps = (
        lab.build_task_step(
            "postgres-end-session",
            session=session,
            connected_at=connected_at,
            transaction_start=transaction_start,
        ),
        lab.build_task_step("postgres-create-index", database="shop", table="payments", columns="merchant"),
        lab.build_task_step("pgbouncer-reconnect", database="shop"),
    )
    yield "three tasks run under one approval", lab.run_steps(*steps).state == "SUCCEEDED"
    yield "the session is gone", not lab.query_database(find_session)
    yield (
        "the index exists",
        bool(lab.query_database("SELECT to_regclass('payments_merchant_interlock_idx')")),
    )
    status = render_change_text(lab.run_steps(*steps), "")
    yield "a failed task stops the steps", status.count(": not started") == 2

    change = lab.run_steps(
        lab.build_task_step("own", word="a=b,c@d"),
        lab.build_task_step("rabbitmq-park-message", queue="ledger"),
    )
    output = change.outcome.evidence if change.outcome else ""
    yield (
        "a team's task gets its parameter, and is redacted",
        "received a=b,c@d" in output and "Xk3vPq9" not in output,
    )
    yield "a message is parked", "to ledger.parked" in output


def _check_steps(lab: TaskLab) -> Iterator[Check]:
    workload = {"kind": "Deployment", "name": "pgbouncer"}
    change = lab.run_steps(
        lab.build_step("patch-object", kind="ConfigMap", name="pgbouncer", fields={"data": {"extra": "on"}}),
        lab.build_step("patch-object", **workload, fields={"spec": {"revisionHistoryLimit": 7}}),
        lab.build_step("set-resources", **workload, container="pgbouncer", limits={"memory": "80Mi"}),
        lab.build_step("rollout-restart", **workload),
    )
    yield "a ConfigMap is edited, then its user three times", change.state == "SUCCEEDED"
    yield "these steps are undone", lab.undo_change(change).state == "SUCCEEDED"
    objects = lab.cluster.kubectl("-n", lab.namespace, "get", "deployment,configmap", "pgbouncer", "-o=yaml")
    yield "the earlier values are back", "80Mi" not in objects and "extra:" not in objects


def _check_admission_policy(lab: TaskLab) -> Iterator[Check]:
    task = lab.settings.task_catalogue.load_task(f"{lab.namespace}-redis-set-config")
    job = json.dumps(build_task_job(task, {"value": "1mb"})).replace(
        '"namespace"', '"name": "altered", "namespace"'
    )
    alterations = {
        "image": (task.template.image, "other:1"),
        "command": ('"python3"', '"sh"'),
        "Secret": ('"task-redis"', '"database"'),
        "account": (task.account, "default"),
        "variable": ("PARAM_VALUE", "PYTHONPATH"),
        "parameter": ("1mb", "$(URL)"),
        "retry": ('"backoffLimit": 0', '"backoffLimit": 1'),
        "volume": ('"emptyDir": {}', '"hostPath": {"path": "/unused"}'),
    }
    command = (
        "create",
        "--dry-run=server",
        f"--as=system:serviceaccount:{lab.namespace}:executor",
        "-f",
        "-",
    )
    lab.cluster.kubectl(*command, stdin=job)
    for name, (old, new) in alterations.items():
        try:
            output = lab.cluster.kubectl(*command, stdin=job.replace(old, new))
        except LabError as error:
            output = str(error)
        yield f"the cluster refuses another {name}", "denied request" in output


def _deploy_servers(cluster: Cluster, namespace: str) -> None:
    environment = {**os.environ, "LAB": str(cluster.kubeconfig.parents[1])}
    loaded_images = run(
        [KIT / "in.sh", "ctr", "-n", "k8s.io", "images", "list", "-q"], environment=environment
    )
    missing_names = [name for name in _SERVERS if f"/library/{name}:" not in loaded_images]
    for archive in run([KIT / "images.sh", *missing_names], environment=environment).splitlines():
        run([KIT / "load.sh", archive], environment=environment)
    manifests = "\n---\n".join(
        (HERE / f"apps/payments/manifests/{name}.yaml").read_text() for name in ("access", *_SERVERS)
    )
    cluster.kubectl(
        "-n",
        namespace,
        "apply",
        "-f",
        "-",
        stdin=manifests.replace("@POSTGRES@", "postgres").replace("@TENANTS@", "shop"),
    )


def create_executor_login(cluster: Cluster, namespace: str) -> Path:
    """Return the kubeconfig of an account that may patch, but gets the right to start Jobs only from the tasks' role."""
    cluster.kubectl("-n", namespace, "create", "serviceaccount", "executor")
    cluster.kubectl(
        "-n", namespace, "create", "role", "edits", "--verb=patch", "--resource=deployments,configmaps"
    )
    cluster.kubectl(
        "-n",
        namespace,
        "create",
        "rolebinding",
        "edits",
        "--role=edits",
        f"--serviceaccount={namespace}:executor",
    )
    config = yaml.safe_load(cluster.kubectl("config", "view", "--flatten", "--minify"))
    config["users"][0]["user"] = {
        "token": cluster.kubectl("-n", namespace, "create", "token", "executor").strip()
    }
    path = cluster.scratch / "executor.yaml"
    path.write_text(yaml.safe_dump(config))
    return path


@contextmanager
def _open_task_lab(cluster: Cluster) -> Iterator[TaskLab]:
    namespace = f"tasks-{secrets.token_hex(2)}"
    with ExitStack() as stack:
        cluster.kubectl("create", "namespace", namespace)
        stack.callback(cluster.kubectl, "delete", "namespace", namespace, "--wait=false")
        _deploy_servers(cluster, namespace)
        section = set_up_tasks(cluster, namespace)
        template = {
            "description": "Return a message to its queue.",
            "image": section["task_image"],
            "command": ["python3", "-c", _RETURN_MESSAGE],
            "parameters": {"word": {"pattern": ".+"}},
        }
        section["tasks"][f"{namespace}-own"] = {
            "template": template,
            "namespace": namespace,
            "secret": "task-rabbitmq",
        }
        reader: dict[str, Any] = {"kubeconfig": str(cluster.kubeconfig)}
        writer = {"kubeconfig": str(create_executor_login(cluster, namespace))}
        section |= {
            "enabled": True,
            "stable_seconds": 0,
            "edits": {"kinds": {"configmaps": {}, "deployments.apps": {}}},
            "clusters": {"lab": {"read": reader, "write": writer, "rights": "policy"}},
        }
        task_settings = ApprovalsSettings.model_validate(section)
        manifests = yaml.safe_dump_all(
            build_task_manifests(
                task_settings.task_catalogue.load_all_tasks(), namespace=namespace, account="executor"
            )
        )
        stack.callback(cluster.kubectl, "delete", "--ignore-not-found", "-f", "-", stdin=manifests)
        cluster.kubectl("apply", "-f", "-", stdin=manifests)
        access: dict[str, Any] = {"approve": [f"user:{name}" for name in _APPROVERS]}
        people: dict[str, Any] = {name: [name] for name in (_REQUESTER.id, *_APPROVERS)}
        settings = Settings(
            {
                "approvals": section,
                "clusters": {"named": {"lab": reader}},
                "identity": {"people": people},
                "policy": {"access": access},
            }
        )
        runtime = stack.enter_context(
            open_runtime(
                settings,
                principal=_REQUESTER,
                state_dir=cluster.scratch / "state",
                cache_dir=cluster.scratch / "cache",
                environment={},
            )
        )
        cluster.kubectl("-n", namespace, "wait", "pods", "--all", "--for=condition=Ready", "--timeout=300s")
        assert runtime.approvals
        yield TaskLab(cluster, namespace, runtime.approvals, task_settings)


@click.command()
@click.option("--cache", required=True, type=click.Path(path_type=Path), help="The folder of a running node.")
def main(cache: Path) -> None:
    """Run the checks, and report."""
    with (
        tempfile.TemporaryDirectory(prefix="lab-") as scratch,
        _open_task_lab(running_node(cache, Path(scratch))) as lab,
    ):
        checks = [*_check_admission_policy(lab), *_check_tasks(lab), *_check_steps(lab)]
    report([Figure(name, int(holds), "", "1", "one run on the lab's node", holds) for name, holds in checks])
    click.get_current_context().exit(0 if all(holds for _, holds in checks) else 1)
