"""Receives Slack payloads. Each one is stored first, then acknowledged, and later processed by a free worker.

An event that cannot be stored is not acknowledged, so Slack sends it again. `bolt_app` receives the payloads
over HTTP, and `socket_mode` through Socket Mode.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping, Sequence

from pydantic import JsonValue

from interlock.core.errors import StoreFailed
from interlock.core.messaging.inbox import Inbox, NewDelivery
from interlock.core.redaction import Redactor
from interlock.surfaces.slack.deliveries import TriagedApps, parse_question_rewrite, parse_slack_payload

SILENT_LOGGER = logging.getLogger("interlock.slack")
Payload = Mapping[str, JsonValue]


class PayloadBatchWriter:
    """Stores incoming payloads in batches, so that two hundred simultaneous messages need only a few commits."""

    def __init__(
        self, store_payloads: Callable[[Sequence[Payload]], None], is_relevant: Callable[[Payload], bool]
    ) -> None:
        """Create the writer.

        `is_relevant` filters payloads first, so that most channel messages need no thread and no database
        access.
        """
        self._store_payloads, self._is_relevant = store_payloads, is_relevant
        self._pending: list[tuple[Payload, asyncio.Future[None]]] = []
        self._writer_task: asyncio.Task[None] | None = None

    async def accept_payload(self, payload: Payload) -> bool:
        """Store the payload if it is relevant.

        Return whether it may be acknowledged, which is False only if the store failed.
        """
        if not self._is_relevant(payload):
            return True
        stored_future = asyncio.get_running_loop().create_future()
        self._pending.append((payload, stored_future))
        if self._writer_task is None or self._writer_task.done():
            self._writer_task = asyncio.create_task(self._store_pending_batches())
        try:
            await stored_future
        except StoreFailed:
            return False
        return True

    async def _store_pending_batches(self) -> None:
        while self._pending:
            batch, self._pending = self._pending, []
            try:
                await asyncio.to_thread(self._store_payloads, [payload for payload, _ in batch])
            except Exception as error:  # every waiting request must receive the error, whatever its type
                _resolve_batch_futures(batch, error)
            else:
                _resolve_batch_futures(batch, None)


def _resolve_batch_futures(
    batch: Sequence[tuple[Payload, asyncio.Future[None]]], error: Exception | None
) -> None:
    for _, stored_future in batch:
        if stored_future.done():
            continue  # the request is no longer waiting
        if error:
            stored_future.set_exception(error)
        else:
            stored_future.set_result(None)


def build_inbox_writer(
    inbox: Inbox,
    redactor: Redactor,
    bot_user_id: str,
    on_delivery: Callable[[], None],
    triaged_apps: TriagedApps,
) -> PayloadBatchWriter:
    """Build a writer that stores Slack payloads in the inbox.

    It calls `on_delivery` when a new delivery is stored.
    """

    def parse_deliveries(payload: Payload, redact: Callable[[str], str]) -> list[NewDelivery]:
        delivery = parse_slack_payload(payload, bot_user_id, redact, triaged_apps)
        rewrite = parse_question_rewrite(payload, bot_user_id, redact)
        return list(filter(None, [delivery, rewrite]))  # The answer to an edit still needs the old text.

    def store_payloads(payloads: Sequence[Payload]) -> None:
        redact = redactor.clean_text
        deliveries = [delivery for payload in payloads for delivery in parse_deliveries(payload, redact)]
        if inbox.store_new_deliveries(deliveries):
            on_delivery()

    return PayloadBatchWriter(store_payloads, lambda payload: bool(parse_deliveries(payload, str)))
