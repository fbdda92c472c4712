"""The result of `iac_draft`, and what a conversation adds to a call of it."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from interlock.core.drafts.model import Draft
from interlock.core.drafts.preview import ChangePreview
from interlock.core.text.wording import format_count
from interlock.tools.iac.drafts.findings import ChangeChecks
from interlock.tools.typed_tool import ToolData

if TYPE_CHECKING:
    from interlock.tools.knowledge.folders import KnowledgeSource

DRAFT_TOOL = "iac_draft"


class DraftReport(ToolData):
    """A draft as people see it. `patch` is for `git apply`. `notes` say why it cannot become a pull request."""

    title: str = ""
    repository: str = ""
    environments: tuple[str, ...] = ()
    preview: ChangePreview = ChangePreview()
    checks: ChangeChecks = ChangeChecks()
    patch: str = ""
    notes: tuple[str, ...] = ()

    @property
    def heading(self) -> str:
        return f"Draft for {self.repository}: {self.title} ({format_count(len(self.preview.files), 'file')}, not applied)"

    @property
    def patch_refusal(self) -> str:
        """Why there is no patch, or ''. A patch that is only a comment holds the reason."""
        return self.patch[2:].strip() if self.patch.startswith("# ") and self.patch.count("\n") <= 1 else ""

    def iter_diff_lines(self) -> Iterator[str]:
        for file in self.preview.files:
            yield f"{file.operation} {file.path}"
            yield from file.diff.removesuffix("\n").split("\n")

    def iter_lines(self) -> Iterator[str]:
        yield self.heading
        yield from self.notes
        yield from self.checks.iter_lines()
        yield from self.preview.iter_effect_lines()
        yield from self.iter_diff_lines()


class DraftConversation(ABC):
    """The backend of a call that a language model makes for a person."""

    @abstractmethod
    def select_named_environments(self, environments: Sequence[str]) -> list[str]:
        """Return the environments that the person's own words name."""

    @abstractmethod
    def check_new_text(
        self,
        text: str,
        repository: str,
        source: KnowledgeSource,
        files: Mapping[str, bytes],
        *,
        commit_message: str,
    ) -> set[str]:
        """Return the origins that the text copies from. Raises PolicyDenied if a reader may not see one.

        What `files` or `commit_message` hold is not copied: both must come from the repository itself.
        """

    @abstractmethod
    def keep_draft(self, draft: Draft, report: DraftReport, origins: set[str]) -> None:
        """Keep the exact draft for the answer. Evidence cannot carry it, because evidence is redacted again."""
