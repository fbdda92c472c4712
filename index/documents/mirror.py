"""Mirrors the pages of a remote source as files, so that they are searched, read and cited like other files.

Pages are stored in one folder per audience, which is the set of groups that may read them.

Guarantees: a page is not read again if its revision, title, audience and converter are unchanged. A page that
was deleted remotely is deleted here. If a page's audience changes, the page is removed from its old folder before
it is written to the new one. Nothing is removed if the listing fails, or if it is empty although pages are
stored. Written files stay valid if the process dies: the next run continues from there and removes folders
that the state file does not list.
"""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import sys
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from interlock.core.cancellation import Stopped, iter_until_stopped
from interlock.core.errors import BadInput, InterlockError, StoreFailed, Unreachable
from interlock.core.extensions.extras import build_missing_extra_error
from interlock.core.extensions.installation import Installation
from interlock.core.formats.text_file import read_modification_time
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import format_count
from interlock.index.documents.model import (
    Audience,
    PageSource,
    RemotePage,
    RemoteSourceConfig,
    build_page_file_name,
    build_page_folder_name,
)
from interlock.index.store.lock import build_file_lock
from interlock.index.store.schema import hash_indexing_code

_PAGES_PER_BATCH = 20
_STATE_SAVE_DIVISOR = 10
"""The state file is saved when a tenth of its pages are new. Saving it every time would take quadratic time.
"""
_MAX_CONSECUTIVE_FAILURES = 3
"""If the first pages of a batch fail this many times in a row, the whole source counts as unreadable."""
_STATE_FILE, _COMPLETE_MARKER_FILE = "pages.json", "whole"
"""The file that lists the stored pages, and the marker file that shows that every page was read once."""


@dataclass(frozen=True)
class AudienceFolder:
    """A folder of pages that the same groups may read.

    If `audience` is empty, everybody who may read the source may read them.
    """

    path: Path
    audience: Audience


@dataclass(frozen=True)
class _StoredPage:
    """The revision and file path of a mirrored page."""

    revision: str
    file: str

    @property
    def folder(self) -> str:
        """The page's folder, which is inside the folder for the groups that may read the page."""
        return self.file.rpartition("/")[0]


@dataclass(frozen=True)
class Mirror:
    """The folders of mirrored pages (`shelves`), with messages about pages that could not be read.

    `omission_notes` report pages that nobody may see. Show these notes only to the operator.
    """

    shelves: Sequence[AudienceFolder]
    problems: Sequence[str] = ()
    omission_notes: Sequence[str] = ()
    is_stale: bool = False


def open_page_mirror(source: RemoteSourceConfig, cache_dir: Path) -> Mirror:
    """Fetch the changes of a remote source, and return its mirrored pages.

    Pages are stored in `cache_dir` between runs.

    If nothing is stored yet, raises BadInput if the reader or its settings cannot be used, and Unreachable if
    the source cannot be read. Otherwise these failures are reported in the result's `problems`. Raises
    StoreFailed if the pages cannot be stored.
    """
    mirror_dir = build_mirror_dir_path(source, cache_dir)
    try:
        mirror_dir.mkdir(parents=True, exist_ok=True, mode=0o700)
        with build_file_lock(mirror_dir / "lock"):
            has_stored_state = (mirror_dir / _STATE_FILE).is_file()
            sync_report = _sync_mirror_and_report_problems(
                source, mirror_dir, has_stored_state=has_stored_state
            )
    except OSError as error:
        raise StoreFailed(
            f"no pages of {source.label} can be stored in {mirror_dir.parent}: {error.strerror}"
        ) from None
    return replace(sync_report, shelves=_list_audience_folders(mirror_dir))


def read_partial_mirror(source: RemoteSourceConfig, cache_dir: Path) -> Mirror:
    """Return the pages that are stored now, also during the first fetch."""
    mirror_dir = build_mirror_dir_path(source, cache_dir)
    is_complete = (mirror_dir / _COMPLETE_MARKER_FILE).exists()
    progress_message = f"{source.label} is being read for the first time: {format_count(len(_load_mirror_state(mirror_dir)[0]), 'page')} so far"
    audience_folders = [
        audience_folder
        for audience_folder in _list_audience_folders(mirror_dir)
        if audience_folder.path.is_dir()
    ]
    return Mirror(audience_folders, [] if is_complete else [progress_message])


def read_sync_time(mirror_dir: Path) -> float:
    """Return the Unix time at which the last whole fetch ended, or 0 if none has."""
    return read_modification_time(mirror_dir / _COMPLETE_MARKER_FILE)


def read_state_time(mirror_dir: Path) -> float:
    """Return the Unix time at which the list of pages was last written, or 0."""
    return read_modification_time(mirror_dir / _STATE_FILE)


def build_mirror_dir_path(source: RemoteSourceConfig, cache_dir: Path) -> Path:
    key = json.dumps([source.reader, source.settings, source.label], sort_keys=True)
    return cache_dir / "documents" / hashlib.sha256(key.encode()).hexdigest()[:16]


