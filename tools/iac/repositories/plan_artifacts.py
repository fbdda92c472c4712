"""Reads the Terraform plans that GitHub Actions and GitLab CI keep as artifacts of a commit.

A GitHub artifact is a ZIP archive, or the plan itself after `archive: false`. The artifact of a fork, of another
workflow, or of an event such as `pull_request_target` closes no gap.
"""

from __future__ import annotations

import io
import zipfile
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from posixpath import basename
from urllib.parse import quote

from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.archives import open_zip
from interlock.core.formats.json_view import JsonView
from interlock.core.http.pagination import paginate_by_link_header
from interlock.core.http.service_reader import MAX_RESPONSE_BYTES, ServiceRefused
from interlock.tools.iac.terraform.pipeline.model import PlanFile, PlannedCommit, PlanProducer
from interlock.tools.iac.terraform.settings import PipelineSettings
from interlock.tools.sources.platforms.forge import Forge
from interlock.tools.sources.platforms.kinds.github import STORAGE_HOSTS
from interlock.tools.sources.platforms.platform import quote_path_segment
from interlock.tools.sources.platforms.shapes import PullRequest
from interlock.tools.sources.platforms.sources import Platforms

_MAX_RECORDS = 500
_ZIP_SIGNATURE = b"PK"
_CHECKOUT_EVENTS = ("push", "pull_request", "merge_group", "workflow_dispatch", "schedule")
"""After other events, a workflow often checks out another commit than the one that its run names."""
_GITLAB_STORAGE_HOSTS = (
    "*.gitlab-static.net",
    "storage.googleapis.com",
    "*.amazonaws.com",
    "*.blob.core.windows.net",
)


