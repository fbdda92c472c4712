"""Finds a container's log in a dump and reads the requested lines.

There are four formats:
- `NS/POD/CONTAINER.log` and `.previous.log` from our recorder, where each line is `<RFC3339Nano> <text>`.
- `NS/POD/logs.txt` from `kubectl cluster-info dump`. Its lines have no kubelet timestamp and are served
  unchanged.
- The logs of a must-gather tree (`must_gather`), which have timestamps.
- The logs of a support bundle (`support_bundle`), which are served unchanged.

A log may be larger than memory, so it is read in blocks by byte offset. A log that was saved as UTF-16 is
therefore read from a UTF-8 copy.
"""

from __future__ import annotations

import codecs
import re
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cache
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory

from interlock.core.clock import parse_time
from interlock.core.formats.text_file import ENCODING_SAMPLE_BYTES, detect_encoding
from interlock.core.formats.text_stream import wrap_as_utf8_stream
from interlock.replay.files import must_gather, support_bundle
from interlock.replay.files.paths import is_single_path_component, resolve_path_inside

BLOCK_BYTES = 65_536
KUBECTL_LOG_FILE_NAME = "logs.txt"
_TIMESTAMP_PATTERN = re.compile(rb"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)) ?")
# kubectl writes one of these into a dump when it cannot get a log.
_LOG_ERROR_PREFIXES = (b"Create log error: ", b"Request log error: ", b"Failed to ")


@dataclass(frozen=True)
class LogFile:
    """A container's log, stored as the bytes from `start` to `end` of a file.

    If `has_timestamps` is set, each line begins with its time.
    """

    path: Path
    start: int
    end: int
    has_timestamps: bool


@dataclass(frozen=True)
class LogOptions:
    """The options that select which log lines to return, and whether to include their timestamps.

    `tail` is a number of lines, and `limit` is a number of bytes.
    """

    tail: int | None = None
    since: datetime | None = None
    limit: int | None = None
    timestamps: bool = False
    until: datetime | None = None


def find_container_log(
    folder: Path, namespace: str, pod: str, container: str, *, previous: bool, is_only_container: bool
) -> LogFile | None:
    """Return the recorded log of a container, or None if there is none.

    If `is_only_container` is set, a kubectl `logs.txt` without `==== START logs` lines is treated as this
    container's log.

    Raises BadInput if the path passes through a symbolic link.
    """
    if not all(map(is_single_path_component, (namespace, pod, container))):
        return None
    file_name = f"{container}.previous.log" if previous else f"{container}.log"
    recorder_path = resolve_path_inside(folder, f"{namespace}/{pod}/{file_name}")
    if recorder_path.is_file():
        return _build_whole_file_log(recorder_path)
    must_gather_path = must_gather.find_must_gather_log(folder, namespace, pod, container, previous=previous)
    if must_gather_path:
        return _build_whole_file_log(must_gather_path)
    bundle_path = support_bundle.find_support_bundle_log(folder, namespace, pod, container, previous=previous)
    if bundle_path:
        return replace(_build_whole_file_log(bundle_path), has_timestamps=False)
    kubectl_path = resolve_path_inside(folder, f"{namespace}/{pod}/{KUBECTL_LOG_FILE_NAME}")
    if previous or not kubectl_path.is_file():
        return None
    return _find_log_in_kubectl_dump(
        locate_utf8_text(kubectl_path)[0], namespace, pod, container, is_only_container
    )


def _build_whole_file_log(file: Path) -> LogFile:
    path, start = locate_utf8_text(file)
    return LogFile(path, start, path.stat().st_size, has_timestamps=True)


def _find_log_in_kubectl_dump(
    path: Path, namespace: str, pod: str, container: str, is_only_container: bool
) -> LogFile | None:
    start_marker, end_marker = (
        f"==== {boundary} logs for container {container} of pod {namespace}/{pod} ====".encode()
        for boundary in ("START", "END")
    )
    size = path.stat().st_size
    marker_offset = _find_marker_offset(path, start_marker, 0)
    if marker_offset is None:
        has_no_markers = _find_marker_offset(path, b"==== START logs for container ", 0) is None
        return LogFile(path, 0, size, has_timestamps=False) if is_only_container and has_no_markers else None
    start = marker_offset + len(start_marker) + 1
    end = _find_marker_offset(path, end_marker, start)
    log = LogFile(path, start, size if end is None else end, has_timestamps=False)
    return None if _is_log_fetch_error(log) else log


def _find_marker_offset(path: Path, marker: bytes, start: int) -> int | None:
    """Return the first offset of `marker` at or after `start`, or None if it does not occur.

    The file is read block by block.
    """
    with path.open("rb") as file:
        file.seek(start)
        position, overlap = start, b""
        while block := file.read(BLOCK_BYTES * 16):
            window = overlap + block
            offset = window.find(marker)
            if offset >= 0:
                return position - len(overlap) + offset
            position += len(block)
            overlap = window[-len(marker) + 1 :]
    return None


def _is_log_fetch_error(log: LogFile) -> bool:
    if log.end - log.start > BLOCK_BYTES:
        return False
    text = b"".join(_iter_log_blocks(log, log.start)).strip()
    return text.startswith(_LOG_ERROR_PREFIXES) and b"\n" not in text


