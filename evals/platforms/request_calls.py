"""Compares each shipped request with what its vendor's library sends for the same operation.

    python -m evals run prove-request-calls VIRTUAL_ENVIRONMENT

The environment holds databricks-sdk, PyGithub, python-gitlab, python-jenkins and apache-airflow-client 2. They call a
recorder with invented keys, in a network namespace that has only loopback. `lab-requests` covers Airflow 3.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import click
from pydantic import JsonValue

from evals.bench.report import Figure, report
from evals.lab.programs import run
from interlock.approvals.tasks.requests.bound_request import BoundRequest, bind_request
from interlock.approvals.tasks.requests.settings import RequestSettings
from interlock.core.errors import NotFound

_PARAMETERS_BY_CASE = {
    "airflow2-retry-task": {"dag": "train", "run": "manual__2026-01-02T03:04:05+00:00", "task": "fit"},
    "databricks-add-group-member": {"group": "11", "user": "22"},
    "databricks-repair-run": {"job": "7", "run": "42"},
    "databricks-repair-run again": {"job": "7", "run": "42"},
    "databricks-restart-cluster": {"cluster": "0102-abc"},
    "github-rerun-jobs": {"owner": "acme", "repository": "ml", "workflow": "ci.yml", "run": "42"},
    "gitlab-retry-pipeline": {"project": "acme/ml", "ref": "main", "pipeline": "42"},
    "jenkins-rerun-job": {"job": "train"},
}
# Each case gives the answers to its reads before and after the call. The answers of Databricks are built from its
# library's models, and the other libraries parse theirs.
_VENDOR_PROGRAM = r"""
import json, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
import airflow_client.client as airflow, github, gitlab, jenkins
from airflow_client.client.api import dag_api, dag_run_api, task_instance_api
from airflow_client.client.model.clear_task_instances import ClearTaskInstances
from databricks.sdk import WorkspaceClient
from databricks.sdk.service import compute, iam, jobs

sent, answers, cases = [], [], {}

class Recorder(BaseHTTPRequestHandler):
    def record(self):
        body = self.rfile.read(int(self.headers.get("content-length") or 0))
        is_probe = "crumbIssuer" in self.path or ".well-known" in self.path
        answer = {"task_instances": []} if "clearTask" in self.path else {}
        if not is_probe:
            sent.append([self.command, self.path, json.loads(body or "null")])
            answer = answers.pop(0) if self.command == "GET" else answer
        content = json.dumps(answer).encode()
        self.send_response(404 if is_probe else 200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(content)))
        if self.path.endswith("/build"):
            self.send_header("location", url + "/queue/item/1/")
        self.end_headers()
        self.wfile.write(content)
    do_GET = do_POST = do_PATCH = record
    def log_message(self, *_): pass

server = ThreadingHTTPServer(("127.0.0.1", 0), Recorder)
threading.Thread(target=server.serve_forever, daemon=True).start()
url = f"http://127.0.0.1:{server.server_port}"

def record_case(name, before, after, use_library):
    sent.clear()
    answers[:] = [*before, *after]
    use_library()
    cases[name] = {"sent": list(sent), "before": before, "after": after}

def retry_airflow_task():
    client = airflow.ApiClient(airflow.Configuration(host=url + "/api/v1", username="a", password="invented"))
    run = "manual__2026-01-02T03:04:05+00:00"
    assert "is_paused" in dag_api.DAGApi(client).get_dag("train").attribute_map
    task = task_instance_api.TaskInstanceApi(client).get_task_instance("train", run, "fit")
    assert {"state", "try_number", "end_date"} <= set(task.attribute_map)
    dag_run_api.DAGRunApi(client).get_dag_run("train", run)
    answers[:] = [{"total_entries": 0}]
    failed_tasks = task_instance_api.TaskInstanceApi(client).get_task_instances("train", run, state=["failed", "upstream_failed"], limit=1)
    assert failed_tasks.total_entries == 0
    body = dict(dag_run_id=run, task_ids=["fit"], dry_run=False, only_failed=True, include_downstream=True, reset_dag_runs=True)
    assert set(body) <= set(ClearTaskInstances.attribute_map)
    dag_api.DAGApi(client).post_clear_task_instances("train", ClearTaskInstances(**body))

record_case("airflow2-retry-task", [{"is_paused": False}, {"state": "failed", "try_number": 1}, {"state": "failed"}],
    [{"state": "success", "try_number": 2}, {"state": "success"}, {"total_entries": 0}], retry_airflow_task)

def rerun_github_jobs():
    client = github.Github(base_url=url, auth=github.Auth.Token("invented"), lazy=True)
    run = client.get_repo("acme/ml").get_workflow_run(42)
    assert (run.path, run.status, run.conclusion, run.run_attempt) == (".github/workflows/ci.yml", "completed", "failure", 1)
    run.rerun_failed_jobs()

github_run = {"id": 42, "url": url + "/repos/acme/ml/actions/runs/42", "path": ".github/workflows/ci.yml", "status": "completed"}
record_case("github-rerun-jobs", [github_run | {"conclusion": "failure", "run_attempt": 1}],
    [github_run | {"conclusion": "success", "run_attempt": 2}], rerun_github_jobs)

def retry_gitlab_pipeline():
    pipeline = gitlab.Gitlab(url, oauth_token="invented").projects.get("acme/ml", lazy=True).pipelines.get(42)
    pipeline.jobs.list(get_all=False, query_parameters={"scope[]": ["failed", "canceled"]})
    pipeline.retry()

