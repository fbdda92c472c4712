"""Reads stored files for a search, which would miss whatever is in compressed evidence."""

import shutil
import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

from interlock.core.store import SQLITE_FILE
from interlock.core.store.compression import decompress_evidence


def read_stored_file(path: Path) -> bytes:
    """Return the bytes of a file, and for the database also its decompressed evidence."""
    if path.name != SQLITE_FILE:
        return path.read_bytes()
    # Opening the original would delete its write-ahead log, which the caller may read next.
    with tempfile.TemporaryDirectory() as folder:
        for file in path.parent.glob(f"{SQLITE_FILE}*"):
            shutil.copy(file, folder)
        with closing(sqlite3.connect(Path(folder, SQLITE_FILE))) as database:
            rows = database.execute("SELECT compressed FROM evidence WHERE compressed IS NOT NULL").fetchall()
    return path.read_bytes() + b"".join(decompress_evidence(compressed) for (compressed,) in rows)


def read_stored_folder(folder: Path) -> bytes:
    """Return the bytes of all files below a folder, with the decompressed evidence."""
    return b"".join(read_stored_file(path) for path in folder.rglob("*") if path.is_file())
