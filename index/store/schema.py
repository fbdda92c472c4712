"""Defines the tables of an index file, and the identity that an existing index must have to be reused."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from interlock.core.extensions.extras import is_extra_installed

SCHEMA_VERSION = 2
"""The version of the tables below.

Increase it when they change. Changes to the code that fills them are detected by `hash_indexing_code`.
"""
EMBEDDING_TEXT_VERSION = 1
"""The version of the text that is embedded for a chunk. Increase it when `build_embedding_text` changes."""

CREATE_TABLES_SQL = """
CREATE TABLE about (key TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE files (
  number INTEGER PRIMARY KEY, path TEXT NOT NULL UNIQUE, mtime INTEGER NOT NULL, ctime INTEGER NOT NULL,
  size INTEGER NOT NULL, sha256 TEXT NOT NULL, meta TEXT NOT NULL, notes TEXT NOT NULL,
  generation INTEGER NOT NULL
);
CREATE TABLE chunks (
  id BLOB PRIMARY KEY, file INTEGER NOT NULL REFERENCES files, place INTEGER NOT NULL,
  start_line INTEGER NOT NULL, end_line INTEGER NOT NULL, title TEXT NOT NULL, trail TEXT NOT NULL,
  kind TEXT NOT NULL, role TEXT NOT NULL, text TEXT NOT NULL, counts TEXT NOT NULL, UNIQUE (file, place)
);
CREATE TABLE vectors (id BLOB PRIMARY KEY, vector BLOB NOT NULL);
"""

_PRODUCT_DIR = Path(__file__).parents[2]
_HASHED_FOLDERS = ("index", "core/hcl", "core/formats")
_UNHASHED_FOLDERS = ("index/store/", "index/embedding/")


@dataclass(frozen=True, slots=True)
class Identity:
    """The source, redaction rules, code and schema version that produced the text of an index.

    Text with a different identity is not served.
    """

    source: str
    rules: str
    code: str
    form: str = str(SCHEMA_VERSION)

    @classmethod
    def from_current_code(cls, source: str, rules: str) -> Identity:
        """Return the identity that an index built by this process would have."""
        return cls(source, rules, hash_indexing_code())


@cache
def hash_indexing_code(product_dir: Path = _PRODUCT_DIR, folders: tuple[str, ...] = _HASHED_FOLDERS) -> str:
    """Return a digest of the source code that reads, parses, splits and counts text.

    A digest is used because people forget to increase a version number. An unnecessary rebuild takes only
    seconds, since vectors are copied by content id. Installing the extra `office` changes the digest too.
    """
    digest = hashlib.sha256(b"office" if is_extra_installed("office") else b"")
    for folder in folders:
        for file in sorted((product_dir / folder).rglob("*.py")):
            path = file.relative_to(product_dir).as_posix()
            if not path.startswith(_UNHASHED_FOLDERS):
                digest.update(path.encode() + b"\0" + file.read_bytes())
    return digest.hexdigest()[:16]
