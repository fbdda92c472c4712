"""The service's periodic jobs.

They seal the audit log, push it to the SIEM, verify its hash chain, delete expired data and poll the aliases
in model registries.

A broken audit log raises one alarm for each new problem. The alarm is written to the audit log, is pushed to
the SIEM at once, and shows as a metric while the problem lasts. Reads continue to work.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from contextlib import suppress
from datetime import timedelta

from interlock.agent.access.backends.model_aliases import poll_model_aliases
from interlock.agent.runtime import Runtime
from interlock.core.audit.checkpoint import Sealer
from interlock.core.audit.factory import (
    build_checkpoint_stores,
    get_signing_key_path,
)
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.audit.last_verification import (
    VERIFY_INTERVAL,
    VERIFY_JOB_NAME,
    LastVerification,
    read_last_verification,
    save_last_verification,
)
from interlock.core.audit.push import AuditPusher
from interlock.core.audit.review import verify_audit_log
from interlock.core.audit.settings import AuditSettings
from interlock.core.cancellation import Stopped
from interlock.core.clock import Clock
from interlock.core.errors import InterlockError, StoreFailed
from interlock.core.history.settings import HistorySettings
from interlock.core.history.store import HistoryStore, list_recorded_clusters
from interlock.core.http.outbound import OutboundClient, build_bearer_header
from interlock.core.messaging.leased_jobs import Job, JobKind, JobQueue
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.store import Store, key_value
from interlock.core.store.retention import Retention
from interlock.core.store.settings import StoreSettings
from interlock.surfaces.auth.signins import SignInAuditor
from interlock.surfaces.http.metrics import ServiceMetrics
from interlock.surfaces.http.probes import AUDIT_PROBLEM_KEY
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.settings import PlatformsSettings

_CHECKPOINT_INTERVAL = timedelta(minutes=5)
_PUSH_INTERVAL = timedelta(minutes=1)
_EXPIRY_INTERVAL = timedelta(hours=6)
_ROUTINE_INTERVAL = timedelta(seconds=5)
log = logging.getLogger(__name__)


class BackgroundJobs:
    """The periodic jobs, which all processes on a database share. Each has its own slot."""

    def __init__(
        self, runtime: Runtime, clock: Clock, metrics: ServiceMetrics, signins: SignInAuditor
    ) -> None:
        self._runtime = runtime
        self._clock = clock
        self._metrics = metrics
        self._signins = signins
        self._is_first_run = True
        self._audit_settings = runtime.settings.get_section(AuditSettings)
        self._push_lock = threading.Lock()
        push_interval = _PUSH_INTERVAL if self._audit_settings.push else None
        self._kinds = (
            self._build_kind("checkpoint", self._write_audit_checkpoint, _CHECKPOINT_INTERVAL),
            self._build_kind("push", self._push_audit_log_to_siem, push_interval),
            self._build_kind("expire", self._delete_expired_data, _EXPIRY_INTERVAL),
            self._build_kind(VERIFY_JOB_NAME, self._verify_audit_log_and_alert, VERIFY_INTERVAL),
            self._build_kind("aliases", self._record_model_alias_changes, None),
        )

    def join_queue(self, queue: WorkQueue) -> None:
        for kind in self._kinds:
            queue.jobs.register_kind(kind)
        queue.jobs.register_routine(self._run_routine, _ROUTINE_INTERVAL)

    def _run_routine(self) -> None:
        try:
            self._signins.flush_failure_summary()
            self._runtime.store.ping()
            self._create_jobs()
        except StoreFailed as error:
            self._metrics.count_job_run("all", "store_failed")
            log.error("background jobs wait for the database", extra={"error": error.message})

    def _create_jobs(self) -> None:
        if not self._is_first_run:
            return
        jobs = JobQueue(self._runtime.store, self._clock, "")
        for kind in self._kinds:
            if kind.interval:
                jobs.ensure_job_exists(kind.name, interval=kind.interval)
        if read_last_verification(self._runtime.store) is None:
            # An earlier version stored no result, and its job may be due only tomorrow.
            with self._runtime.store.write() as connection:
                jobs.schedule_job(connection, VERIFY_JOB_NAME, self._clock.now())
        if self._list_model_registries():
            interval = timedelta(seconds=self._runtime.settings.get_section(PlatformsSettings).alias_seconds)
            jobs.ensure_job_exists("aliases", interval=interval)
        self._is_first_run = False

    def _build_kind(self, name: str, job_function: Callable[[], None], interval: timedelta | None) -> JobKind:
        def run_and_count_job(_job: Job, _jobs: JobQueue) -> None:
            try:
                job_function()
            except Stopped:
                raise
            except InterlockError as error:
                self._metrics.count_job_run(name, "failed")
                log.error("a background job failed", extra={"job": name, "error": error.message})
                raise
            except Exception as error:
                self._metrics.count_job_run(name, "failed")
                log.exception("a background job failed", extra={"job": name})
                raise InterlockError(f"{name}: {type(error).__name__}") from error
            self._metrics.count_job_run(name, "done")

        return JobKind(name, run_and_count_job, interval=interval)

    def _write_audit_checkpoint(self) -> None:
        newest_records = self._runtime.audit.tail(1)
        if not newest_records:
            return
        directory = self._runtime.state_dir
        key = load_or_create_signing_key(get_signing_key_path(self._audit_settings, directory))
        sealer = Sealer(
            key, build_checkpoint_stores(self._audit_settings, directory, self._runtime.store), self._clock
        )
        sealer.create_checkpoint(newest_records[0].seq, newest_records[0].hash)
        if sealer.problems:
            raise InterlockError("; ".join(sealer.problems))

    def _push_audit_log_to_siem(self) -> None:
        push_settings = self._audit_settings.push
        if push_settings is None:
            return
        headers = build_bearer_header(push_settings.token)
        pusher = AuditPusher(
            self._runtime.audit,
            self._runtime.store,
            self._clock,
            OutboundClient(headers=headers, max_attempts=1, route=self._audit_settings),
            push_settings,
        )
        with self._push_lock:  # A verification pushes its alarm beside the push job.
            push_result = pusher.send_pending_records()
        if push_result.problem:
            raise InterlockError(push_result.problem)

    def _list_model_registries(self) -> list[Platform]:
        platforms = None if self._runtime.replay else self._runtime.platforms
        return platforms.find_platforms_providing("versions") if platforms else []

    def _record_model_alias_changes(self) -> None:
        """Poll the model aliases of each registry.

        If a registry fails, the error is logged and the others are still polled. The next poll of that
        registry then covers a longer period.
        """
        for registry in self._list_model_registries():
            try:
                poll_model_aliases(self._runtime.store, registry, self._clock.now())
            except StoreFailed:
                raise
            except InterlockError as error:
                redacted_message = self._runtime.redactor.clean_text(error.message)
                log.warning(
                    "model aliases were not read",
                    extra={"platform": registry.name, "error": redacted_message},
                )

    def _delete_expired_data(self) -> None:
        retention_days = self._runtime.settings.get_section(StoreSettings).retention_days
        Retention(self._runtime.store, self._clock).delete_expired_rows(retention_days)
        # A recorder limits its own history. This also covers the clusters that are no longer watched.
        history_settings = self._runtime.settings.get_section(HistorySettings)
        for cluster in list_recorded_clusters(self._runtime.store):
            HistoryStore(self._runtime.store, cluster).enforce_limits(self._clock.now(), history_settings)

    def _verify_audit_log_and_alert(self) -> None:
        store, audit = self._runtime.store, self._runtime.audit
        verification = self._verify_audit_log()
        save_last_verification(store, verification)
        problem = verification.problem
        previous_problem = read_last_audit_problem(store)
        if problem == previous_problem:
            return
        audit.append(
            "audit.broken" if problem else "audit.holds", {"at": verification.broken_at, "problem": problem}
        )
        key_value.write_stored_value(store, AUDIT_PROBLEM_KEY, problem)
        if problem:
            log.error("the audit log failed verification", extra={"error": problem})
        with suppress(InterlockError):  # the push job retries it
            self._push_audit_log_to_siem()

    def _verify_audit_log(self) -> LastVerification:
        """An invalid checkpoint becomes the result's problem. Raises StoreFailed."""
        runtime = self._runtime
        started_at = self._clock.now()
        try:
            verification, warnings = verify_audit_log(runtime.audit, self._audit_settings, runtime.state_dir)
        except StoreFailed:
            raise
        except InterlockError as error:
            return LastVerification(at=started_at, problem=error.message)
        return LastVerification(
            at=started_at,
            records=verification.records,
            sealed=verification.sealed,
            broken_at=verification.broken_at,
            problem=verification.problem,
            warnings=tuple(map(runtime.redactor.clean_text, warnings)),
        )


def read_last_audit_problem(store: Store) -> str:
    """Return the problem that the last verification of the audit log found.

    Return '' if the log was intact, or if the database cannot be read.
    """
    try:
        return str(key_value.read_stored_value(store, AUDIT_PROBLEM_KEY) or "")
    except StoreFailed:
        return ""
