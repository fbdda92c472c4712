"""The `iac_read` tool, which reads several files in one call: as they are, at a commit, or in a change."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import accumulate, groupby
from typing import Annotated

from pydantic import BaseModel, Field

from interlock.core.errors import BadInput, InterlockError, NotFound
from interlock.core.text.wording import format_count
from interlock.tools.iac.repositories.change_views import ChangeArgs, ChangeFiles, open_named_change
from interlock.tools.iac.repositories.file_selection import SelectedFiles, describe_unread_files, select_files
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.page import format_cited_path
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.repositories import NamedSource, add_source_locators, resolve_source_path
from interlock.tools.tool import Context
from interlock.tools.typed_tool import TypedResult, TypedTool

_MAX_FILES = 20
_MAX_CHARS = 15_000
_LINE_NUMBER_CHARS = 5
_LINE_RANGE_PATTERN = re.compile(r":(\d{1,9})(?:-(\d{0,9}))?(?=@|$)")


class IacReadArgs(ChangeArgs):
    """The files to read."""

    paths: list[Annotated[str, Field(min_length=1, max_length=500)]] = Field(
        min_length=1,
        max_length=_MAX_FILES,
        description="REPOSITORY/path or a glob; add :10-80 for lines, @COMMIT for an earlier or deleted file",
    )
    blame: bool = Field(False, description="also the commit that last changed each line")


class FileText(BaseModel):
    """Lines of a file. `blame` describes a commit at the first of each run of lines that it changed."""

    path: str
    start: int
    end: int
    total_lines: int
    text: str
    blame: list[tuple[int, str]] = []


class ReadReport(BaseModel):
    """The files in the order of the request."""

    files: list[FileText]


@dataclass(frozen=True)
class _OpenFile:
    source: NamedSource
    path: str
    lines: list[str]
    commit: str = ""
    start: int = 1
    end: int | None = None

    @property
    def selected_lines(self) -> list[str]:
        return self.lines[self.start - 1 : self.end]


class IacRead(TypedTool[IacReadArgs, ReadReport]):
    """Reads files of code and runbooks."""

    name = "iac_read"
    title = "Read files"
    description = (
        "Several files of code or runbooks in one call, with line numbers; also at a commit, or with blame."
    )
    systems = ("knowledge",)
    args = IacReadArgs
    data = ReadReport

    def read_data(self, args: IacReadArgs, context: Context) -> TypedResult[ReadReport]:
        """Read what can be read. The call fails only if no file can be."""
        library = require_knowledge_base(context)
        if args.change and args.blame:
            raise BadInput("the files of a change have no blame")
        change = open_named_change(args, context)
        files: list[_OpenFile] = []
        errors: list[InterlockError] = []
        for request in args.paths:
            try:
                path = _LINE_RANGE_PATTERN.sub("", request)
                whole_files = _open_change_files(change, path) if change else _open_files(library, path)
                files += _select_lines(whole_files, request)
            except InterlockError as error:
                errors.append(error)
        if not files:
            raise errors[0]
        files = list(
            {(file.source, file.path, file.commit, file.start, file.end): file for file in files}.values()
        )
        limits = [error.message for error in errors]
        if len(files) > _MAX_FILES:
            limits.append(f"{len(files) - _MAX_FILES} more files match; iac_grep lists them")
        files = files[:_MAX_FILES]
        limits += (
            change.limits if change else library.describe_old_copies(file.source.source for file in files)
        )
        texts = _fit_into_result(files, limits)
        locators = []
        for file, text in zip(files, texts, strict=True):
            locators.append(file.source.build_locator(file.path, text.start, text.end, file.commit))
            if args.blame:
                _add_blame(library, file, text, limits)
        searched_sources = library.list_named_sources() if errors else ()
        return TypedResult(
            kind="document",
            subject="",
            data=ReadReport(files=texts),
            locators=change.complete_locators(locators)
            if change
            else add_source_locators(locators, searched_sources),
            limits=tuple(limits),
            summary=format_count(len(files), "file"),
        )

    def render_data(self, report: ReadReport) -> str:
        """Render each file as its path, followed by its numbered lines."""
        return "\n".join(line for file in report.files for line in _iter_file_lines(file))


def _open_files(library: KnowledgeBase, path: str) -> list[_OpenFile]:
    try:
        return _open_current_files(library, path)
    except NotFound:
        if "@" not in path:
            raise
        return _open_earlier_files(library, *path.rsplit("@", 1))


def _open_change_files(change: ChangeFiles, path: str) -> list[_OpenFile]:
    selections = change.select_files([path])
    files = _open_selected_files(selections)
    change.limits += describe_unread_files(selections)
    return files


def _select_lines(files: list[_OpenFile], request: str) -> list[_OpenFile]:
    line_range = _LINE_RANGE_PATTERN.search(request)
    if line_range is None:
        return files
    start = max(1, int(line_range[1]))
    end = int(line_range[2]) if line_range[2] else None
    ranges = [replace(file, start=start, end=end) for file in files if file.lines[start - 1 : end]]
    if not ranges:
        raise BadInput(f"{request} selects no line: the file has {len(files[0].lines)}")
    return ranges


def _open_current_files(library: KnowledgeBase, path: str) -> list[_OpenFile]:
    exact_files = [
        _OpenFile(named, inner_path, _split_lines(text))
        for named, inner_path in resolve_source_path(library.list_named_sources(), path)
        if (text := library.read_redacted_files(named.source).texts.get(inner_path)) is not None
    ]
    return exact_files or _open_selected_files(select_files(library, [path]))


def _open_selected_files(selections: list[SelectedFiles]) -> list[_OpenFile]:
    files = [
        _OpenFile(selection.source, inner_path, _split_lines(text))
        for selection in selections
        for inner_path, text in selection.texts.items()
    ]
    if not files:
        raise NotFound("; ".join(describe_unread_files(selections)))
    return files


def _open_earlier_files(library: KnowledgeBase, path: str, revision: str) -> list[_OpenFile]:
    from interlock.index.git.redacted_versions import RedactedVersions
    from interlock.index.git.revisions import resolve_revision
    from interlock.tools.iac.repositories.git_locations import locate_in_git

    reason = ""
    for location in locate_in_git(library.list_named_sources(), path):
        try:
            sha = resolve_revision(location.repository, revision)
        except NotFound as error:
            reason = f": {error.message}"
            continue
        redactor = location.named.source.build_redactor(library.means.clean)
        versions = RedactedVersions(location.repository, redactor, location.is_visible)
        versions.add_marks(location.path, sha)
        lines = versions.read_lines(location.path, f"{sha}:{location.path}")
        if lines is not None and location.is_visible(location.path):
            return [_OpenFile(location.named, location.to_source_path(location.path), lines, sha)]
    raise NotFound(
        f"{path} cannot be read at {revision}{reason}", hint="for a file that COMMIT deleted, use @COMMIT^"
    )


def _split_lines(text: bytes) -> list[str]:
    return text.decode().removesuffix("\n").split("\n")


def _fit_into_result(files: list[_OpenFile], limits: list[str]) -> list[FileText]:
    """Share the space equally. What a short file does not need goes to the longer ones."""
    texts: dict[int, FileText] = {}
    free_chars = _MAX_CHARS - sum(len(file.source.qualify_path(file.path)) for file in files)
    for index, file in sorted(enumerate(files), key=lambda entry: sum(map(len, entry[1].selected_lines))):
        share = free_chars // (len(files) - len(texts))
        lines = file.selected_lines
        sizes = accumulate(len(line) + _LINE_NUMBER_CHARS for line in lines)
        count = max(1, sum(size <= share for size in sizes))
        text = "\n".join(lines[:count])
        free_chars -= min(share, len(text) + count * _LINE_NUMBER_CHARS)
        path = format_cited_path(file.source.qualify_path(file.path), file.commit)
        end = file.start + count - 1
        texts[index] = FileText(path=path, start=file.start, end=end, total_lines=len(file.lines), text=text)
        if count < len(lines):
            limits.append(f"not shown: {path}:{end + 1}-{file.start + len(lines) - 1}")
    return [texts[index] for index in sorted(texts)]


def _add_blame(library: KnowledgeBase, file: _OpenFile, text: FileText, limits: list[str]) -> None:
    from interlock.index.git.past_secrets import add_earlier_values
    from interlock.index.git.revisions import blame_lines, read_revisions
    from interlock.tools.iac.repositories.git_locations import locate_in_git

    try:
        location = locate_in_git([file.source], file.source.qualify_path(file.path))[0]
        if not file.commit and location.has_uncommitted_changes():
            raise BadInput("it has changes that are not committed; add @HEAD")
        repository = replace(location.repository, commit=file.commit or location.repository.commit)
        shas = blame_lines(repository, location.path, text.start, text.end)
        commits = {commit.sha: commit for commit in read_revisions(repository, list(set(shas.values())), ())}
        redact = location.named.source.build_redactor(library.means.clean)
        add_earlier_values(redact, repository, {repository.commit, *commits}, location.is_visible)
    except InterlockError as error:
        limits.append(f"no blame for {text.path}: {error.message}")
        return
    for sha, numbers in groupby(sorted(shas), shas.__getitem__):
        description = sha[:12]
        commit = commits.pop(sha, None)
        if commit and any(location.is_visible(change.path) for change in commit.changes):
            subject = redact(commit.message).partition("\n")[0]
            description += f" {commit.when.date()} {commit.author}: {subject}"
        text.blame.append((next(numbers), description))


def _iter_file_lines(file: FileText) -> Iterator[str]:
    yield f"{file.path}:{file.start}-{file.end} of {format_count(file.total_lines, 'line')}"
    commits = dict(file.blame)
    for number, line in enumerate(file.text.split("\n"), file.start):
        if number in commits:
            yield f"@{commits[number]}"
        if line.strip():
            yield f"{number} {line}"


TOOL = IacRead()
