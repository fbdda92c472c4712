"""GitHub Actions, GitLab CI and HCP Terraform, as far as they hand out the plans of pull request 7."""

from __future__ import annotations

import io
import re
import zipfile
from dataclasses import dataclass

from tests.fakes.http_service import Reply, Request, Service

REPOSITORY = "acme/infra"
WORKFLOW = ".github/workflows/plan.yml"
CREATED_AT = "2026-03-02T10:00:00Z"
TRIAL_MERGE = "e" * 40


@dataclass
class PlanRun:
    workspace: str
    commit: str
    plan: bytes
    workflow: str = WORKFLOW
    event: str = "pull_request"
    head_repository: str = REPOSITORY
    is_archived: bool = True


class PlanPipelines(Service):
    """Lists ignore their filter by commit, so a client must compare the commits itself."""

    def __init__(self, base: str, head: str) -> None:
        self.base = base
        self.head = head
        self.runs: list[PlanRun] = []
        self.requests: list[Request] = []
        self.failing_path = ""

    def answer_request(self, request: Request) -> Reply:
        self.requests.append(request)
        if request.path == self.failing_path:
            return Reply(500)
        path = re.sub(f"^(/repos/{REPOSITORY}|/api/v4/projects/{REPOSITORY}|/api/v2)", "", request.path)
        match path.split("/")[1:]:
            case ["actions", "artifacts", number, "zip"]:
                return Reply(302, headers={"location": f"{self.url}/storage/zip/{number}?sig=1"})
            case ["jobs", number, "artifacts", "plan.json"] | ["runs", number, "plan", "json-output"]:
                return Reply(307, headers={"location": f"{self.url}/storage/json/{number}?sig=1"})
            case ["storage", kind, number] if "authorization" not in request.headers:
                run = self.runs[int(number)]
                return Reply(200, _zip_plan(run.plan) if kind == "zip" and run.is_archived else run.plan)
            case steps:
                for describe in (self._describe_github, self._describe_gitlab, self._describe_hcp):
                    if (document := describe(steps)) is not None:
                        return Reply.of(document)
        return Reply(404)

    def _list_newest_runs(self):
        return list(enumerate(self.runs))[::-1]

    def _describe_github(self, steps):
        match steps:
            case ["pulls", "7"]:
                return {
                    "state": "open",
                    "title": "Edit",
                    "base": {"sha": self.base},
                    "head": {"sha": self.head},
                }
            case ["commits", commit]:
                parents = [self.base, self.head] if commit == TRIAL_MERGE else []
                return {"parents": [{"sha": parent} for parent in parents]}
            case ["actions", "runs"]:
                runs = [
                    {"id": number, "head_sha": run.commit, "path": run.workflow, "event": run.event}
                    | {"actor": {"login": "ben"}, "head_repository": {"full_name": run.head_repository}}
                    for number, run in self._list_newest_runs()
                ]
                return {"workflow_runs": runs}
            case ["actions", "runs", number, "artifacts"]:
                name = f"plan-{self.runs[int(number)].workspace}"
                return {"artifacts": [{"id": int(number), "name": name, "created_at": CREATED_AT}]}
        return None

    def _describe_gitlab(self, steps):
        match steps:
            case ["merge_requests", "7"]:
                return {
                    "state": "opened",
                    "title": "Edit",
                    "sha": self.head,
                    "diff_refs": {"base_sha": self.base},
                }
            case ["pipelines"]:
                return [{"id": number, "sha": run.commit} for number, run in self._list_newest_runs()]
            case ["pipelines", number, "jobs"]:
                job = {"id": int(number), "name": f"plan-{self.runs[int(number)].workspace}"}
                job |= {"artifacts_file": {"filename": "artifacts.zip"}, "user": {"username": "ben"}}
                return [job | {"finished_at": CREATED_AT}]
        return None

    def _describe_hcp(self, steps):
        match steps:
            case ["organizations", "acme", "workspaces", name]:
                return {"data": {"id": name}}
            case ["workspaces", name, "runs"]:
                runs = []
                included = []
                for number, run in self._list_newest_runs():
                    if run.workspace != name:
                        continue
                    attributes = {"created-at": CREATED_AT}
                    runs.append(
                        _link(str(number), "configuration-version", f"cv-{number}")
                        | {"attributes": attributes}
                    )
                    included.append(_link(f"cv-{number}", "ingress-attributes", f"ia-{number}"))
                    ingress = {"commit-sha": run.commit, "sender-username": "ben"}
                    included.append({"id": f"ia-{number}", "attributes": ingress})
                return {"data": runs, "included": included}
        return None


def _link(identifier, relation, target):
    return {"id": identifier, "relationships": {relation: {"data": {"id": target}}}}


def _zip_plan(plan):
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        archive.writestr("plan.json", plan)
    return buffer.getvalue()
