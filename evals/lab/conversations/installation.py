"""The chart's two services as local processes, with the settings, roles and admission policy of `init --team`."""

from __future__ import annotations

import os
import secrets
import shutil
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

import psycopg
import yaml
from psycopg.rows import TupleRow

from evals.lab.cluster import Cluster
from evals.lab.conversations.workspace import CHANNEL
from evals.lab.programs import run, this_interlock
from evals.lab.scenarios import HERE, LabError
from evals.prove.alerting import asked, free_port, program, until
from evals.relay.seat import Json
from evals.relay.server import LONGEST_SECONDS, MODEL
from interlock.core.settings.load import resolve_cache_dir
from tests.fakes.slack_server import Slack
from tests.support.database.postgres import Postgres

_INIT_OPTIONS = (
    "--yes --team ops.example.com --image registry.example.com/interlock:1 --slack "
    "--postgres postgresql://interlock@db.example.com/interlock?sslmode=require "
    f"--alert-channel {CHANNEL} --alert-audience sre --alert-channel-public --askers dev "
    f"--issuer https://id.example.com --approvers sre --model {MODEL} --model-url https://models.example.com/v1"
)
_CLUSTER = "main"
_COMMAND_BY_SIDE = {"chat": "serve", "approvals": "approvals"}
_KEY_NAMES = ("session-key", "audit-key", "approvals-key", "database-password")
_START_SECONDS = 240
_UNFINISHED_WORK_QUERY = """
SELECT (SELECT count(*) FROM inbox WHERE finished_at IS NULL)
     + (SELECT count(*) FROM job WHERE name LIKE 'incident:%%' AND leased_until IS NOT NULL)
"""


@dataclass(frozen=True)
class Endpoints:
    """The servers and runbooks around Interlock, and the token with which Alertmanager calls it."""

    issuer: str
    model_url: str
    prometheus_url: str
    alertmanager_url: str
    alert_token: str
    runbooks: Path | None


