"""Lets the concurrent writers of one process share a transaction.

One writer commits for all who have queued, and the others wait without a connection. Nobody returns before the
commit. A failure of the database reaches the whole group, and a bad request fails only its own writer.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import AbstractContextManager

from sqlalchemy import Connection

from interlock.core.errors import StoreAway, StoreFailed


class GroupCommitter[Request, Result]:
    """`write_requests` returns one result for each request. After a rollback, it may get a request again."""

    def __init__(
        self,
        open_transaction: Callable[[], AbstractContextManager[Connection]],
        write_requests: Callable[[Connection, Sequence[Request]], Sequence[Result]],
    ) -> None:
        self._open_transaction = open_transaction
        self._write_requests = write_requests
        self._condition = threading.Condition()
        self._queued_requests: dict[Future[Result], Request] = {}
        self._is_committing = False

    def commit_request(self, request: Request) -> Result:
        """Return the request's result once it is durable. Raises StoreFailed if it could not be written."""
        outcome: Future[Result] = Future()
        with self._condition:
            self._queued_requests[outcome] = request
            self._condition.wait_for(lambda: outcome.done() or not self._is_committing)
            if outcome.done():
                return outcome.result()
            group = self._queued_requests
            self._queued_requests = {}
            self._is_committing = True
        try:
            self._commit_group(group)
        finally:
            self._release_writers(group)
        return outcome.result()

    def _commit_group(self, group: dict[Future[Result], Request]) -> None:
        is_writing = False
        try:
            with self._open_transaction() as connection:
                is_writing = True
                results = self._write_requests(connection, list(group.values()))
                # A commit that reports a failure may have happened, so it is never repeated.
                is_writing = False
        except Exception as error:
            can_retry_alone = is_writing and len(group) > 1 and not isinstance(error, StoreAway)
            for outcome, request in group.items():
                if can_retry_alone:
                    self._commit_group({outcome: request})
                else:
                    outcome.set_exception(error)
        else:
            for outcome, result in zip(group, results, strict=True):
                outcome.set_result(result)

    def _release_writers(self, group: dict[Future[Result], Request]) -> None:
        with self._condition:
            for outcome in group:
                if not outcome.done():
                    outcome.set_exception(StoreFailed("the write was interrupted", hint="try again"))
            self._is_committing = False
            self._condition.notify_all()
