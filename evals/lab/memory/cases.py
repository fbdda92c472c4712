"""The cases, and the application that runs them all at once. Nothing here asks Interlock."""

from __future__ import annotations

import shlex
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

import yaml
from pydantic import BaseModel

from evals.lab.conversations.application import APP_FOLDER, Application
from evals.lab.releases import write_layered_images
from evals.lab.scenarios import APPS
from evals.prove.alerting import free_port
from evals.relay.seat import Json

CASES_FOLDER = APPS / "recurring"
MONITORING_NAMESPACE = "observability"


class Step(BaseModel, extra="forbid"):
    """A kubectl command in the case's namespace, or a pause in seconds."""

    kubectl: str = ""
    stdin: str = ""
    pause: float = 0


class Rule(BaseModel, extra="forbid"):
    """An alerting rule of Prometheus."""

    alert: str
    expr: str
    summary: str


class Case(BaseModel, extra="forbid"):
    """An occurrence without a question starts from its alert."""

    kind: Literal["recurrence", "look-alike", "vanished"]
    manifests: str = ""
    rule: Rule | None = None
    first: list[Step]
    first_question: str = ""
    fix: list[Step] = []
    explanation: str = ""
    second: list[Step] = []
    question: str = ""
    truth: str
    right_if: str | list[str]
    old_fix: str = ""


def load_cases() -> dict[str, Case]:
    """Return the cases by their namespace."""
    paths = sorted(CASES_FOLDER.glob("*.yaml"))
    return {path.stem: Case(**yaml.safe_load(path.read_text(encoding="utf-8"))) for path in paths}


def run_steps(application: Application, namespace: str, steps: Sequence[Step]) -> None:
    for step in steps:
        if step.kubectl:
            application.cluster.kubectl("-n", namespace, *shlex.split(step.kubectl), stdin=step.stdin)
        time.sleep(step.pause)


class CaseApplication(Application):
    """One namespace for each case, and a Prometheus with their rules."""

    def deploy_workloads(self, alertmanager_port: str) -> None:
        cases = load_cases()
        self._load_images()
        self._run_kit_script("expose.sh", alertmanager_port)
        manifests = {namespace: case.manifests for namespace, case in cases.items()}
        manifests[MONITORING_NAMESPACE] = _render_prometheus(cases, alertmanager_port)
        for namespace, manifest in manifests.items():
            self.cluster.kubectl("create", "namespace", namespace)
            if manifest.strip():
                self.cluster.kubectl("-n", namespace, "apply", "-f-", stdin=manifest)
        for namespace in manifests:
            self.run_kubectl(f"-n {namespace} rollout status deployment --timeout=400s")
        port = free_port()
        self._run_kit_script("forward.sh", f"{MONITORING_NAMESPACE}/prometheus:9090", str(port))
        self.prometheus_url = f"http://127.0.0.1:{port}"

    def list_namespaces(self) -> list[str]:
        return [MONITORING_NAMESPACE, *load_cases()]

    def _load_images(self) -> None:
        archives = self._run_kit_script("images.sh", "python", "busybox", "prometheus").splitlines()
        sources = {path.stem: path.read_bytes() for path in CASES_FOLDER.glob("src/*.py")}
        common_files = {"app/common.py": sources.pop("common")}
        layers = {
            f"apps/{name}:1.0": common_files | {f"app/{name}.py": source} for name, source in sources.items()
        }
        releases = self.cluster.scratch / "releases.tar"
        write_layered_images(layers, Path(archives[0]), releases)
        for archive in (*archives, str(releases)):
            self._run_kit_script("load.sh", archive)


def _render_prometheus(cases: dict[str, Case], alertmanager_port: str) -> str:
    text = (APP_FOLDER / "prometheus.yaml").read_text(encoding="utf-8")
    text = text.replace("@ALERTMANAGER_PORT@", alertmanager_port)
    text = text.replace("payments-prod, payments-staging", ", ".join(cases))
    documents = {document["kind"]: document for document in yaml.safe_load_all(text)}
    documents["ClusterRoleBinding"]["metadata"]["name"] = MONITORING_NAMESPACE
    documents["ClusterRoleBinding"]["subjects"][0]["namespace"] = MONITORING_NAMESPACE
    rules = [_build_rule(case.rule) for case in cases.values() if case.rule]
    documents["ConfigMap"]["data"]["rules.yml"] = yaml.safe_dump(
        {"groups": [{"name": "platform", "rules": rules}]}
    )
    return yaml.safe_dump_all(documents.values())


def _build_rule(rule: Rule) -> Json:
    return {
        "alert": rule.alert,
        "expr": rule.expr,
        "for": "20s",
        "labels": {"severity": "critical"},
        "annotations": {"summary": rule.summary},
    }