def _list_audience_folders(mirror_dir: Path) -> list[AudienceFolder]:
    return [
        AudienceFolder(mirror_dir / name, tuple(groups))
        for name, groups in _load_mirror_state(mirror_dir)[1].items()
    ]


def _sync_mirror_and_report_problems(
    source: RemoteSourceConfig, mirror_dir: Path, *, has_stored_state: bool
) -> Mirror:
    try:
        omitted_count, unread_count = sync_pages_to_disk(_create_page_source(source), mirror_dir)
        omission_note = (
            f"{source.label}: {format_count(omitted_count, 'page')} left out: no group may read them"
        )
        problem = f"{source.label}: {format_count(unread_count, 'page')} could not be read, and will be asked for again"
        return Mirror((), [problem] if unread_count else [], [omission_note] if omitted_count else [])
    except Stopped:
        raise
    except BadInput as error:
        failure: InterlockError = error
    except Exception as error:  # each reader raises its own client's exceptions
        reason = error.message if isinstance(error, InterlockError) else f"{type(error).__name__}: {error}"
        hint = "check the source's settings, and the variables its secrets name"
        failure = Unreachable(
            f"{source.label} cannot be read: {_redact_error_message(reason, source)}", hint=hint
        )
    if not has_stored_state:
        raise failure
    return Mirror((), [f"{failure.message}; shown as it was read last"], is_stale=True)


def sync_pages_to_disk(source: PageSource, mirror_dir: Path) -> tuple[int, int]:
    """Bring the mirrored files up to date.

    Return the number of pages omitted because nobody may see them, and the number of pages that could not be
    read.

    Raises Unreachable if the source lists no pages although some are stored. That more often means lost
    permissions than an empty wiki.
    """
    stored_pages, audience_folders = _load_mirror_state(mirror_dir)
    listed_pages = {page.id: page for page in iter_until_stopped(source.list_pages())}
    if stored_pages and not listed_pages:
        raise Unreachable("it lists no page any more")
    visible_pages = {page_id: page for page_id, page in listed_pages.items() if page.audience is not None}
    audience_folders = {
        _build_audience_folder_name(page.audience or ()): list(page.audience or ())
        for page in visible_pages.values()
    } | audience_folders
    stored_pages = {
        page_id: stored_page
        for page_id, stored_page in stored_pages.items()
        if page_id in visible_pages and stored_page.folder == _build_page_folder_path(visible_pages[page_id])
    }
    _remove_stale_page_folders(mirror_dir, {stored_page.folder for stored_page in stored_pages.values()})
    _save_mirror_state(mirror_dir, stored_pages, audience_folders)
    changed_pages = [
        page
        for page_id, page in visible_pages.items()
        if page_id not in stored_pages or stored_pages[page_id] != _build_stored_page_record(page)
    ]
    unsaved_count = 0
    try:
        for start in range(0, len(changed_pages), _PAGES_PER_BATCH):
            for page, text in _fetch_readable_page_texts(
                source, changed_pages[start : start + _PAGES_PER_BATCH]
            ):
                _write_page_file(mirror_dir / _build_stored_page_record(page).file, page, text)
                stored_pages[page.id] = _build_stored_page_record(page)
                unsaved_count += 1
            if unsaved_count * _STATE_SAVE_DIVISOR >= len(stored_pages):
                _save_mirror_state(mirror_dir, stored_pages, audience_folders)
                unsaved_count = 0
    finally:
        _save_mirror_state(mirror_dir, stored_pages, audience_folders)
    (mirror_dir / _COMPLETE_MARKER_FILE).touch()
    unread_count = sum(
        stored_pages.get(page_id) != _build_stored_page_record(page)
        for page_id, page in visible_pages.items()
    )
    return len(listed_pages) - len(visible_pages), unread_count


def _fetch_readable_page_texts(
    source: PageSource, pages: Sequence[RemotePage]
) -> list[tuple[RemotePage, str]]:
    """Fetch the text of the pages. If the batch fails, fetch them one by one and skip the unreadable ones.

    Re-raises the source's error if the first few pages all fail.
    """
    try:
        return list(iter_until_stopped(source.fetch_page_texts(pages)))
    except Stopped:
        raise
    except Exception:  # each reader raises its own client's exceptions
        if len(pages) == 1:
            raise
    page_texts: list[tuple[RemotePage, str]] = []
    for attempt_count, page in enumerate(pages, start=1):
        try:
            page_texts += _fetch_readable_page_texts(source, [page])
        except Stopped:
            raise
        except Exception:
            # The source is unavailable.
            if attempt_count >= min(_MAX_CONSECUTIVE_FAILURES, len(pages)) and not page_texts:
                raise
    return page_texts


def _remove_stale_page_folders(mirror_dir: Path, current_folders: Collection[str]) -> None:
    """Remove every page folder that is not in `current_folders`.

    Such folders belong to deleted or moved pages, or remain from an interrupted run.
    """
    for folder in mirror_dir.glob("for-*/*"):
        if folder.relative_to(mirror_dir).as_posix() not in current_folders:
            shutil.rmtree(folder)


