"""The health page shows the periodic verification of a long audit log, and says what it does not cover."""

from datetime import timedelta

import pytest

from interlock.agent.runtime import open_runtime
from interlock.agent.setup.doctor.checks import MAX_RECORDS_VERIFIED_FOR_PAGE
from interlock.agent.setup.doctor.stored_results import check_last_verification
from interlock.core.audit import AuditLog
from interlock.core.audit.last_verification import VERIFY_INTERVAL, LastVerification, save_last_verification
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import JobQueue
from interlock.core.settings import Settings
from interlock.surfaces.auth.signins import SignInAuditor
from interlock.surfaces.health import collect_health_findings
from interlock.surfaces.http.background import BackgroundJobs
from interlock.surfaces.http.metrics import ServiceMetrics
from tests.core.audit.conftest import AT
from tests.fakes.small_cluster import SmallCluster
from tests.support.database.migrated import migrated
from tests.support.due_jobs import run_due_jobs


@pytest.mark.parametrize(
    ("fields", "state", "text"),
    [
        (
            {"records": 1},
            "ok",
            "intact at 2026-04-18 10:50 UTC, not signed yet; newer and not verified yet: 2",
        ),
        ({"records": 4}, "fail", "shorter"),
        ({"at": AT - timedelta(hours=27)}, "warn", "overdue"),
        ({"warnings": ["the bucket was not read"]}, "warn", "the bucket"),
    ],
)
def test_a_stored_result_is_shown_with_its_limits(store, clock, fields, state, text):
    log = AuditLog(store, clock)
    log.append_all([("turn", {})] * 3)
    save_last_verification(store, LastVerification(**{"at": AT, **fields}))
    *_, finding = check_last_verification(log, AT)
    assert finding.state == state and text in finding.detail


def test_a_verification_that_did_not_finish_is_reported(store, clock):
    save_last_verification(store, LastVerification(at=AT))
    jobs = JobQueue(store, clock, "test")
    jobs.ensure_job_exists("verify")
    jobs.reschedule_failed_job(jobs.lease_next_job(), "the statement timed out")
    finding, _ = check_last_verification(AuditLog(store, clock), AT)
    assert finding.state == "warn" and "timed out" in finding.detail


@pytest.mark.system
def test_the_page_follows_the_job_and_the_doctor_verifies_everything(tmp_path):
    (tmp_path / "replay").mkdir()
    replay = SmallCluster().workload("api", "shop").write(tmp_path / "replay")
    folders = {
        "state_dir": migrated(tmp_path / "state"),
        "cache_dir": tmp_path / "cache",
        "replay": replay,
    }
    with open_runtime(Settings({}), principal=Principal("local:ana"), environment={}, **folders) as runtime:

        def list_states(*, is_for_page=True):
            findings = collect_health_findings(runtime, is_for_page=is_for_page)
            return [finding.state for finding in findings if finding.name == "record"]

        def run_jobs(clock):
            run_due_jobs(
                BackgroundJobs(runtime, clock, ServiceMetrics(), SignInAuditor(runtime.audit.note, clock))
            )

        tomorrow = SystemClock().now() + timedelta(hours=25)
        JobQueue(runtime.store, SystemClock(), "old").ensure_job_exists(
            "verify", interval=VERIFY_INTERVAL, due_at=tomorrow
        )
        runtime.audit.append_all([("turn", {})] * (MAX_RECORDS_VERIFIED_FOR_PAGE + 1))
        assert list_states() == ["warn"]
        run_jobs(SystemClock())
        with runtime.store.write() as connection:
            connection.exec_driver_sql("DROP TRIGGER audit_no_update")
            connection.exec_driver_sql("UPDATE audit SET hash = 'wrong' WHERE seq = 2")
        assert list_states() == ["ok"]
        assert list_states(is_for_page=False) == ["fail"]
        run_jobs(FixedClock(tomorrow))
        assert list_states() == ["fail"]