@dataclass
class Installation:
    """Both services. Each has a folder in `home` with its settings, keys, state and logs."""

    cluster: Cluster
    home: Path
    slack: Slack
    database: Postgres
    port: int = field(default_factory=free_port)
    approvals_port: int = field(default_factory=free_port)
    _processes: ExitStack = field(default_factory=ExitStack)
    _start_count: int = 0

    @property
    def url(self) -> str:
        """The address of the chat service's pages and API."""
        return f"http://localhost:{self.port}"

    @property
    def approvals_url(self) -> str:
        """The address at which people sign."""
        return f"http://localhost:{self.approvals_port}"

    def write_settings(self, endpoints: Endpoints, init_options: Sequence[str]) -> None:
        """Run `init`, apply the chart's roles, and adapt its settings. `chart-settings.yaml` keeps the original."""
        self._run_init(init_options)
        self._apply_roles()
        settings_texts = {
            document["metadata"]["name"]: document["data"]["interlock.yaml"]
            for document in yaml.safe_load_all(self._render_templates("workloads"))
            if document["kind"] == "ConfigMap"
        }
        self._write_keys()
        for side in _COMMAND_BY_SIDE:
            folder = self.home / side
            folder.mkdir()
            text = settings_texts[f"interlock-{side}"]
            (folder / "chart-settings.yaml").write_text(text, encoding="utf-8")
            text = text.replace("/etc/interlock/secrets/", f"{self.home}/keys/")
            settings = yaml.safe_load(text.replace("/state/", f"{folder}/"))
            self._adapt_to_process(settings, side, endpoints)
            if side == "chat":
                self._connect_chat(settings, endpoints)
            (folder / "interlock.yaml").write_text(yaml.safe_dump(settings), encoding="utf-8")

    def restart_service(self) -> str:
        """Start both services from the checkout as it is now, with the same settings and data."""
        self.stop_service()
        self._start_count += 1
        self._migrate_database()
        for side, command in _COMMAND_BY_SIDE.items():
            folder = self.home / side
            environment = self._build_environment(folder) | {
                "INTERLOCK_CONFIG": str(folder / "interlock.yaml"),
                "KUBECONFIG": str(self.cluster.scratch / f"interlock-{side}.conf"),
            }
            log_file = folder / f"start-{self._start_count}.log"
            arguments = [str(this_interlock()), command, f"--port={self._get_port(side)}"]
            self._processes.enter_context(program(arguments, log_file, environment))
        try:
            until(self._is_ready, _START_SECONDS)
        except TimeoutError:
            raise LabError(f"a service did not start: read {self.home}/*/start-*.log") from None
        commit = run(["git", "describe", "--always", "--dirty"], cwd=HERE)
        return f"Interlock runs at {commit.strip()}"

    def stop_service(self) -> None:
        """End the processes, if they run."""
        self._processes.close()

    def count_unfinished_work(self) -> int:
        """Count the messages and incidents in work. Slack does not show a run that may stay silent."""
        [[count]] = self.fetch_rows(_UNFINISHED_WORK_QUERY)
        return int(count)

    def fetch_rows(self, query: str, *parameters: str) -> list[TupleRow]:
        """Run a query on Interlock's database."""
        with psycopg.connect(self.database.url().replace("+psycopg", "")) as connection:
            return connection.execute(query.encode(), parameters).fetchall()

    def _get_port(self, side: str) -> int:
        return self.port if side == "chat" else self.approvals_port

    def _is_ready(self) -> bool:
        documents = (asked(f"{url}/api/v1/openapi.json") for url in (self.approvals_url, self.url))
        return bool(self.slack.app.sockets) and all(documents)

    def _run_init(self, options: Sequence[str]) -> None:
        environment = self._build_environment(self.home)
        environment["KUBECONFIG"] = self._write_kubeconfig("admin")["kubeconfig"]
        command = [str(this_interlock()), "init", *_INIT_OPTIONS.split(), *options]
        output = run(command, environment=environment, cwd=self.home)
        (self.home / "init.log").write_text(output, encoding="utf-8")

    def _apply_roles(self) -> None:
        """Replace the rights of an earlier run, which may have opened more."""
        kinds = (
            "clusterroles,clusterrolebindings,validatingadmissionpolicies,validatingadmissionpolicybindings"
        )
        for kind_names in (kinds, "roles,rolebindings"):
            self.cluster.kubectl("delete", kind_names, "-A", "-l", "app.kubernetes.io/instance=interlock")
        namespace = self.cluster.kubectl("create", "namespace", "interlock", "--dry-run=client", "-oyaml")
        self.cluster.kubectl("apply", "-f-", stdin=namespace)
        documents = list(filter(None, yaml.safe_load_all(self._render_templates("rbac", "edits"))))
        for document in documents:  # kubectl's -n would refuse the bindings in open namespaces.
            document["metadata"].setdefault("namespace", "interlock")
        self.cluster.kubectl("apply", "-f-", stdin=yaml.safe_dump_all(documents))

    def _write_keys(self) -> None:
        (self.home / "keys").mkdir()
        for name in _KEY_NAMES:
            (self.home / "keys" / name).touch(mode=0o600)
            (self.home / "keys" / name).write_text(secrets.token_hex(32), encoding="utf-8")

    def _migrate_database(self) -> None:
        """Create the tables and a role for each service, as the chart's hook does."""
        password = (self.home / "keys/database-password").read_text(encoding="utf-8")
        environment = self._build_environment(self.home) | {"INTERLOCK_STORE__URL": self.database.url()}
        for side in _COMMAND_BY_SIDE:
            role_url = self.database.url().replace("@", f"_{side}:{password}@")
            environment[f"INTERLOCK_STORE__{side.upper()}_URL"] = role_url
        run([this_interlock(), "store", "migrate", "--roles"], environment=environment, cwd=self.home)

    def _render_templates(self, *names: str) -> str:
        helm = shutil.which("helm") or resolve_cache_dir(os.environ) / "helm/bin/helm"
        options = ["--namespace=interlock", "--values=values.yaml", "--kube-version=1.34.3"]
        options += [f"--show-only=templates/{name}.yaml" for name in names]
        return run([helm, "template", "interlock", HERE.parents[1] / "deploy/chart", *options], cwd=self.home)

    def _adapt_to_process(self, settings: Json, side: str, endpoints: Endpoints) -> None:
        port = self._get_port(side)
        serve = settings["serve"]
        serve |= {
            "host": "127.0.0.1",
            "port": port,
            "public_url": f"http://localhost:{port}",
            "drain_seconds": 10,
        }
        if "advice_url" in serve:
            serve["advice_url"] = self.url
        settings["store"]["url"] = self.database.url().replace("@", f"_{side}@")
        oidc = {"issuer": endpoints.issuer, "audience": "interlock", "client_id": "interlock"}
        settings["identity"] = {"oidc": oidc}
        credential = self._write_kubeconfig(f"interlock-{side}")
        settings["clusters"]["named"][_CLUSTER] = credential
        settings["approvals"]["url"] = self.approvals_url
        if side == "approvals":
            settings["approvals"]["clusters"][_CLUSTER]["write"] = credential.copy()

    def _connect_chat(self, settings: Json, endpoints: Endpoints) -> None:
        settings["identity"]["tokens"] = {
            "alertmanager": {"token": endpoints.alert_token, "scopes": ["alerts"]}
        }
        app = self.slack.app
        settings["slack"] |= {
            "bot_token": app.bot_token,
            "app_token": app.app_token,
            "api_url": self.slack.api_url,
        }
        settings["agent"]["models"][MODEL] = {"url": endpoints.model_url}
        # The player is slow, and the servers share one machine.
        settings["agent"] |= {"max_seconds": LONGEST_SECONDS, "context_seconds": 120, "source_seconds": 30}
        if endpoints.runbooks:
            runbooks = shutil.copytree(endpoints.runbooks, self.home / "runbooks")
            settings["knowledge"] = {"folders": [str(runbooks)]}
        if endpoints.prometheus_url:
            self._connect_metrics(settings, endpoints)

    def _connect_metrics(self, settings: Json, endpoints: Endpoints) -> None:
        prometheus = next(iter(settings["metrics"]["sources"].values()))
        settings["metrics"]["sources"] = {"prometheus": prometheus}  # a shared node may have several
        prometheus["url"] = endpoints.prometheus_url
        settings["metrics"]["alertmanagers"] = {
            "alertmanager": prometheus | {"url": endpoints.alertmanager_url}
        }

    def _write_kubeconfig(self, account: str) -> dict[str, str]:
        """Return the credential of `admin` or a ServiceAccount. The model must not see the name `lab`."""
        kubeconfig = yaml.safe_load(self.cluster.kubeconfig.read_text(encoding="utf-8"))
        kubeconfig["current-context"] = _CLUSTER
        kubeconfig["contexts"][0]["name"] = _CLUSTER
        if account != "admin":
            token = self.cluster.kubectl("-n", "interlock", "create", "token", account, "--duration=48h")
            kubeconfig["users"][0]["user"] = {"token": token.strip()}
        path = self.cluster.scratch / f"{account}.conf"
        path.write_text(yaml.safe_dump(kubeconfig), encoding="utf-8")
        return {"kubeconfig": str(path), "context": _CLUSTER}

    def _build_environment(self, folder: Path) -> dict[str, str]:
        return self.cluster.environment() | {
            "INTERLOCK_STATE_DIR": str(folder / "state"),
            "INTERLOCK_CACHE_DIR": str(resolve_cache_dir(os.environ)),  # it holds the embedding model
        }
