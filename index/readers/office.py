"""Converts Excel and PowerPoint files to Markdown with the libraries of the extra `office`.

Threat: a file that is built to exploit, hang or exhaust those libraries. Mechanism: `office_worker` runs them
in a sandbox that sees only Python and its packages, with limits on time, memory and output. Guarantee: a
failure there becomes only a note about that one file.

Results are not redacted yet, so they are kept in memory only.

docling builds on the same libraries, but its version 2.155 reads struck-out cells and slides as live text.
"""

from __future__ import annotations

import hashlib
import json
import sys
import threading
from collections.abc import Sequence
from contextlib import suppress
from importlib.util import find_spec
from pathlib import Path

from cachetools import LRUCache

from interlock.core.errors import InterlockError
from interlock.core.extensions.extras import format_install_command, is_extra_installed
from interlock.index.readers import REFLOW_NOTE, ExtractedText
from interlock.index.readers.html import convert_html_to_markdown

MAX_BYTES = 32 * 1024 * 1024
_MAX_HTML_BYTES = 4 * 1024 * 1024
_MAX_MEMORY_BYTES = 1_000_000_000
_MAX_CACHED_CHARS = 32 * 1024 * 1024
_SECONDS_PER_FILE = 30
_PACKAGES = ("openpyxl", "pptx", "et_xmlfile", "lxml", "PIL", "xlsxwriter", "typing_extensions")
_RESULTS_BY_DIGEST = LRUCache[bytes, ExtractedText](
    _MAX_CACHED_CHARS, lambda result: len(result.text or result.note)
)
_RESULTS_LOCK = threading.Lock()


def convert_office_file(raw: bytes) -> ExtractedText:
    """Extract a workbook or a presentation. If that fails, the result has only a note with the reason."""
    return convert_office_files([raw])[0]


def convert_office_files(contents: Sequence[bytes]) -> list[ExtractedText]:
    """Convert files with one start of the libraries, and remember the results."""
    if not is_extra_installed("office"):
        note = f"not read: it needs the extra `office`: {format_install_command('openpyxl')}"
        return [ExtractedText(None, note) for _ in contents]
    digests = {content: hashlib.sha256(content).digest() for content in contents}
    with _RESULTS_LOCK:
        results = {
            content: result for content in contents if (result := _RESULTS_BY_DIGEST.get(digests[content]))
        }
    new_contents = [content for content in contents if content not in results]
    try:
        replies = _run_worker(new_contents) if new_contents else []
    except InterlockError as error:
        note = "; ".join(filter(None, [f"not read: {error.message}", error.hint]))
        return [results.get(content, ExtractedText(None, note)) for content in contents]
    for content, reply in zip(new_contents, replies, strict=True):
        results[content] = _parse_reply(reply)
        with _RESULTS_LOCK, suppress(ValueError):  # a result may be larger than the cache
            _RESULTS_BY_DIGEST[digests[content]] = results[content]
    return [results[content] for content in contents]


def _run_worker(contents: Sequence[bytes]) -> list[bytes]:
    from interlock.core.process import Sandbox, run

    script = Path(__file__).with_name("office_worker.py").read_text("utf-8")
    package_folders = _list_package_folders()
    limits = [str(_SECONDS_PER_FILE), str(_MAX_HTML_BYTES)]
    finished = run(
        [str(Path(sys.executable).resolve()), "-ISBc", script, *limits, *map(str, package_folders)],
        given=b"".join(len(content).to_bytes(4) + content for content in contents),
        seconds=_SECONDS_PER_FILE * (len(contents) + 1),
        limit=(_MAX_HTML_BYTES + 1) * len(contents),
        sandbox=Sandbox((Path(sys.base_prefix).resolve(), *package_folders), memory=_MAX_MEMORY_BYTES),
    )
    replies = finished.out.splitlines()
    if finished.code != 0 or len(replies) != len(contents):
        reason = finished.err.decode(errors="replace").strip().rpartition("\n")[2][:200]
        raise InterlockError(f"the Office converter stopped with code {finished.code}", hint=reason)
    return replies


def _list_package_folders() -> list[Path]:
    folders = []
    for spec in map(find_spec, _PACKAGES):
        if spec and spec.origin:
            folder = Path(spec.origin).resolve().parent
            folders.append(folder.parent if spec.submodule_search_locations else folder)
    return list(dict.fromkeys(folders))


def _parse_reply(reply: bytes) -> ExtractedText:
    try:
        html, problem = map(str, json.loads(reply))
        text = convert_html_to_markdown(html)
    except OverflowError as error:
        return ExtractedText(None, f"not read: {error}")
    except ValueError, TypeError:
        return ExtractedText(None, "not read: the Office converter failed")
    if problem:
        return ExtractedText(None, f"not read: {problem[:200]}")
    return ExtractedText(text + "\n", REFLOW_NOTE)
