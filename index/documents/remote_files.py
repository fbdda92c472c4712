"""Converts the files of a drive or bucket with the readers, limits and refusals of a local folder."""

from __future__ import annotations

from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.index.formats import select_file_reader
from interlock.index.readers import REFLOW_NOTE


def describe_refused_file(name: str, size: int) -> str:
    """Return the text that stands for a file that must not be downloaded, or ''."""
    if reason := find_file_refusal_reason(name):
        return f"[{reason}]"
    max_bytes = select_file_reader(name)[1]
    return f"[not read: larger than {max_bytes // 2**20} MB]" if size > max_bytes else ""


def convert_remote_file(name: str, content: bytes) -> str:
    """Return a file's text. An unreadable file gives the reason, which a search for its title then shows."""
    if refusal := describe_refused_file(name, len(content)):
        return refusal
    extracted = select_file_reader(name)[0](content)
    if extracted.text is None:
        return f"[{extracted.note}]"
    if extracted.note in ("", REFLOW_NOTE):
        return extracted.text
    return f"{extracted.text}\n[{extracted.note}]"