record_case("gitlab-retry-pipeline",
    [{"id": 42, "ref": "main", "status": "failed", "finished_at": "2026-01-02T03:04:05Z"}, [{"id": 7, "name": "test", "status": "failed"}]],
    [{"id": 42, "ref": "main", "status": "success", "detailed_status": {"group": "success"}, "finished_at": "2026-01-02T04:04:05Z"}],
    retry_gitlab_pipeline)

def rerun_jenkins_job():
    client = jenkins.Jenkins(url, "a", "invented")
    client.auth = None
    client._auth_resolved = True
    number = client.get_job_info("train")["nextBuildNumber"]
    client.build_job("train")
    client.get_build_info("train", number)

record_case("jenkins-rerun-job", [{"buildable": True, "inQueue": False, "nextBuildNumber": 8, "lastBuild": {"number": 7, "result": "FAILURE"}}],
    [{"building": False, "result": "SUCCESS"}], rerun_jenkins_job)

workspace = WorkspaceClient(host=url, token="invented", auth_type="pat")

def describe_run(result, repair_ids):
    state, kinds = jobs.RunState(result_state=jobs.RunResultState(result)), jobs.RepairHistoryItemType
    history = [jobs.RepairHistoryItem(type=kinds.ORIGINAL, id=42), *(jobs.RepairHistoryItem(type=kinds.REPAIR, id=id, state=state) for id in repair_ids)]
    return jobs.Run(job_id=7, run_id=42, run_name="train", state=state, repair_history=history).as_dict()

def repair_run(latest_repair_id):
    workspace.jobs.get_run(42, include_history=True)
    workspace.jobs.repair_run(42, rerun_all_failed_tasks=True, rerun_dependent_tasks=True, latest_repair_id=latest_repair_id)

record_case("databricks-repair-run", [describe_run("FAILED", [])], [describe_run("SUCCESS", [5])], lambda: repair_run(None))
record_case("databricks-repair-run again", [describe_run("FAILED", [5])], [describe_run("SUCCESS", [5, 6])], lambda: repair_run(5))

def restart_cluster():
    workspace.clusters.get("0102-abc")
    workspace.clusters.restart("0102-abc")

clusters = [compute.ClusterDetails(state=compute.State.RUNNING, last_restarted_time=time).as_dict() for time in (1, 2)]
record_case("databricks-restart-cluster", clusters[:1], clusters[1:], restart_cluster)

def add_member():
    workspace.users.get("22")
    workspace.groups.get("11")
    operation = iam.Patch(op=iam.PatchOp.ADD, value={"members": [iam.ComplexValue(value="22").as_dict()]})
    workspace.groups.patch("11", operations=[operation], schemas=list(iam.PatchSchema))

user = iam.User(user_name="ana@example.com", active=True).as_dict()
groups = [iam.Group(display_name="ml", meta=iam.ResourceMeta("WorkspaceGroup"), members=[iam.ComplexValue(value=id) for id in ids]).as_dict() for ids in (["9"], ["9", "22"])]
record_case("databricks-add-group-member", [user, groups[0]], [user, groups[1]], add_member)
print(json.dumps(cases))
"""
_SIZE_OPTIONS = ("tree", "depth")
"""These options of Jenkins only choose how much of an answer is sent."""


def _describe_request(method: str, address: str, body: JsonValue) -> str:
    url = urlsplit(address)
    query = sorted((name, value) for name, value in parse_qsl(url.query) if name not in _SIZE_OPTIONS)
    return f"{method} {url.path} {json.dumps([query, body or None], sort_keys=True)}"


def _list_own_requests(request: BoundRequest, parameters: dict[str, str], case: dict[str, Any]) -> set[str]:
    """Take a request from its target to its success, and return all that it would send."""
    descriptions = set()
    # Before the call, the outcome's own reads find nothing, and the target's reads find the same again.
    answers = case["before"] * (1 if request.declaration.outcome.reads else 2)

    def fetch_json(address: str) -> JsonValue:
        descriptions.add(_describe_request("GET", address, None))
        if not answers:
            raise NotFound(address)
        answer: JsonValue = answers.pop(0)
        return answer

    fields = request.read_target(fetch_json, parameters)
    call = request.fill_call(fields | parameters)
    descriptions.add(_describe_request(call.method, call.url, json.loads(call.body or "null")))
    answers = case["after"]
    if request.read_outcome(fetch_json, parameters, fields).state != "succeeded":
        descriptions.add("no success was read")
    return descriptions


@click.command()
@click.argument("libraries", type=click.Path(exists=True, path_type=Path))
def main(libraries: Path) -> None:
    """Compare the method, path, query and body of each call and read."""
    command = ["unshare", "--net", "sh", "-ec", 'ip link set lo up; exec env -i "$@"', "sh"]
    cases = json.loads(run([*command, libraries / "bin/python", "-c", _VENDOR_PROGRAM]))
    figures = []
    for name, parameters in _PARAMETERS_BY_CASE.items():
        choices = {parameter: [value] for parameter, value in parameters.items()}
        server = {"url": "https://vendor.example.com", "source": "platform:vendor"}
        settings = RequestSettings.model_validate({"uses": name.split()[0], "choices": choices, **server})
        own_requests = _list_own_requests(bind_request(settings), parameters, cases[name])
        vendor_requests = {_describe_request(*request) for request in cases[name]["sent"]}
        for description in sorted(own_requests ^ vendor_requests):
            click.echo(
                f"{name}: only {'we send' if description in own_requests else 'they send'} {description}"
            )
        agrees = own_requests == vendor_requests
        figures.append(Figure(name, int(agrees), "", "1", "the vendor's library on a recorder", agrees))
    report(figures)
    click.get_current_context().exit(0 if all(figure.holds for figure in figures) else 1)
