"""Gives the approvals side its edits and previews. The renderers load on first use."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from interlock.core.expiring_cache import ExpiringCache
from interlock.tools.edits import RepositoryEditor

if TYPE_CHECKING:
    from interlock.approvals.framework.repositories import Forges, Repository
    from interlock.core.drafts.model import Draft
    from interlock.core.drafts.preview import AddressChange, ChangePreview
    from interlock.core.policy.source_access import SourceFiles
    from interlock.tools.terraform.workspaces import Workspaces

_MAX_CACHED_PREVIEWS = 32


class PreviewingEditor(RepositoryEditor):
    """The `SourceEditor` that approvals use. It caches previews, because a change is previewed several times."""

    def __init__(self, workspaces: Workspaces | None = None) -> None:
        super().__init__(workspaces)
        self._get_cached_previews = ExpiringCache[dict[str, "ChangePreview"]](dict)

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
        from interlock.tools.drafts.approval_check import check_and_preview_draft

        key = repr((repository.forge, repository.name, commit, draft, environments, source_files, namespace))
        cached_previews = self._get_cached_previews()
        preview = cached_previews.get(key) or check_and_preview_draft(
            repository.fetch_snapshot(commit),
            draft,
            redact=forges.redact_for_publishing,
            environments=environments,
            workspaces=self._workspaces,
            source_files=source_files,
            namespace=namespace,
        )
        if len(cached_previews) >= _MAX_CACHED_PREVIEWS:
            cached_previews.clear()
        cached_previews[key] = preview
        return preview

    def find_address_change(
        self, path: str, before: bytes | None, after: bytes | None, forges: Forges
    ) -> AddressChange | None:
        """Return who is added to or removed from a file. See `SourceEditor`."""
        from interlock.tools.drafts.editing.files import ChangedFile

        return ChangedFile.from_contents(
            path, before, after, forges.redact_for_publishing
        ).find_address_change()
