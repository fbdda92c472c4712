"""A new SQLite database starts from a baseline script, which must give the same database as the migrations."""

import sqlite3
from contextlib import closing

from alembic import command
from alembic.config import Config
from sqlalchemy import create_engine

from interlock.core.store import MIGRATIONS_DIR, open_store
from interlock.core.store.earlier_revision import dismiss_upgrade_notes
from interlock.core.store.tables import HEAD_REVISION


def dump_database(path):
    with closing(sqlite3.connect(path)) as connection:
        return sorted(" ".join(statement.split()) for statement in connection.iterdump())


def test_a_new_database_equals_one_that_ran_every_migration(tmp_path):
    engine = create_engine(f"sqlite:///{tmp_path / 'migrated.db'}")
    config = Config()
    config.set_main_option("script_location", str(MIGRATIONS_DIR))
    with engine.begin() as connection:
        config.attributes["connection"] = connection
        command.upgrade(config, "head")
        dismiss_upgrade_notes(connection)
    engine.dispose()
    open_store(f"sqlite:///{tmp_path / 'new.db'}").close()
    assert dump_database(tmp_path / "new.db") == dump_database(tmp_path / "migrated.db")


def test_a_new_database_needs_no_migration():
    assert f"VALUES ('{HEAD_REVISION}');" in (MIGRATIONS_DIR / "sqlite_baseline.sql").read_text()