@dataclass(frozen=True)
class ForgePipelines:
    """The pipelines of one configured repository."""

    platforms: Platforms
    forge: Forge
    repository: str

    @classmethod
    def from_repository(cls, platforms: Platforms, repository: str) -> ForgePipelines | None:
        for forge in platforms.readable:
            if isinstance(forge, Forge) and (name := forge.find_repository_by_clone_url(f"/{repository}")):
                return cls(platforms, forge, name)
        return None

    def fetch_head_commit(self, pull_request: int) -> str:
        pull = self.platforms.query_platform(
            self.forge, lambda _: self.forge.fetch_pull_request(self.repository, pull_request)
        )
        if not pull.head_commit.isalnum():
            raise NotServed("the forge does not name the commits of the pull request")
        return pull.head_commit

    def is_trial_merge(self, commit: str, head: str) -> bool:
        """Return whether the commit merges `head` into another one, as the pipeline of a pull request does."""
        try:
            parents = self.platforms.query_platform(self.forge, lambda _: self._fetch_parents(commit))
        except ServiceRefused as error:
            if error.status in (404, 422):  # the commit is gone, or of another repository
                return False
            raise
        return parents[1:] == [head]

    def fetch_plan_files(self, commit: PlannedCommit, settings: PipelineSettings) -> list[PlanFile]:
        readers = {"github": self._iter_github_files, "gitlab": self._iter_gitlab_files}
        iter_files = readers.get(self.forge.settings.kind)
        if iter_files is None:
            raise NotServed(f"the artifacts of {self.forge.title} are not read", hint="post the plan instead")
        return self.platforms.query_platform(self.forge, lambda _: list(iter_files(commit, settings)))

    @property
    def _project_path(self) -> str:
        return f"/api/v4/projects/{quote_path_segment(self.repository)}"

    def _fetch_parents(self, commit: str) -> list[str]:
        if self.forge.settings.kind == "gitlab":
            record = self.forge.fetch_json(f"{self._project_path}/repository/commits/{commit}")
            return list(record.get_string_list("parent_ids"))
        if self.forge.settings.kind == "github":
            record = self.forge.fetch_json(f"/repos/{self.repository}/commits/{commit}")
            return [parent.get_text("sha") for parent in record.get_children("parents")]
        return []

    def _iter_github_files(self, wanted: PlannedCommit, settings: PipelineSettings) -> Iterator[PlanFile]:
        """Yield the newest plan of each workflow and event, because a manual run can plan something else."""
        path = f"/repos/{self.repository}/actions"
        producers = set()
        for run in self._fetch_records(f"{path}/runs", "workflow_runs", head_sha=wanted.commit):
            workflow = basename(run.get_text("path").partition("@")[0])
            is_named = (
                workflow == basename(settings.workflow) != ""
                and run.get_text("event") in _CHECKOUT_EVENTS
                and run.get_text("head_repository", "full_name").casefold() == self.repository.casefold()
            )
            producer_key = (workflow, run.get_text("event"), is_named)
            if run.get_text("head_sha") != wanted.commit or producer_key in producers:
                continue
            run_id = run.get_int("id")
            artifacts = self._fetch_records(
                f"{path}/runs/{run_id}/artifacts", "artifacts", name=settings.artifact
            )
            if artifact := _select_newest_record(artifacts, settings.artifact):
                producers.add(producer_key)
                archive = self.forge.reader.download(
                    f"{path}/artifacts/{artifact.get_int('id')}/zip", STORAGE_HOSTS
                )
                title = f"GitHub Actions, {workflow}, run {run_id} for {run.get_text('actor', 'login')}"
                producer = PlanProducer(title, artifact.get_time("created_at"), is_named)
                yield PlanFile(producer, _extract_file(archive, settings.file))

    def _iter_gitlab_files(self, wanted: PlannedCommit, settings: PipelineSettings) -> Iterator[PlanFile]:
        events = set()
        job_ids = set()
        for pipeline_id, event in self._iter_gitlab_pipelines(wanted):
            if event in events:
                continue
            jobs = self._fetch_records(
                f"{self._project_path}/pipelines/{quote_path_segment(pipeline_id)}/jobs", ""
            )
            job = _select_newest_record(jobs, settings.artifact)
            if job and job.get_child("artifacts_file"):
                events.add(event)
                if job.get_int("id") in job_ids:
                    continue
                job_ids.add(job.get_int("id"))
                path = f"{self._project_path}/jobs/{job.get_int('id')}/artifacts/{quote(settings.file)}"
                content = self.forge.reader.download(path, _GITLAB_STORAGE_HOSTS)
                title = f"GitLab CI, job {job.get_int('id')} for {job.get_text('user', 'username')}"
                yield PlanFile(PlanProducer(title, job.get_time("finished_at")), content)

    def _iter_gitlab_pipelines(self, wanted: PlannedCommit) -> Iterator[tuple[str, str]]:
        """Yield the id and the event of each pipeline, newest first."""
        if wanted.pull_request:  # only the merge request names the pipeline of its trial merge
            pull = PullRequest(state="open", url="", number=wanted.pull_request, head_commit=wanted.commit)
            checks = self.forge.fetch_pull_request_checks(self.repository, pull)
            yield from ((run.id, "merge_request_event") for run in checks.items if run.commit)
        pipelines = self._fetch_records(f"{self._project_path}/pipelines", "", sha=wanted.commit)
        yield from (
            (pipeline.get_text("id"), pipeline.get_text("source"))
            for pipeline in pipelines
            if pipeline.get_text("sha") == wanted.commit
        )

    def _fetch_records(self, path: str, key: str, **params: str) -> Sequence[JsonView]:
        listing = self.forge.fetch_paged_list(
            path, key, paginate_by_link_header, _MAX_RECORDS, {**params, "per_page": "100"}
        )
        if listing.is_truncated:
            raise NotServed(
                f"the commit has more than {_MAX_RECORDS} runs or jobs", hint="post the plan instead"
            )
        return listing.items


def _select_newest_record(records: Sequence[JsonView], name: str) -> JsonView | None:
    namesakes = (record for record in records if record.get_text("name") == name)
    return max(namesakes, key=lambda record: record.get_int("id") or 0, default=None)


def _extract_file(content: bytes, name: str) -> bytes:
    """GitHub serves an artifact that was uploaded with `archive: false` as the file itself."""
    if not content.startswith(_ZIP_SIGNATURE):
        return content
    try:
        with open_zip(io.BytesIO(content)) as archive, archive.open(name) as file:
            plan = file.read(MAX_RESPONSE_BYTES + 1)
    except KeyError, zipfile.BadZipFile, zlib.error, EOFError, RuntimeError:
        raise BadInput(f"the artifact has no readable {name}", hint="check `pipeline.file`") from None
    if len(plan) > MAX_RESPONSE_BYTES:
        raise BadInput(f"{name} of the artifact has more than {MAX_RESPONSE_BYTES:,} bytes")
    return plan
