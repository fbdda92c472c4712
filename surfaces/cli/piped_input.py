"""Reads the text that is piped into a question, such as the output of `kubectl logs`.

The text becomes a quote, which the runtime redacts, sizes and treats as data. Standard input that nobody asked for
by name is read with a time limit, and is left alone if the calling shell reads it too.

Only on Linux can Interlock see that the shell reads it. The text may be UTF-8 or UTF-16.
"""

from __future__ import annotations

import os
import re
import select
import stat
import sys
import time
from contextlib import suppress
from pathlib import Path

import click

from interlock.agent.intake.pictures import detect_picture_type
from interlock.agent.intake.quotes import Quote, Upload
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import ENCODING_SAMPLE_BYTES, detect_encoding
from interlock.core.text.wording import format_count
from interlock.tools.analysis.sql.inputs import (
    GZIP_START,
    MAX_FILE_BYTES,
    MAX_TEXT_BYTES,
    TOO_LARGE_REASON,
    needs_decoding,
)

MAX_INPUT_BYTES = MAX_TEXT_BYTES
_SCRIPT_WAIT_SECONDS, _TERMINAL_WAIT_SECONDS = 3.0, 10.0
_MAX_STREAM_SECONDS = 10.0
_SHELL_PATTERN = re.compile(r"(?:ba|da|z|k|mk|a|c|tc|fi)?sh[\d.-]*|busybox")
_BINARY_PATTERN = re.compile(r"[\x00-\x08\x0e-\x1a\ufffd]+")
_MAX_BINARY_SHARE = 0.03
_REFERENCE_PATTERN = re.compile(
    r"\b(?:this|these|above|here)\b(?! (?:morning|afternoon|evening|week|month|cluster|namespace))",
    re.IGNORECASE,
)
_MAX_ANCESTORS = 8
_WAIT_HINT = "add `--input -` to read it"
_STDIN_NAME = "standard input"


def read_question_input(path: str | None, question: str = "") -> tuple[Quote, ...]:
    """Read the file `path`, all of standard input for `-`, or for None whatever is piped in.

    Return no quote if nothing is piped in. Raises BadInput if the input cannot be read, is too large or is not text.
    """
    if path is None:
        return _read_piped_input(question)
    name = _STDIN_NAME if path == "-" else f"file {path}"
    try:
        with click.open_file(path, "rb") as file:
            quotes = _convert_bytes_to_quotes(file.read(MAX_FILE_BYTES + 1), name, is_complete=True)
    except OSError as error:
        raise BadInput(f"cannot read {name}: {error.strerror}") from None
    if not quotes:
        raise BadInput(f"{name} is empty")
    return quotes


def _read_piped_input(question: str) -> tuple[Quote, ...]:
    try:
        descriptor = sys.stdin.fileno()
        mode = os.fstat(descriptor).st_mode
    except AttributeError, OSError, ValueError:  # closed, or replaced by a program that embeds the command
        return ()
    if not (stat.S_ISFIFO(mode) or stat.S_ISREG(mode) or stat.S_ISSOCK(mode)):
        return ()
    is_partly_read_file = stat.S_ISREG(mode) and os.lseek(descriptor, 0, os.SEEK_CUR) > 0
    if is_partly_read_file or _is_shared_with_calling_shell(descriptor):
        if _has_waiting_bytes(descriptor):
            click.echo(f"note: standard input belongs to the calling script; {_WAIT_HINT}", err=True)
        return ()
    wait_seconds = _TERMINAL_WAIT_SECONDS if sys.stderr.isatty() else _SCRIPT_WAIT_SECONDS
    raw_bytes, is_complete = read_until_idle(descriptor, wait_seconds, _MAX_STREAM_SECONDS)
    if not raw_bytes and not is_complete:
        click.echo(f"note: standard input sent nothing in {wait_seconds:g} seconds; {_WAIT_HINT}", err=True)
    quotes = _convert_bytes_to_quotes(raw_bytes, _STDIN_NAME, is_complete=is_complete)
    if quotes or not is_complete:
        return quotes
    click.echo("note: standard input was empty; to pipe a command's errors, add 2>&1", err=True)
    # Schedulers also give their commands an empty pipe, so only a question about the input depends on it.
    if _REFERENCE_PATTERN.search(question):
        return (Quote("question", _STDIN_NAME, unread_reason="it was empty"),)
    return ()


