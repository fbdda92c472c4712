"""A Kubernetes API that takes the Jobs of declared requests, and whose kubelet runs their real program at once."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from interlock.approvals.tasks.programs.send_request import send_request
from tests.fakes.certificates import Authority
from tests.fakes.http_service import Reply, Request, served

Json = dict[str, Any]
WRITE_TOKEN = "invented-write-token"
_KINDS_BY_PATH = {
    "/api/v1": {"pods": "Pod", "serviceaccounts": "ServiceAccount"},
    "/apis/batch/v1": {"jobs": "Job"},
}


@dataclass
class JobKube:
    """`exit_code` replaces that of the program, as a kill would. Without `runs_jobs`, no pod starts."""

    account_folder: Path
    url: str = ""
    tls_port: str = ""
    runs_jobs: bool = True
    exit_code: int | None = None
    event_status: int = 201
    job_status: int = 201
    jobs: list[Json] = field(default_factory=list)
    pods: list[Json] = field(default_factory=list)
    events: dict[str, Request] = field(default_factory=dict)
    log: str = ""
    secret: dict[str, str] = field(default_factory=dict)

    def build_pod_environment(self, job: Json, pod_suffix: str = "aaaaa") -> dict[str, str]:
        (container,) = job["spec"]["template"]["spec"]["containers"]
        return {variable["name"]: variable["value"] for variable in container["env"]} | {
            "HOSTNAME": f"{job['metadata']['name']}-{pod_suffix}",
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": self.tls_port,
            "TOKEN": WRITE_TOKEN,
            **self.secret,
        }

    def run_pod(self, job: Json, pod_suffix: str = "aaaaa") -> tuple[int, str]:
        environment = self.build_pod_environment(job, pod_suffix)
        return send_request(get_program_argument(job), environment, self.account_folder)

    def answer_request(self, request: Request) -> Reply:
        resource = request.path.rpartition("/")[2]
        if request.method == "POST":
            return self._create_event(request) if resource == "events" else self._create_job(request)
        if request.path == "/api":
            return Reply.of({"versions": ["v1"]})
        if request.path == "/apis":
            version = {"groupVersion": "batch/v1", "version": "v1"}
            return Reply.of(
                {"groups": [{"name": "batch", "versions": [version], "preferredVersion": version}]}
            )
        if kinds := _KINDS_BY_PATH.get(request.path):
            resources = [
                {"name": name, "kind": kind, "namespaced": True, "verbs": ["get", "list", "create"]}
                for name, kind in kinds.items()
            ]
            return Reply.of({"groupVersion": request.path.split("/", 2)[2], "resources": resources})
        if resource == "log":
            return Reply(body=self.log.encode())
        if resource in ("jobs", "pods"):
            return Reply.of({"metadata": {}, "items": self.jobs if resource == "jobs" else self.pods})
        if "/serviceaccounts/" in request.path:
            return Reply.of({"kind": "ServiceAccount", "metadata": {"name": resource}})
        return Reply.of({"kind": "Status", "reason": "NotFound", "code": 404}, 404)

    def _create_event(self, request: Request) -> Reply:
        if self.event_status != 201:
            return Reply(self.event_status)
        first_request = self.events.setdefault(request.json["metadata"]["name"], request)
        return Reply(201 if first_request is request else 409)

    def _create_job(self, request: Request) -> Reply:
        job = request.json
        if "dryRun" not in request.query:
            self.jobs.append(job)
            job["status"] = {"conditions": [{"type": "Complete", "status": "True"}]}
            if self.runs_jobs:
                self._run_job(job)
            return Reply.of(job, self.job_status)
        return Reply.of(job, 201)

    def _run_job(self, job: Json) -> None:
        exit_code, self.log = self.run_pod(job)
        exit_code = self.exit_code or exit_code
        name = job["metadata"]["name"]
        owner = {"kind": "Job", "name": name, "controller": True}
        metadata = {"name": f"{name}-aaaaa", "labels": {"job-name": name}, "ownerReferences": [owner]}
        status = {"containerStatuses": [{"state": {"terminated": {"exitCode": exit_code}}}]}
        self.pods.append({"kind": "Pod", "metadata": metadata, "status": status})
        if exit_code:
            job["status"] = {"failed": 1, "conditions": [{"type": "Failed", "status": "True"}]}


def get_program_argument(job: Json) -> str:
    return job["spec"]["template"]["spec"]["containers"][0]["command"][-1]


@contextmanager
def run_job_kube(account_folder: Path) -> Iterator[JobKube]:
    account_folder.mkdir()
    (account_folder / "namespace").write_text("ops-tasks")
    (account_folder / "token").write_text("invented")
    tls = Authority(account_folder).server("api", ["127.0.0.1"])
    kube = JobKube(account_folder)
    with served(kube.answer_request) as kube.url, served(kube.answer_request, tls) as tls_url:
        kube.tls_port = tls_url.rpartition(":")[2]
        yield kube
