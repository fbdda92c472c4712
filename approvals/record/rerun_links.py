"""Links a rerun of a Job with the change that started that Job, for display. A link authorizes nothing.

Threat: a forged row claims to have started a Job.
Mechanism: a Job's name ends with the digest of its proposal, and only the executor can record an execution.
"""

from __future__ import annotations

from collections.abc import Iterator

from sqlalchemy import Text, cast, or_, select

from interlock.approvals.contract.writes import Create
from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.states import has_ended_without_write
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.end_links import find_row
from interlock.approvals.record.relations import Rerun
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.formats.canonical_json import Digest, compute_json_digest
from interlock.core.formats.json_view import JsonView
from interlock.core.store.tables import change, execution

_RERUN_ACTION = "rerun-job"
_JOB_ACTIONS = ("cronjob-run", _RERUN_ACTION)
_MAX_SEARCHED_CHANGES = 200

_Job = tuple[str, str]
"""A namespace and a name."""


def list_reruns(change_store: ChangeStore, row: ChangeRow) -> tuple[Rerun, ...]:
    """Return the Jobs that a change runs again."""
    jobs = _list_rerun_jobs(row)
    if not jobs:
        return ()
    starter_by_job = {
        job: starter.id
        for starter in _iter_executed_rows(change_store, row.cluster, _JOB_ACTIONS)
        for job in _list_started_jobs(starter)
    }
    return tuple(Rerun(name, starter_by_job.get((namespace, name), "")) for namespace, name in jobs)


def list_later_reruns(change_store: ChangeStore, row: ChangeRow) -> tuple[str, ...]:
    """Return the ids of the executed changes that ran a Job of this change again, newest first."""
    jobs = set(_list_started_jobs(row)) if row.outcome else set()
    if not jobs:
        return ()
    later_rows = _iter_executed_rows(change_store, row.cluster, (_RERUN_ACTION,))
    return tuple(later_row.id for later_row in later_rows if jobs.intersection(_list_rerun_jobs(later_row)))


def _list_steps(row: ChangeRow) -> list[tuple[str, _Job]]:
    request = parse_stored_request(row.request)
    return [
        (action, (JsonView(args).get_text("namespace"), JsonView(args).get_text("name")))
        for action, args in list_request_steps(request.action, request.args)
    ]


def _list_rerun_jobs(row: ChangeRow) -> list[_Job]:
    return [job for action, job in _list_steps(row) if action == _RERUN_ACTION]


def _list_started_jobs(row: ChangeRow) -> list[_Job]:
    has_steps = row.request_fields.get_text("action") == "steps"
    jobs = []
    for number, (action, (namespace, name)) in enumerate(_list_steps(row), start=1):
        if action in _JOB_ACTIONS:
            stamp = compute_json_digest([row.digest, number]) if has_steps else Digest(row.digest)
            jobs.append((namespace, Create("jobs.batch", namespace, name, {}).format_object_name(stamp)))
    return jobs


def _iter_executed_rows(
    change_store: ChangeStore, cluster: str, actions: tuple[str, ...]
) -> Iterator[ChangeRow]:
    request_text = cast(change.c.request, Text)
    query = (
        select(change.c.id)
        .join(execution, execution.c.change == change.c.id)
        .where(change.c.cluster == cluster, or_(*(request_text.contains(action) for action in actions)))
        .order_by(change.c.requested_at.desc())
        .limit(_MAX_SEARCHED_CHANGES)
    )
    with change_store.store.read() as connection:
        change_ids = connection.scalars(query).all()
    for change_id in change_ids:
        row = find_row(change_store, change_id)
        if row and not has_ended_without_write(row.state, row.outcome):
            yield row
