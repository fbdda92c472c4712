"""A service is ready only if it can write to its database."""

from contextlib import closing

import pytest

from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.errors import StoreFailed
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.http.readiness import Readiness
from tests.support.database.migrated import migrated


def test_a_database_that_can_only_be_read_is_not_ready(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        audit = AuditLog(store, SystemClock())
        Readiness(store, audit, SystemClock()).check_database()
        with store.write() as connection:
            connection.exec_driver_sql(
                "CREATE TRIGGER refuse BEFORE INSERT ON noted BEGIN SELECT RAISE(ABORT, 'read-only'); END"
            )
        with pytest.raises(StoreFailed):
            Readiness(store, audit, SystemClock()).check_database()