def _create_page_source(source: RemoteSourceConfig) -> PageSource:
    """Create the reader for a remote source from its settings and from its secrets in the environment."""
    missing_variables = [variable for variable in source.secrets.values() if not os.environ.get(variable)]
    if missing_variables:
        raise BadInput(
            f"{source.label}: the variable {missing_variables[0]} is not set",
            hint="it holds the source's secret",
        )
    secrets = {argument: os.environ[variable] for argument, variable in source.secrets.items()}
    arguments = {**source.settings, **secrets}
    try:
        if source.reader == "confluence":
            from interlock.index.documents.confluence import ConfluencePages
            from interlock.index.documents.confluence_cloud import ConfluenceCloudPages, should_use_cloud_api
            from interlock.index.documents.connection_settings import pop_connection_settings

            connection = pop_connection_settings(arguments)
            return (ConfluenceCloudPages if should_use_cloud_api(arguments) else ConfluencePages)(
                arguments, connection
            )
        if source.reader == "notion":
            from interlock.index.documents.notion import NotionPages

            return NotionPages(arguments)
        from interlock.index.documents.generic_reader import ReaderPages
        from interlock.index.documents.sharepoint import SharePointPages, is_sharepoint_library

        if is_sharepoint_library(source.reader, arguments):
            return SharePointPages(arguments)
        return ReaderPages(source.reader, arguments)
    except ImportError as error:
        package = "llama-index-readers-" + source.reader.removeprefix("llama_index.readers.").split(".")[0]
        raise build_missing_extra_error(error) or BadInput(
            f"the reader of {source.label} is not installed",
            hint=Installation.from_running_process().format_add_package_command(package.replace("_", "-")),
        ) from None
    except (TypeError, ValueError) as error:
        raise BadInput(
            f"{source.label}: {_redact_error_message(str(error), source)}", hint="see the reader's arguments"
        ) from None


def _redact_error_message(message: str, source: RemoteSourceConfig) -> str:
    """Return the first line of an error message, cut to 300 characters, with the source's secrets masked."""
    for variable in source.secrets.values():
        if secret := os.environ.get(variable):
            message = message.replace(secret, "***")
    return escape_invisible_chars(message.split("\n", 1)[0][:300], multiline=False)


def _build_audience_folder_name(audience: Audience) -> str:
    """Return the name of the folder for the pages that these groups may read.

    A name always stands for the same groups, so an old citation is checked against those groups.
    """
    return f"for-{hashlib.sha256(json.dumps(audience).encode()).hexdigest()[:12]}" if audience else "for-all"


def _build_stored_page_record(page: RemotePage) -> _StoredPage:
    converter_digest = hash_indexing_code(folders=("index/readers", "index/documents"))
    return _StoredPage(
        f"{page.revision} {converter_digest}", f"{_build_page_folder_path(page)}/{build_page_file_name(page)}"
    )


def _build_page_folder_path(page: RemotePage) -> str:
    return f"{_build_audience_folder_name(page.audience or ())}/{build_page_folder_name(page)}"


def _write_page_file(path: Path, page: RemotePage, text: str) -> None:
    """Write a page's file atomically, and remove any file that the page had under an older title."""
    path.parent.mkdir(parents=True, exist_ok=True)
    metadata = {key: value for key, value in (("title", page.title), ("url", page.url)) if value}
    front_matter = yaml.safe_dump(metadata, allow_unicode=True, width=sys.maxsize) if metadata else ""
    temp_file = path.with_name(".part")
    temp_file.write_text(f"---\n{front_matter}---\n{text}\n", "utf-8", errors="replace")
    temp_file.replace(path)
    for sibling_file in path.parent.iterdir():
        if sibling_file != path:
            sibling_file.unlink()


def _load_mirror_state(mirror_dir: Path) -> tuple[dict[str, _StoredPage], dict[str, list[str]]]:
    """Return the stored pages by ID, and the groups that may read each audience folder.

    If the state file is missing or is not valid JSON, return no pages and only the folder for everybody.
    """
    try:
        state = json.loads((mirror_dir / _STATE_FILE).read_text("utf-8"))
    except FileNotFoundError, ValueError:  # the file may be empty after a power loss
        return {}, {_build_audience_folder_name(()): []}
    return {page_id: _StoredPage(*page_fields) for page_id, page_fields in state["pages"].items()}, state[
        "shelves"
    ]


def _save_mirror_state(
    mirror_dir: Path, stored_pages: Mapping[str, _StoredPage], audience_folders: Mapping[str, Sequence[str]]
) -> None:
    for name in audience_folders:
        (mirror_dir / name).mkdir(exist_ok=True)
    state = {
        "pages": {
            page_id: [stored_page.revision, stored_page.file] for page_id, stored_page in stored_pages.items()
        },
        "shelves": audience_folders,
    }
    temp_file = mirror_dir / f".{_STATE_FILE}"
    temp_file.write_text(json.dumps(state), "utf-8")
    temp_file.replace(mirror_dir / _STATE_FILE)
