"""The install page in order: one pod on SQLite, then PostgreSQL on the same volume, with the chart's audit settings."""

from __future__ import annotations

from contextlib import contextmanager

import pytest
import yaml
from sqlalchemy import create_engine, text

from interlock.agent.runtime import open_runtime
from interlock.core.audit import AuditLog
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.support.chart import TEAM, Release, run_helm

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("chart")]


@contextmanager
def start_pod(volume, values, database_url=""):
    release = Release(
        [
            manifest
            for manifest in yaml.safe_load_all(run_helm("template", "interlock", values=values).stdout)
            if manifest
        ]
    )
    settings = yaml.safe_load(release.settings("chat"))
    assert ("store" in settings) == bool(database_url)
    load_or_create_signing_key(volume.parent / "audit-key")
    audit = {
        "checkpoints": [place.replace("/state", str(volume)) for place in settings["audit"]["checkpoints"]],
        "signing_key": str(volume.parent / "audit-key"),
        "checkpoint_every": 2,
    }
    with open_runtime(
        Settings({"audit": audit, "store": {"url": database_url}}),
        principal=Principal("local:ana"),
        state_dir=volume,
        cache_dir=volume / "cache",
        environment={},
    ) as runtime:
        assert not runtime.store_problem
        yield runtime


def write_records(runtime, count):
    for number in range(count):
        runtime.audit.append("search", {"hits": number})


def verify_log(runtime):
    verification, problems = verify_audit_log(
        runtime.audit, runtime.settings.get_section(AuditSettings), runtime.state_dir
    )
    assert not problems
    return verification


@pytest.fixture
def volume(tmp_path):
    """The volume after "One pod"."""
    with start_pod(tmp_path / "state", "") as runtime:
        write_records(runtime, 8)
        assert verify_log(runtime).sealed == 8
    return tmp_path / "state"


def test_the_move_to_postgres_raises_no_alarm(volume, postgres_url):
    with start_pod(volume, TEAM, postgres_url) as runtime:
        assert verify_log(runtime).intact
        write_records(runtime, 4)
        verification = verify_log(runtime)
    assert (verification.problem, verification.sealed) == ("", 4)


@pytest.mark.parametrize(("forged_records", "problem"), [(0, "cut off"), (3, "rewritten"), (9, "rewritten")])
def test_a_fresh_log_swapped_in_after_the_move_raises_the_alarm(
    volume, postgres_url, forged_records, problem
):
    with start_pod(volume, TEAM, postgres_url) as runtime:
        write_records(runtime, 4)
        owner = create_engine(postgres_url)
        with owner.begin() as connection:
            for table in ("audit", "checkpoint"):
                connection.execute(text(f"ALTER TABLE {table} DISABLE TRIGGER USER"))
                connection.execute(text(f"TRUNCATE {table} CASCADE"))
        owner.dispose()
        forged_log = AuditLog(runtime.store, SystemClock())
        for _ in range(forged_records):
            forged_log.append("search", {"hits": 99})
        assert problem in verify_log(runtime).problem


def test_a_fresh_sqlite_log_raises_the_alarm(volume):
    for file in volume.glob("interlock.db*"):
        file.unlink()
    with start_pod(volume, "") as runtime:
        assert "cut off" in verify_log(runtime).problem
