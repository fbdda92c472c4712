"""Collects the edits of one draft, and checks each file's result."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from posixpath import basename, join

from interlock.core.drafts.model import (
    EXECUTABLE_MODE,
    MAX_DRAFT_CHARS,
    MAX_DRAFT_FILES,
    Draft,
    DraftFile,
    FileMode,
    Hunk,
    RevertedRange,
    apply_draft,
    apply_hunks,
)
from interlock.core.errors import BadInput
from interlock.index.source_redactor import SourceRedactor
from interlock.tools.iac.drafts.editing.files import ChangedFile, redact_file
from interlock.tools.iac.drafts.editing.repository import DraftRepository
from interlock.tools.iac.drafts.editing.typed_addresses import TypedAddresses
from interlock.tools.iac.drafts.editing.view import FileView, require_distinct_addresses, require_same_secrets


class DraftBuilder:
    """The edits so far. All of them refer to the unchanged files."""

    def __init__(self, repository: DraftRepository, addresses: TypedAddresses) -> None:
        self._addresses = addresses
        self.repository = repository
        self._views: dict[str, FileView] = {}
        self._hunks: dict[str, list[Hunk]] = {}
        self._deleted_paths: set[str] = set()
        self._modes: dict[str, FileMode] = {}

    def open_file(self, path: str) -> FileView:
        if path not in self._views:
            self._views[path] = self.repository.open_file(path)
        return self._views[path]

    def change_file(self, path: str, hunks: Sequence[Hunk]) -> None:
        self._hunks.setdefault(path, []).extend(hunks)
        if (
            sum(len(hunk.text) for file_hunks in self._hunks.values() for hunk in file_hunks)
            > MAX_DRAFT_CHARS
        ):
            raise BadInput(f"a draft writes at most {MAX_DRAFT_CHARS:,} characters", hint="split the change")

    def add_file(self, path: str, text: str) -> None:
        if self.repository.is_empty_file(path):
            self.open_file(path)
        else:
            self.repository.require_new_path(path)
        if path in self._hunks:
            raise BadInput(f"{path} is added twice")
        self.change_file(path, [Hunk(start=0, end=0, text=text)])

    def delete_file(self, path: str) -> None:
        self.open_file(path)
        self._deleted_paths.add(path)

    def set_mode(self, path: str, mode: FileMode) -> None:
        self._modes[path] = mode

    def keep_mode_of_moved_file(self, path: str, text: str) -> None:
        """Make a new file executable if it replaces an executable one: same name, same text, or both scripts."""
        for old_path in sorted(self._deleted_paths):
            old_text = self._views[old_path].text
            are_scripts = text.startswith("#!") and old_text.startswith("#!")
            is_moved = are_scripts or text == old_text or basename(path) == basename(old_path)
            if is_moved and path not in self._views and self.repository.is_executable(old_path):
                self.set_mode(path, EXECUTABLE_MODE)

    def build_draft(self, reverts: RevertedRange | None = None) -> tuple[Draft, list[ChangedFile]]:
        """Return the draft and its files in the same order. Raises BadInput or pydantic's ValidationError."""
        if conflicts := self._deleted_paths & self._hunks.keys():
            raise BadInput(f"{min(conflicts)} is both edited and deleted")
        entries = [self._build_file(path) for path in sorted({*self._hunks, *self._deleted_paths})]
        git = self.repository.git
        draft = Draft(
            repository=self.repository.find_address(),
            base_commit=git.commit if git else "",
            files=tuple(file for file, _ in entries),
            reverts=reverts if len(entries) > MAX_DRAFT_FILES else None,
        )
        apply_draft(
            draft, {file.path: change.before for file, change in entries if change.before is not None}
        )
        return draft, [change for _, change in entries]

    def _build_file(self, path: str) -> tuple[DraftFile, ChangedFile]:
        repository_path = join(self.repository.prefix, path)
        redact = self.repository.redact_source
        view = self._views.get(path) or FileView(path, b"", b"")
        if path in self._deleted_paths:
            return DraftFile.from_deletion(repository_path, view.content), ChangedFile.from_contents(
                path, view.content, None, redact
            )
        content = view.content if path in self._views else None
        hunks = sorted(self._hunks[path], key=lambda hunk: (hunk.start, hunk.end))
        file = DraftFile.from_hunks(repository_path, content, hunks, self._modes.get(path))
        new_content = apply_hunks(view.content, hunks)
        change = ChangedFile.from_contents(path, content, new_content, redact)
        if redact.declared_secrets.has_file(path):
            change = _show_written_values(change, hunks, redact)
        require_distinct_addresses(view, hunks, self._addresses.is_typed)
        require_same_secrets(
            view, FileView(path, new_content, change.redacted_after), hunks, self._addresses.is_typed
        )
        return file, change


def _show_written_values(change: ChangedFile, hunks: Sequence[Hunk], redact: SourceRedactor) -> ChangedFile:
    """A Secret's file also holds settings. A value that the draft writes whole is redacted as in any other file."""
    content = change.after or b""
    view = FileView(change.path, content, change.redacted_after)
    ordinary_view = FileView(change.path, content, redact_file(change.path, content, redact.redact_text))
    ordinary_lines = ordinary_view.text.split("\n")
    is_written = bytearray(len(change.before or b""))
    for hunk in reversed(hunks):
        is_written[hunk.start : hunk.end] = [True] * len(hunk.text.encode())
    lines = view.text.split("\n")
    for number, start, end in view.iter_hidden_ranges():
        if all(is_written[start:end]):
            lines[number - 1] = ordinary_lines[number - 1]
    return replace(change, redacted_after="\n".join(lines).encode())
