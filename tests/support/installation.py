"""The state of one installation, which tests copy so that they can share what was indexed."""

from __future__ import annotations

import tempfile
from contextlib import closing
from functools import cache
from pathlib import Path

from interlock.core.store import open_default_sqlite_store
from interlock.core.store.marker_key import load_marker_key
from tests.support.database.migrated import migrated


@cache
def _build_database_bytes() -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        with closing(open_default_sqlite_store(migrated(Path(folder)))) as store:
            load_marker_key(store)
        return (Path(folder) / "interlock.db").read_bytes()


def copy_installation(state_dir: Path) -> Path:
    """Like `migrated`, but every copy has the same marker key. With another key, a runtime indexes all code again."""
    database_file = state_dir / "interlock.db"
    if not database_file.exists():
        migrated(state_dir)
        database_file.write_bytes(_build_database_bytes())
    return state_dir
