"""Gives the approvals side its edits and previews, without parsing a draft or an archive in its process.

`confined/jobs.py` computes them in a confined process, which may call only `confined/handlers.py`.
"""

from __future__ import annotations

import threading
from collections.abc import Sequence
from typing import TYPE_CHECKING

from cachetools import TTLCache

from interlock.approvals.pull_requests.repositories import FileVersions, Forges, Repository, SourceEdit
from interlock.core.content_cache import compute_content_key
from interlock.core.drafts.preview import AddressChange, ChangePreview
from interlock.core.process.confined_calls import CONFINED_CALLER, ConfinedCaller, Handler
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces

if TYPE_CHECKING:
    from interlock.core.clusters.gitops_site import GitOpsSite
    from interlock.core.clusters.object_diff import FieldChange
    from interlock.core.clusters.objects import KubeObject
    from interlock.core.drafts.model import Draft
    from interlock.core.policy.source_access import SourceFiles
    from interlock.tools.iac.drafts.confined.handlers import PackageHandlers
    from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups

_JOBS_MODULE = "interlock.tools.iac.drafts.confined.jobs"
_MAX_CACHED_ANSWERS = 32
_CACHE_SECONDS = 300


class PreviewingEditor:
    """The `SourceEditor` that approvals use.

    It caches answers, because a change is previewed several times. They expire, because a plan also depends on
    the Terraform state.
    """

    def __init__(
        self,
        workspaces: Workspaces | None = None,
        setups: EvaluationSetups | None = None,
        caller: ConfinedCaller = CONFINED_CALLER,
    ) -> None:
        self._workspaces = workspaces or Workspaces(TerraformSettings.model_validate({}))
        self._setups = setups
        self._caller = caller
        self._lock = threading.Lock()
        self._edits = TTLCache[str, SourceEdit](_MAX_CACHED_ANSWERS, _CACHE_SECONDS)
        self._previews = TTLCache[str, tuple[ChangePreview, "PackageHandlers | None"]](
            _MAX_CACHED_ANSWERS, _CACHE_SECONDS
        )
        self._address_changes = TTLCache[str, list[AddressChange]](_MAX_CACHED_ANSWERS, _CACHE_SECONDS)

    def find_source_edit(
        self, site: GitOpsSite, subject: KubeObject, changes: Sequence[FieldChange], forges: Forges
    ) -> SourceEdit:
        """Find the repository and the commit here, and let the confined process search their files."""
        from interlock.tools.iac.drafts.confined.handlers import TerraformHandlers
        from interlock.tools.iac.edits.model import CheckedEdit
        from interlock.tools.iac.edits.tracing import build_edit_job_for_object

        job = build_edit_job_for_object(site, subject, changes, forges)
        with self._lock:
            cached_edit = self._edits.get(job.cache_key)
        if cached_edit:
            return cached_edit
        handlers = _list_rendering_handlers(forges)
        if root := job.search.terraform:
            redact = forges.redact_for_publishing
            handlers += TerraformHandlers(
                self._workspaces, redact, edited_workspace=root.workspace
            ).list_handlers()
        with job.repository.open_archive(job.commit) as archive:
            checked_edit, blob = self._caller.call_function(
                f"{_JOBS_MODULE}:find_edit",
                tuple[CheckedEdit, str],
                handlers,
                archive=archive,
                search=job.search,
            )
        edit = SourceEdit(
            repository=job.repository,
            base=job.base_branch,
            commit=job.commit,
            path=checked_edit.edit.path,
            blob=blob,
            splices=checked_edit.edit.splices,
            checks=checked_edit.checks,
            gaps=(*job.gaps, *checked_edit.gaps),
            inputs=checked_edit.inputs,
            findings=checked_edit.findings,
        )
        with self._lock:
            self._edits[job.cache_key] = edit
        return edit

    def preview_draft(
        self,
        repository: Repository,
        commit: str,
        draft: Draft,
        *,
        environments: Sequence[str] | None,
        forges: Forges,
        source_files: Sequence[SourceFiles] = (),
        namespace: str = "",
    ) -> ChangePreview:
        """Check a draft and compute its preview. See `SourceEditor`."""
        from interlock.tools.iac.drafts.confined.handlers import PackageHandlers, TerraformHandlers
        from interlock.tools.iac.rendering.settings import RenderingSettings

        key = repr((repository.forge, repository.name, commit, draft, environments, source_files, namespace))
        with self._lock:
            cached_preview, packages = self._previews.get(key, (None, None))
        with self._caller.confine_parsers():
            # The signature covers the digests of the packages, so a cached preview must not hide a new one.
            if cached_preview and (packages is None or packages.confirms_answers()):
                return cached_preview
        handlers = _list_rendering_handlers(forges)
        handlers += TerraformHandlers(self._workspaces, forges.redact_for_publishing).list_handlers()
        settings = RenderingSettings()
        if self._setups:
            settings = self._setups.settings.get_section(RenderingSettings)
            if fetcher := self._setups.get_approval_fetcher():
                packages = PackageHandlers(fetcher)
                handlers += packages.list_handlers()
        with repository.open_archive(commit) as archive:
            preview = self._caller.call_function(
                f"{_JOBS_MODULE}:preview_draft",
                ChangePreview,
                handlers,
                archive=archive,
                draft=draft,
                environments=environments,
                source_files=source_files,
                namespace=namespace,
                settings=settings,
                can_fetch=packages is not None,
            )
        with self._lock:
            self._previews[key] = preview, packages
        return preview

    def list_file_owners(self, repository: Repository, commit: str, paths: Sequence[str]) -> Sequence[str]:
        """Return the teams of the files. A forge's user names say nothing about our people, so they are left out."""
        from interlock.tools.iac.repositories.codeowners import (
            GITEA_RULE_FILE_LOCATIONS,
            RULE_FILE_LOCATIONS,
            find_owner_rules,
            list_gitea_owners,
        )

        is_gitea = repository.settings.kind == "gitea"
        for location in GITEA_RULE_FILE_LOCATIONS if is_gitea else RULE_FILE_LOCATIONS:
            text = repository.fetch_file(commit, location)
            if not text:
                continue
            if is_gitea:
                owners = list_gitea_owners(text.decode(errors="replace"), paths)
            else:
                rules = [rule for path in paths for rule in find_owner_rules({location: text}, path)]
                owners = [owner for rule in rules for owner in rule.owners]
            return sorted({owner for owner in owners if owner.startswith("@") and "/" in owner})
        return ()

    def list_address_changes(self, files: Sequence[FileVersions], forges: Forges) -> Sequence[AddressChange]:
        """Return who is added to or removed from the files. See `SourceEditor`."""
        contents = [content for _, *versions in files for content in versions if content]
        if not any(b"@" in content or b"%" in content for content in contents):  # a URL writes @ as %40
            return ()
        key = compute_content_key(repr(files)).hex()
        with self._lock:
            changes = self._address_changes.get(key)
        if changes is None:
            handlers = _list_rendering_handlers(forges)
            changes = self._caller.call_function(
                f"{_JOBS_MODULE}:list_address_changes", list[AddressChange], handlers, files=files
            )
            with self._lock:
                self._address_changes[key] = changes
        return changes


def _list_rendering_handlers(forges: Forges) -> list[Handler]:
    from interlock.tools.iac.drafts.confined.handlers import RenderingHandlers

    return RenderingHandlers(forges.redact_for_publishing).list_handlers()