def read_log(log: LogFile, options: LogOptions) -> Iterator[bytes]:
    """Return the requested part of a log in chunks.

    The options are applied in the same order as by the kubelet: `tail`, then `since`, then the byte limit.
    `until` is applied before them. `since` and `timestamps` are ignored if the log has no timestamps.
    """
    if options.until and _may_end_after(log, options.until):
        log = replace(log, end=_find_offset_after(log, options.until))
    start = log.start if options.tail is None else _find_tail_start_offset(log, options.tail)
    chunks = (
        _batch_lines_into_chunks(_apply_since_and_timestamp_options(_iter_log_lines(log, start), options))
        if log.has_timestamps
        else _iter_log_blocks(log, start)
    )
    return chunks if options.limit is None else _truncate_chunks_to_limit(chunks, options.limit)


def _may_end_after(log: LogFile, moment: datetime) -> bool:
    """Look at the last line only, so that the tail of a large log stays cheap."""
    last_line = b"".join(islice(_iter_log_blocks(log, _find_tail_start_offset(log, 1)), 1))
    timestamp_match = _TIMESTAMP_PATTERN.match(last_line)
    if timestamp_match is None:
        return log.has_timestamps
    return _is_after(timestamp_match, moment)


def _is_after(timestamp_match: re.Match[bytes], moment: datetime) -> bool:
    try:
        return _parse_matched_timestamp(timestamp_match) > moment
    except ValueError:  # a program's own line may only look like a time
        return False


def _find_offset_after(log: LogFile, moment: datetime) -> int:
    """Return the offset of the first line that is later than `moment`, or the end of the log."""
    offset = log.start
    for line in _iter_log_lines(log, log.start):
        timestamp_match = _TIMESTAMP_PATTERN.match(line)
        if timestamp_match and _is_after(timestamp_match, moment):
            break
        offset += len(line)
    return offset


def _find_tail_start_offset(log: LogFile, line_count: int) -> int:
    """Return the offset at which the last `line_count` lines begin, searching from the end.

    A last line without a newline counts as a line.
    """
    if line_count <= 0:
        return log.end
    with log.path.open("rb") as file:
        position, newline_count = log.end, 0
        while position > log.start:
            size = min(BLOCK_BYTES, position - log.start)
            file.seek(position - size)
            block = file.read(size)
            stop = size - 1 if position == log.end and block.endswith(b"\n") else size
            while (newline_index := block.rfind(b"\n", 0, stop)) >= 0:
                newline_count, stop = newline_count + 1, newline_index
                if newline_count == line_count:
                    return position - size + newline_index + 1
            position -= size
    return log.start


def _iter_log_blocks(log: LogFile, start: int) -> Iterator[bytes]:
    with log.path.open("rb") as file:
        file.seek(start)
        remaining_bytes = log.end - start
        while remaining_bytes > 0 and (block := file.read(min(BLOCK_BYTES, remaining_bytes))):
            remaining_bytes -= len(block)
            yield block


def _iter_log_lines(log: LogFile, start: int) -> Iterator[bytes]:
    with log.path.open("rb") as file:
        file.seek(start)
        remaining_bytes = log.end - start
        while remaining_bytes > 0 and (line := file.readline()):
            remaining_bytes -= len(line)
            yield line


def _apply_since_and_timestamp_options(lines: Iterator[bytes], options: LogOptions) -> Iterator[bytes]:
    has_reached_since = options.since is None
    for line in lines:
        timestamp_match = _TIMESTAMP_PATTERN.match(line)
        if not has_reached_since and options.since is not None and timestamp_match:
            has_reached_since = _parse_matched_timestamp(timestamp_match) >= options.since
        if has_reached_since:
            yield line if options.timestamps or not timestamp_match else line[timestamp_match.end() :]


def _parse_matched_timestamp(timestamp_match: re.Match[bytes]) -> datetime:
    return parse_time(timestamp_match[1].decode())


def _batch_lines_into_chunks(lines: Iterator[bytes]) -> Iterator[bytes]:
    """Join lines into chunks of about `BLOCK_BYTES`, so that fewer writes are needed."""
    buffered_lines: list[bytes] = []
    buffered_bytes = 0
    for line in lines:
        buffered_lines.append(line)
        buffered_bytes += len(line)
        if buffered_bytes >= BLOCK_BYTES:
            yield b"".join(buffered_lines)
            buffered_lines, buffered_bytes = [], 0
    if buffered_lines:
        yield b"".join(buffered_lines)


def _truncate_chunks_to_limit(chunks: Iterator[bytes], limit: int) -> Iterator[bytes]:
    for chunk in chunks:
        yield chunk[:limit]
        limit -= len(chunk)
        if limit <= 0:
            return


def locate_utf8_text(path: Path) -> tuple[Path, int]:
    """Return a UTF-8 version of a file, and the offset of its text after any byte-order mark.

    A file in another encoding is converted to a temporary copy.
    """
    with path.open("rb") as file:
        head = file.read(ENCODING_SAMPLE_BYTES)
    if not detect_encoding(head).startswith("utf-8"):
        return _create_utf8_copy(path, path.stat().st_mtime_ns), 0
    return path, len(codecs.BOM_UTF8) if head.startswith(codecs.BOM_UTF8) else 0


@cache
def _create_utf8_copy(path: Path, _mtime_ns: int) -> Path:
    copy_folder = _get_temporary_log_folder()
    target = Path(copy_folder.name) / str(len(list(Path(copy_folder.name).iterdir())))
    with wrap_as_utf8_stream(path.open("rb")) as source, target.open("wb") as file:
        shutil.copyfileobj(source, file)
    return target


@cache
def _get_temporary_log_folder() -> TemporaryDirectory[str]:
    """Return the temporary folder for converted logs. It is deleted when the process ends."""
    return TemporaryDirectory(prefix="interlock-logs-")
