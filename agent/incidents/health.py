"""Doctor checks for alerts: whether they arrive, whether they can be triaged, and whether their chat threads
are updated.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from sqlalchemy import select

from interlock.agent.health import Health
from interlock.agent.incidents.jobs import INCIDENT_JOB_KIND, POST_JOB_KIND
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import SystemClock, format_short_age
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.store.tables import job

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices

SETUP_HINT = "`interlock manual guides/alerts` says how to point Alertmanager here"
CHECK_NAME = "alerts"


def check_alerting_health(runtime: IncidentServices) -> Iterator[Health]:
    """Yield one result about the received alerts, and one warning for each problem that blocks triage or
    thread updates.
    """
    incidents = IncidentStore(runtime.store, SystemClock())
    newest = incidents.list(limit=1)
    if not newest:
        yield Health(CHECK_NAME, "ok", "none came yet", SETUP_HINT)
    else:
        firing_count = len(incidents.list(states=["firing"], limit=500))
        last_alert_age = format_short_age(incidents.clock.now(), newest[0].joined_at)
        yield Health(
            CHECK_NAME, "ok", f"the last came {last_alert_age} ago; incidents firing: {firing_count}"
        )
    yield from _check_triage_permissions(runtime)
    yield from _check_failing_incident_jobs(runtime)


def _check_triage_permissions(runtime: IncidentServices) -> Iterator[Health]:
    name = runtime.settings.get_section(AlertsSettings).principal
    principal = Principal(name, kind="service", surface=TRIAGE_SURFACE)
    for cluster in runtime.clusters.names:
        decision = authorize(runtime.policy, principal, AuthzRequest("diagnose", cluster))
        if not decision.allowed:
            message = (
                f"{name} may not read cluster {cluster} (rule: {decision.rule}): its alerts are not triaged"
            )
            yield Health(
                CHECK_NAME, "warn", message, f'permit Interlock::Service::"{name}" to read, in policy.bundle'
            )


def _check_failing_incident_jobs(runtime: IncidentServices) -> Iterator[Health]:
    is_incident_job = job.c.name.startswith(f"{INCIDENT_JOB_KIND}:") | job.c.name.startswith(
        f"{POST_JOB_KIND}:"
    )
    failing = is_incident_job & job.c.error.is_not(None)
    with runtime.store.read() as connection:
        rows = connection.execute(select(job.c.name, job.c.error).where(failing).limit(3)).all()
    for row in rows:
        yield Health(CHECK_NAME, "warn", f"{row.name.partition(':')[2]}: {row.error}", "it is tried again")
