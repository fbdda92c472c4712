"""The small payments application, its Prometheus and its faults. Nothing here asks Interlock."""

from __future__ import annotations

import os
import shlex
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import ClassVar

import httpx  # noqa: TID251 - a client of the stage's own servers
import yaml

from evals.lab.cluster import KIT, Cluster
from evals.lab.programs import run
from evals.lab.releases import write_layered_images
from evals.lab.scenarios import APPS, LabError
from evals.prove.alerting import free_port
from evals.relay.seat import Json

APP_FOLDER = APPS / "small-payments"
_ENVIRONMENTS = ("prod", "staging")
_IMAGES = ("payments-api:2.14.0", "fraud-check:1.8.2", "ledger-worker:3.2.1", "storefront:5.0.3")
# Callers start last, so that the logs begin without errors.
_START_ORDER = ("app in (queue,fraud-check,payments-api)", "app in (ledger-worker,storefront)")


@dataclass(frozen=True)
class Fault:
    """`kubectl` starts the fault. It is active while the PromQL query `symptom` is above `limit`."""

    namespace: str
    kubectl: str
    symptom: str
    limit: float


def load_faults() -> dict[str, Fault]:
    """Return the faults by name."""
    entries = yaml.safe_load(_read_app_file("faults.yaml"))
    return {name: Fault(**entry) for name, entry in entries.items()}


@dataclass
class Application:
    """The application on the node that runs in `cache`."""

    init_options: ClassVar[str] = (
        "--not-production payments-staging --not-production payments-staging=dev "
        "--image-prefix registry.example.com/payments/ --rerun-jobs --gitops-pause"
    )
    runbooks: ClassVar[Path | None] = APP_FOLDER / "runbooks"
    cluster: Cluster
    cache: Path
    prometheus_url: str = ""
    _fault_start_times: dict[str, str] = field(default_factory=dict)

    def deploy_workloads(self, alertmanager_port: str) -> None:
        """Start Prometheus and both environments, and wait for them."""
        self._load_images()
        self._run_kit_script("expose.sh", alertmanager_port)
        monitoring = _read_app_file("prometheus.yaml").replace("@ALERTMANAGER_PORT@", alertmanager_port)
        self.cluster.kubectl("create", "namespace", "monitoring")
        self.cluster.kubectl("-n", "monitoring", "apply", "-f-", stdin=monitoring)
        for environment in _ENVIRONMENTS:
            self.cluster.kubectl("create", "namespace", f"payments-{environment}")
        for selector in _START_ORDER:
            for environment in _ENVIRONMENTS:
                manifest = _read_app_file("workloads.yaml").replace("@ENVIRONMENT@", environment)
                namespace = f"payments-{environment}"
                self.cluster.kubectl("-n", namespace, "apply", "-f-", "-l", selector, stdin=manifest)
            for namespace in self.list_namespaces():
                self.run_kubectl(f"-n {namespace} rollout status deployment --timeout=400s")
        port = free_port()
        self._run_kit_script("forward.sh", "monitoring/prometheus:9090", str(port))
        self.prometheus_url = f"http://127.0.0.1:{port}"

    def list_namespaces(self) -> list[str]:
        return ["monitoring", *(f"payments-{environment}" for environment in _ENVIRONMENTS)]

    def require_free_namespaces(self) -> None:
        names = self.cluster.kubectl(
            "get", "namespace", "--ignore-not-found", "-oname", *self.list_namespaces()
        )
        if names.strip():
            raise LabError(f"the node already has {', '.join(names.split())}: end the run that uses them")

    def remove_namespaces(self) -> None:
        self.cluster.kubectl(
            "delete", "namespace", "--ignore-not-found", "--wait=false", *self.list_namespaces()
        )

    def start_fault(self, name: str) -> str:
        """Switch a fault on."""
        faults = load_faults()
        if name not in faults:
            raise LabError(f"no fault is called {name}: choose from {', '.join(faults)}")
        self.run_kubectl(f"-n {faults[name].namespace} {faults[name].kubectl}")
        self._fault_start_times[name] = time.strftime("%X")
        return f"{name} is switched on"

    def describe_faults(self) -> str:
        """Say whether each fault that was switched on is active, with its symptom in the last 30 minutes."""
        lines = []
        for name, start_time in self._fault_start_times.items():
            fault = load_faults()[name]
            query = fault.symptom.replace("@NAMESPACE@", fault.namespace)
            samples = [float(series["value"][1]) for series in self._fetch_series(query)]
            state = "UNKNOWN"
            if any(sample > fault.limit for sample in samples):
                state = "ACTIVE"
            elif any(sample <= fault.limit for sample in samples):
                state = "not active"
            lines.append(f"{name}: {state}; switched on at {start_time}; now {samples}, limit {fault.limit}")
            lines.append(self.query_metrics(f"({query})[30m:1m]"))
        return "\n".join([*lines, "alerts:", self.query_metrics("ALERTS")])

    def query_metrics(self, query: str) -> str:
        """Ask Prometheus for a vector or a range."""
        lines = []
        for series in self._fetch_series(query):
            samples = series.get("values") or [series["value"]]
            texts = [_format_sample(timestamp, value) for timestamp, value in samples]
            lines.append(f"{series['metric']} {' '.join(texts)}")
        return "\n".join(lines) or "no series"

    def run_kubectl(self, command: str) -> str:
        """Run a kubectl command as the cluster's administrator."""
        return self.cluster.kubectl(*shlex.split(command))

    def _fetch_series(self, query: str) -> list[Json]:
        response = httpx.get(
            f"{self.prometheus_url}/api/v1/query", params={"query": query}, timeout=60, trust_env=False
        )
        if response.is_error:
            raise LabError(response.text)
        return list(response.json()["data"]["result"])

    def _load_images(self) -> None:
        base, *archives = self._run_kit_script("images.sh", "python", "redis", "prometheus").splitlines()
        files = {f"app/{path.name}": path.read_bytes() for path in sorted(APP_FOLDER.glob("src/*.py"))}
        # Each image needs a digest of its own, or a pod's status names another image.
        layers = {f"payments/{image}": files | {"app/VERSION": image.encode()} for image in _IMAGES}
        faulty_source = files["app/api.py"].replace(b".upper()", b"")
        layers["payments/payments-api:2.15.0"] = files | {"app/api.py": faulty_source}
        releases = self.cluster.scratch / "releases.tar"
        write_layered_images(layers, Path(base), releases)
        for archive in (*archives, str(releases)):
            self._run_kit_script("load.sh", archive)

    def _run_kit_script(self, script: str, *arguments: str) -> str:
        return run([KIT / script, *arguments], environment={**os.environ, "LAB": str(self.cache)})


def _read_app_file(name: str) -> str:
    return (APP_FOLDER / name).read_text(encoding="utf-8")


def _format_sample(timestamp: float, value: str) -> str:
    clock_time = time.strftime("%X", time.localtime(timestamp))
    return f"{clock_time}={round(float(value), 3)}"
