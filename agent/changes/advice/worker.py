"""Writes the advice on waiting proposals in the background. No approval waits for it.

Each proposal is one leased job, so another replica continues after a crash.
Unless approvals run as a separate service, the requester's own `request` or `show` also asks for the advice, except
with `--json`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING

from sqlalchemy import literal, select

from interlock.agent.changes.advice.model import Advice
from interlock.agent.changes.advice.proposals import AdviceServices, advise_on_proposal
from interlock.agent.changes.advice.stored import has_stored_advice, store_advice
from interlock.approvals.record.advice_keys import ADVICE_KEY_PREFIX
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.follow_ups import FollowUpStore
from interlock.core.errors import Unreachable
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.leased_jobs import Job, JobKind, JobQueue
from interlock.core.store import tables
from interlock.core.store.conversations import generate_conversation_id

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.clock import Clock
    from interlock.core.identity import Principal
    from interlock.core.messaging.work_queue import WorkQueue

_JOB_KIND = "advise"
_LEASE_DURATION = timedelta(seconds=20)
_MAX_ATTEMPTS = 4
_MAX_WAITING = 2
_SEARCH_INTERVAL = timedelta(seconds=1)


class AdviceWorker:
    """`update_approvers` adds the advice to the messages that ask people for their decision."""

    def __init__(
        self,
        runtime: AdviceServices,
        client: ChangeClient,
        clock: Clock,
        *,
        resolve_requester: Callable[[Change], Principal],
        update_approvers: Callable[[Change], None] | None = None,
    ) -> None:
        self._runtime = runtime
        self._client = client
        self._clock = clock
        self._resolve_requester = resolve_requester
        self._update_approvers = update_approvers
        self._kind = JobKind(
            _JOB_KIND,
            self._write_advice,
            _LEASE_DURATION,
            max_waiting=_MAX_WAITING,
            calls_model=True,
            keeps_own_slots=True,
            give_up=lambda job, jobs: self._write_advice(replace(job, attempts=_MAX_ATTEMPTS), jobs),
        )

    def join_queue(self, queue: WorkQueue) -> None:
        queue.jobs.register_kind(self._kind)
        queue.jobs.register_routine(self._create_jobs, _SEARCH_INTERVAL)

    def _create_jobs(self) -> None:
        jobs = JobQueue(self._runtime.store, self._clock, "")
        for change_id in self._list_new_proposals():
            jobs.ensure_job_exists(f"{_JOB_KIND}:{change_id}")

    def _list_new_proposals(self) -> list[str]:
        change = tables.change.c
        advice = select(tables.turn.c.id).where(
            tables.turn.c.key == literal(ADVICE_KEY_PREFIX) + change.digest
        )
        job = select(tables.job.c.name).where(tables.job.c.name == literal(f"{_JOB_KIND}:") + change.id)
        query = select(change.id).where(change.state == "PROPOSED", ~advice.exists(), ~job.exists())
        with self._runtime.store.read() as connection:
            return list(connection.scalars(query))

    def _write_advice(self, job: Job, _jobs: JobQueue) -> None:
        change = self._client.get_redacted_change(job.subject)
        if not has_stored_advice(self._runtime, change):
            if change.state != "PROPOSED":
                return
            if change.card and job.attempts < _MAX_ATTEMPTS:
                is_last_attempt = job.attempts == _MAX_ATTEMPTS - 1
                requester = self._resolve_requester(change)
                advice = advise_on_proposal(
                    self._runtime, requester, change, change.card, stores_failure=is_last_attempt
                )
                if not has_stored_advice(self._runtime, change):
                    raise Unreachable(advice.reason)
            else:
                advice = Advice(state="unfinished", reason="it failed repeatedly; see the service's log")
                store_advice(
                    self._runtime, change, generate_conversation_id(), {"advice": advice.model_dump()}
                )
        self._announce_advice(self._client.get_redacted_change(change.id))

    def _announce_advice(self, change: Change) -> None:
        text = render_change_text(change, self._client.build_approval_page_url(change))
        event = ProposalEvent(change=change.id, state=change.state, text=text)
        follow_ups = FollowUpStore(self._runtime.store, self._clock)
        with self._runtime.store.write() as connection:
            follow_ups.publish_proposal_event(connection, change.conversation, event)
        if self._update_approvers:
            self._update_approvers(change)
