"""Data types of the runbook checks: pages, alert rules, findings and reports."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath
from typing import Literal

Check = Literal[
    "front-matter", "owner", "review", "alert", "command", "link", "action", "old-review", "gone", "code-changed",
    "pages",
]  # fmt: skip


@dataclass(frozen=True, order=True)
class LintFinding:
    """A problem in a page, with its location and a hint for fixing it. A `line` of 0 means the whole page."""

    page: str
    line: int
    check: Check
    message: str
    hint: str = ""


@dataclass(frozen=True)
class Command:
    """A command in a fenced code block, with its arguments and the number of its first line."""

    line: int
    argv: tuple[str, ...]


@dataclass(frozen=True)
class RunbookPage:
    """A page in a knowledge folder.

    `folder` is the folder on disk, and `path` is relative to that folder.
    """

    folder: Path
    path: str
    lines: tuple[str, ...]
    title: str = ""
    headings: tuple[str, ...] = ()
    alerts: tuple[str, ...] = ()
    actions: tuple[str, ...] = ()
    owner: str = ""
    last_reviewed: str = ""
    notes: tuple[str, ...] = ()
    has_owner: bool = False
    is_markdown: bool = True
    is_prose: bool = True
    code_blocks: tuple[range, ...] | None = None
    """The line numbers of each code block with its opening line, in a format without fences."""

    @property
    def stem(self) -> str:
        """The file name without its extensions, such as `.md` or `.html.md.erb`."""
        return PurePosixPath(self.path.removesuffix(".erb")).stem.removesuffix(".html")

    @property
    def is_runbook(self) -> bool:
        """Whether the page is a runbook, rather than a file that describes the folder, such as a README."""
        return self.stem.casefold() not in NON_RUNBOOK_FILE_STEMS


NON_RUNBOOK_FILE_STEMS = frozenset(
    {"readme", "index", "_index", "contributing", "changelog", "license", "security", "summary",
     "code_of_conduct", "governance", "maintainers", "codeowners"}
)  # fmt: skip


@dataclass(frozen=True)
class AlertRule:
    """An alert from a Prometheus rule file or a monitor. `runbook` is the value of its runbook annotation."""

    name: str
    location: str
    line: int = 0
    runbook: str = ""


@dataclass(frozen=True)
class FolderContents:
    """The pages, alert rules and file paths that were read from the knowledge folders."""

    pages: tuple[RunbookPage, ...]
    rules: tuple[AlertRule, ...]
    files: frozenset[str]
    notes: tuple[str, ...] = ()


@dataclass(frozen=True)
class LintReport:
    """The findings of a check, the reasons why parts were not checked, and counts of the checked items."""

    findings: tuple[LintFinding, ...]
    unchecked: tuple[str, ...] = ()
    checked_counts: dict[str, int] = field(default_factory=dict)
