"""The functions that run in the confined process. The approvals side names them, and never imports them."""

from __future__ import annotations

import time
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import override

from interlock.approvals.pull_requests.forges.archive import unpack_snapshot
from interlock.approvals.pull_requests.repositories import (
    FileVersions,
    RepositoryArchive,
    compute_git_blob_hash,
)
from interlock.core.drafts.model import Draft
from interlock.core.drafts.preview import AddressChange, ChangePreview
from interlock.core.formats.file_tree import Files
from interlock.core.policy.source_access import SourceFiles
from interlock.core.process.confined_calls import ask_parent
from interlock.tools.iac.drafts.confined.handlers import TerraformCode
from interlock.tools.iac.edits.model import CheckedEdit, EditSearch
from interlock.tools.iac.rendering.settings import RenderingSettings
from interlock.tools.iac.terraform.loaded_workspace import Permit, Workspace
from interlock.tools.iac.terraform.run.model import PlanResult, Runner, TerraformRun, ValidationResult
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.state_places import StatePlace
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.sources.upstream.fetcher import FetchedPackage
from interlock.tools.sources.upstream.packages import Package, PackageRequest


def preview_draft(
    *,
    archive: RepositoryArchive,
    draft: Draft,
    environments: list[str] | None,
    source_files: list[SourceFiles],
    namespace: str,
    settings: RenderingSettings,
    can_fetch: bool,
) -> ChangePreview:
    from interlock.tools.iac.drafts.approval_check import check_and_preview_draft
    from interlock.tools.iac.rendering.basis.setup import EvaluationSetup
    from interlock.tools.sources.upstream.session import UpstreamSession

    redact = lru_cache(maxsize=1024)(_redact_text)
    session = UpstreamSession(_ParentFetcher(), redact) if can_fetch else None
    return check_and_preview_draft(
        unpack_snapshot(archive),
        draft,
        redact=redact,
        environments=environments,
        workspaces=_open_workspaces(),
        source_files=source_files,
        namespace=namespace,
        setup=EvaluationSetup(session, settings),
    )


def find_edit(archive: RepositoryArchive, search: EditSearch) -> tuple[CheckedEdit, str]:
    """Return the edit, and Git's hash of the file before it. For Terraform code, also try to review the plan."""
    from interlock.tools.iac.edits.manifests import build_manifest_edit

    snapshot = unpack_snapshot(archive)
    if search.terraform:
        from interlock.tools.iac.edits.inputs import compute_terraform_inputs_digest
        from interlock.tools.iac.edits.plan_review import attach_plan_review
        from interlock.tools.iac.edits.terraform import build_terraform_edit

        root = search.terraform
        checked_edit = build_terraform_edit(
            snapshot, root=root, subject=search.subject, changes=search.changes
        )
        checked_edit = attach_plan_review(checked_edit, snapshot, root, _open_workspaces())
        checked_edit = replace(checked_edit, inputs=compute_terraform_inputs_digest(root, snapshot))
    else:
        delivery, *other_deliveries = search.deliveries
        checked_edit = build_manifest_edit(
            snapshot,
            archive.repository,
            delivery,
            search.subject,
            search.changes,
            other_deliveries=other_deliveries,
        )
    checked_edit = _hide_declared_copies(checked_edit, snapshot.files)
    return checked_edit, compute_git_blob_hash(snapshot.files[checked_edit.edit.path])


def _hide_declared_copies(checked_edit: CheckedEdit, files: Files) -> CheckedEdit:
    """The card quotes each edited line whole. The bytes to commit stay as they are."""
    from interlock.index.declared_secrets import collect_tree_secrets
    from interlock.index.sensitive_values import SensitiveNames

    secrets = collect_tree_secrets(files, SensitiveNames())
    splices = tuple(
        replace(splice, old=secrets.hide_copies(splice.old), new=secrets.hide_copies(splice.new))
        for splice in checked_edit.edit.splices
    )
    return replace(checked_edit, edit=replace(checked_edit.edit, splices=splices))


def list_address_changes(files: list[FileVersions]) -> list[AddressChange]:
    from interlock.tools.iac.drafts.editing.files import ChangedFile

    changed_files = [ChangedFile.from_contents(*versions, _redact_text) for versions in files]
    return [change for file in changed_files if (change := file.find_address_change())]


def _redact_text(text: str) -> str:
    return ask_parent("redact_text", str, content=text.encode(errors="replace"))


def _open_workspaces() -> Workspaces:
    return _ParentWorkspaces(ask_parent("describe_workspaces", TerraformSettings))


class _ParentFetcher:
    def timer(self) -> float:
        return time.time()

    def locate_package(self, request: PackageRequest) -> tuple[str, bool]:
        return ask_parent("locate_package", tuple[str, bool], kind=type(request).__name__, fields=request)

    def fetch_package(self, request: PackageRequest) -> FetchedPackage:
        return FetchedPackage(
            ask_parent("fetch_package", Package, kind=type(request).__name__, fields=request)
        )


class _ParentRunner:
    def make_plan(self, job: TerraformRun) -> PlanResult:
        return ask_parent("plan_code", PlanResult, code=TerraformCode.from_job(job))

    def try_plan(self, job: TerraformRun) -> None:
        self.make_plan(job)

    def validate_configuration(self, job: TerraformRun) -> ValidationResult:
        return ask_parent("validate_code", ValidationResult, code=TerraformCode.from_job(job))


class _ParentWorkspaces(Workspaces):
    @override
    def create_runner(self, *, is_draft: bool = False) -> Runner:
        return _ParentRunner()

    @override
    def list_state_places(self) -> list[StatePlace]:
        return ask_parent("list_state_places", list[StatePlace])

    @override
    def load_local_files(self, name: str, *, with_modules: bool = True) -> Workspace:
        return _load_workspace(name, is_for_run=False)

    @override
    def open_workspace(
        self, name: str, *, with_state: bool = True, permit: Permit = lambda _: None
    ) -> Workspace:
        return _load_workspace(name, is_for_run=True)


def _load_workspace(name: str, *, is_for_run: bool) -> Workspace:
    code, reason, gaps = ask_parent(
        "load_workspace", tuple[TerraformCode, str, tuple[str, ...]], name=name, is_for_run=is_for_run
    )
    return Workspace(
        name, Path(), Path(code.folder), code.build_job(), missing_state_reason=reason, gaps=gaps
    )