def read_until_idle(descriptor: int, idle_seconds: float, max_seconds: float) -> tuple[bytes, bool]:
    """Read until the input ends, is silent for `idle_seconds`, or has streamed for `max_seconds`.

    Return the bytes and whether the input ended. Reading also stops just past `MAX_FILE_BYTES`.
    """
    raw_bytes = bytearray()
    deadline = None
    while len(raw_bytes) <= MAX_FILE_BYTES:
        timeout = idle_seconds if deadline is None else min(idle_seconds, deadline - time.monotonic())
        if timeout < 0 or not select.select([descriptor], [], [], timeout)[0]:
            break
        try:
            chunk = os.read(descriptor, 65_536)
        except OSError:  # `nohup` leaves a descriptor that cannot be read
            chunk = b""
        if not chunk:
            return bytes(raw_bytes), True
        raw_bytes += chunk
        deadline = deadline or time.monotonic() + max_seconds
    return bytes(raw_bytes), False


def _convert_bytes_to_quotes(raw_bytes: bytes, name: str, *, is_complete: bool) -> tuple[Quote, ...]:
    if detect_picture_type(raw_bytes):
        if len(raw_bytes) > MAX_INPUT_BYTES:
            raise BadInput(
                f"{name} is too large: more than {MAX_INPUT_BYTES:,} bytes", hint="crop the picture"
            )
        if not is_complete:
            return (Quote("question", name, unread_reason="the picture did not end"),)
        return (Quote("question", name, load_picture=lambda: raw_bytes),)
    if len(raw_bytes) > MAX_FILE_BYTES:
        raise BadInput(f"{name} is too large: {TOO_LARGE_REASON}")
    is_long_or_packed = len(raw_bytes) > MAX_INPUT_BYTES or raw_bytes.startswith(GZIP_START)
    if is_long_or_packed and not is_complete:
        raise BadInput(f"{name} did not end", hint=_WAIT_HINT)
    if is_long_or_packed or (name != _STDIN_NAME and raw_bytes.strip() and needs_decoding(name)):
        return (Quote("question", name, upload=Upload(name.removeprefix("file "), lambda: raw_bytes)),)
    return _decode_short_text(raw_bytes, name, is_complete=is_complete)


def _decode_short_text(raw_bytes: bytes, name: str, *, is_complete: bool) -> tuple[Quote, ...]:
    encoding = detect_encoding(raw_bytes[:ENCODING_SAMPLE_BYTES])
    text = re.sub("\r\n?", "\n", raw_bytes.decode(encoding, errors="replace")).removeprefix("\ufeff")
    nul_count = text.count("\0")
    if nul_count and len(_BINARY_PATTERN.findall(text)) > (len(text) - nul_count) * _MAX_BINARY_SHARE:
        raise BadInput(
            f"{name} is not text: it has NUL characters", hint="unpack it first if it is compressed"
        )
    unread_reasons = []
    if nul_count:
        text = text.replace("\0", "")
        unread_reasons.append(format_count(nul_count, "NUL character"))
    if raw_bytes and not is_complete:
        # The redactor may not recognize a secret that is cut short, so drop the unfinished word.
        text = text[: max(text.rfind("\n"), 0)] or text.rpartition(" ")[0]
        unread_reasons.append("the rest of it, because it did not end")
    if invalid_count := text.count("\ufffd"):
        unread_reasons.append(
            f"{invalid_count} characters that are not valid {encoding.removesuffix('-sig').upper()}"
        )
    if not text.strip():
        return ()
    return (Quote("question", name, text, "; ".join(unread_reasons)),)


def _is_shared_with_calling_shell(descriptor: int) -> bool:
    """Return whether a shell above this process has the same standard input, as in `while read question`.

    Reading would take the loop's remaining lines, or the script itself. Only Linux can tell.
    """
    own_input, process_id = os.fstat(descriptor), os.getppid()
    with suppress(OSError, ValueError, IndexError):
        for _ in range(_MAX_ANCESTORS):
            process = Path("/proc", str(process_id))
            if not os.path.samestat(own_input, (process / "fd" / "0").stat()):
                return False
            if _SHELL_PATTERN.fullmatch((process / "exe").readlink().name):
                return True
            process_id = int((process / "stat").read_bytes().rpartition(b")")[2].split()[1])
    return False


def _has_waiting_bytes(descriptor: int) -> bool:
    import fcntl
    import termios

    try:
        return any(fcntl.ioctl(descriptor, termios.FIONREAD, bytes(4)))
    except OSError:
        return False
