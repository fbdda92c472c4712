"""Renders Interlock's Helm chart."""

from __future__ import annotations

import os
import shutil
import subprocess
from dataclasses import dataclass
from functools import cache
from typing import Any

import yaml

from evals.install import page
from evals.places import ROOT
from interlock.core.settings.load import resolve_cache_dir
from tests.support.lanes import missing

Json = dict[str, Any]
CHART = ROOT / "deploy" / "chart"
HELM = shutil.which("helm", path=f"{resolve_cache_dir(os.environ)}/helm/bin:{os.environ['PATH']}")
TEAM = page.block("Without init", "yaml")


def run_helm(*arguments: str, values: str = "") -> subprocess.CompletedProcess[str]:
    if HELM is None:
        missing("no helm: run make test-deps")
    argv = [HELM, *arguments, str(CHART), "--namespace=ops", "--values=-"]
    environment = {"KUBECONFIG": os.devnull, "GOGC": "400"}
    return subprocess.run(argv, input=values, env=environment, capture_output=True, text=True, check=False)


@dataclass(frozen=True)
class Release:
    objects: list[Json]

    def all(self, kind: str) -> list[Json]:
        return [each for each in self.objects if each["kind"] == kind]

    def one(self, kind: str, name: str) -> Json:
        [found] = [each for each in self.all(kind) if each["metadata"]["name"].endswith(name)]
        return found

    def pods(self) -> dict[str, Json]:
        """The pod specs by component."""
        specs = [each["spec"] for each in self.all("StatefulSet") + self.all("Deployment") + self.all("Job")]
        specs += [each["spec"]["jobTemplate"]["spec"] for each in self.all("CronJob")]
        templates = [spec["template"] for spec in specs]
        return {each["metadata"]["labels"]["app.kubernetes.io/component"]: each["spec"] for each in templates}

    def settings(self, side: str) -> str:
        return str(self.one("ConfigMap", side)["data"]["interlock.yaml"])

    def roles(self, account: str) -> set[tuple[str, str]]:
        """Each role that is bound to an account, with its namespace; '' is the whole cluster."""
        return {
            (binding["roleRef"]["name"].rpartition("-")[2], binding["metadata"].get("namespace", ""))
            for binding in self.all("ClusterRoleBinding") + self.all("RoleBinding")
            if binding["subjects"][0]["name"] == account
        }


@cache
def render_release(values: str) -> Release:
    result = run_helm("template", "interlock", values=values)
    assert result.returncode == 0, result.stderr
    return Release([each for each in yaml.load_all(result.stdout, yaml.CSafeLoader) if each])


def list_secret_files(pod: Json) -> dict[str, str]:
    """The keys of Secrets that a pod mounts, with their file names. A whole Secret is never mounted."""
    sources = [s for volume in pod["volumes"] for s in volume.get("projected", {}).get("sources", [volume])]
    return {item["key"]: item["path"] for s in sources if "secret" in s for item in s["secret"]["items"]}
