"""One incident: its namespace, tables and registered model. Each has harmless events of all four kinds."""

from __future__ import annotations

import json
import time
from dataclasses import dataclass
from pathlib import Path

import httpx  # noqa: TID251 - fills MLflow

from evals.lab.cluster import Cluster
from evals.lab.model_quality import table_writer
from evals.lab.programs import run
from evals.lab.scenarios import Condition
from interlock.core.formats.json_view import JsonView

CAUSES = ("stale data", "changed schema", "moved alias", "deployment")
TABLES = {"ml.fraud.features": "gold/features", "ml.fraud.merchants": "gold/merchants"}


@dataclass(frozen=True)
class Incident:
    """`name` is that of the namespace and the model. `python` has the `deltalake` package."""

    name: str
    cause: str
    cluster: Cluster
    mlflow: httpx.Client
    python: Path

    @property
    def home(self) -> Path:
        """The temporary folder for the tables and Interlock's state."""
        return self.cluster.scratch / self.name

    def deploy_healthy_state(self) -> None:
        """Create the workloads, the tables and two versions of the model."""
        manifests = Path(__file__).with_name("workloads.yaml").read_text().replace("@NAME@", self.name)
        self._run_kubectl("apply", "-f", "-", stdin=manifests)
        self._write_tables("history")
        self._post_to_mlflow("/registered-models/create", name=self.name)
        self._set_alias("champion", self._train_version(table_version=3))
        self._set_alias("challenger", self._train_version(table_version=4))
        self._run_kubectl("rollout", "status", "deployment", "--timeout=300s")
        self._wait_for_precision("0.91")

    def change_table_and_registry(self) -> None:
        """Change the table, train a challenger, and move the champion if that is the cause."""
        self._write_tables("changes")
        self._set_alias("challenger", self._train_version(table_version=5))
        if self.cause == "moved alias":
            self._set_alias("champion", "2")

    def roll_out_scorer(self) -> None:
        """Change two variables, of which one does harm if the deployment is the cause."""
        second_variable = "INPUT_SCALING=minmax" if self.cause == "deployment" else "KEEPALIVE_SECONDS=30"
        self._run_kubectl("set", "env", "deployment/scorer", "WORKERS=4", second_variable)
        self._run_kubectl("rollout", "status", "deployment/scorer", "--timeout=300s")

    def start_symptom(self) -> None:
        """Let the monitor report the lower precision."""
        self._run_kubectl("exec", "deployment/quality-monitor", "--", "touch", "/tmp/worse")
        self._wait_for_precision("0.62")

    def write_kubeconfig(self) -> Path:
        """Write a kubeconfig that can read this namespace alone."""
        config = json.loads(self._run_kubectl("config", "view", "--minify", "--flatten", "-o", "json"))
        token = self._run_kubectl("create", "token", "reader", "--duration=4h")
        config["users"][0]["user"] = {"token": token.strip()}
        config["contexts"][0]["context"]["namespace"] = self.name
        path = self.home / "kubeconfig"
        path.write_text(json.dumps(config))
        return path

    def _train_version(self, table_version: int) -> str:
        now_ms = int(time.time() * 1000)
        response = self._post_to_mlflow(
            "/runs/create", experiment_id="0", start_time=now_ms, run_name=self.name
        )
        run_id = response.get_text("run", "info", "run_id")
        dataset = {
            "name": self.name,
            "digest": str(table_version),
            "source_type": "delta_table",
            "source": json.dumps(
                {"delta_table_name": "ml.fraud.features", "delta_table_version": table_version}
            ),
            "profile": json.dumps({"card": table_writer.CARD_NUMBER, "merchant": table_writer.ROW_MARKER}),
        }
        self._post_to_mlflow("/runs/log-inputs", run_id=run_id, datasets=[{"dataset": dataset}])
        self._post_to_mlflow("/runs/update", run_id=run_id, status="FINISHED", end_time=now_ms)
        response = self._post_to_mlflow(
            "/model-versions/create", name=self.name, source=f"runs:/{run_id}/model", run_id=run_id
        )
        return response.get_text("model_version", "version")

    def _set_alias(self, alias: str, version: str) -> None:
        self._post_to_mlflow("/registered-models/alias", name=self.name, alias=alias, version=version)

    def _post_to_mlflow(self, path: str, **body: object) -> JsonView:
        response = self.mlflow.post(path, json=body, headers={"connection": "close"})
        return JsonView(response.raise_for_status().json())

    def _write_tables(self, phase: str) -> None:
        run([self.python, "-I", table_writer.__file__, phase, self.home / "lake", self.cause], environment={})

    def _wait_for_precision(self, precision: str) -> None:
        condition = Condition(kubectl="logs deployment/quality-monitor", shows=f"precision={precision}")
        self.cluster.wait_for(self.name, condition)

    def _run_kubectl(self, *arguments: str, stdin: str = "") -> str:
        return self.cluster.kubectl("-n", self.name, *arguments, stdin=stdin)
