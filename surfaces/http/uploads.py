"""Receives the files that the page and the API attach to a question.

Threat: large bodies fill the memory or the disk, or a file enters another person's conversation.
Mechanism: the caller and the conversation's owner are checked before the body is read. A few bodies at a time wait in
nameless temporary files. Only the redacted content is stored.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from tempfile import TemporaryFile
from typing import IO, Annotated

from fastapi import APIRouter, Query, Request
from pydantic import BaseModel, ConfigDict, Field
from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect

from interlock.agent.intake.quotes import Upload
from interlock.agent.intake.uploads import store_upload
from interlock.agent.runtime import Runtime
from interlock.core.errors import BadInput
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.store.conversations import MAX_CONVERSATION_ID_LENGTH
from interlock.surfaces.auth.authn import Authenticator, Caller
from interlock.surfaces.auth.security_middleware import BodyLimit
from interlock.surfaces.error_responses import TooMany
from interlock.surfaces.http.questions import QuestionRunner
from interlock.tools.analysis.sql.inputs import MAX_FILE_BYTES, TOO_LARGE_REASON
from interlock.tools.analysis.sql.result import TOOL_NAME

FILE_BODY_LIMIT = BodyLimit("/api/v1/files", MAX_FILE_BYTES, TOO_LARGE_REASON)
MAX_FILES = 5
_MAX_NAME_LENGTH = 255
_MAX_UPLOADS_AT_ONCE = 8
_MAX_UPLOADS_PER_CALLER = 2
_MAX_RECEIVE_SECONDS = 600
_PRINTABLE_PATTERN = r"^[^\x00-\x1f]+$"


class UploadedFile(BaseModel):
    """A stored file, as a question in the same conversation names it."""

    model_config = ConfigDict(extra="forbid")

    name: str = Field(max_length=_MAX_NAME_LENGTH, pattern=_PRINTABLE_PATTERN)
    key: str = Field(pattern="^[0-9a-f]{64}$")


class UploadRoutes:
    """The route `/files`."""

    def __init__(self, runtime: Runtime, authenticator: Authenticator, questions: QuestionRunner) -> None:
        self._runtime = runtime
        self._authenticator = authenticator
        self._questions = questions
        self._uploader_ids: list[str] = []

    def add_routes(self, routes: APIRouter) -> None:
        routes.add_api_route(
            "/files", self.upload_file, methods=["POST"], summary="Upload a file for a question"
        )

    async def upload_file(
        self,
        request: Request,
        conversation: Annotated[
            str, Query(max_length=MAX_CONVERSATION_ID_LENGTH, pattern=_PRINTABLE_PATTERN)
        ],
        name: Annotated[str, Query(max_length=_MAX_NAME_LENGTH, pattern=_PRINTABLE_PATTERN)],
    ) -> UploadedFile:
        """Store the request's body as a file of the conversation."""
        caller = await run_in_threadpool(self._authorize_upload, request, conversation)
        with self._reserve_slot(caller.principal.id), TemporaryFile() as body_file:
            await _receive_body(request, body_file)
            key = await run_in_threadpool(
                self._store_file, Upload(name, body_file.read), conversation, caller
            )
        return UploadedFile(name=name, key=key)

    def _authorize_upload(self, request: Request, conversation: str) -> Caller:
        caller = self._authenticator.authenticate_reader(request)
        self._questions.enforce_per_minute_limit(caller)
        self._require_right_to_query(caller)
        # This raises Forbidden for another person's conversation.
        self._runtime.conversations.list_recent_turns(conversation, caller.principal, max_turns=1)
        return caller

    def _require_right_to_query(self, caller: Caller) -> None:
        """As for a query, the right on one cluster is enough."""
        runtime = self._runtime
        requests = (AuthzRequest(TOOL_NAME, cluster) for cluster in runtime.clusters.names)
        if not any(authorize(runtime.policy, caller.principal, request).allowed for request in requests):
            runtime.calls(caller.principal, "").require_permission(AuthzRequest(TOOL_NAME, "*"))

    @contextmanager
    def _reserve_slot(self, caller_id: str) -> Iterator[None]:
        own_count = self._uploader_ids.count(caller_id)
        if len(self._uploader_ids) >= _MAX_UPLOADS_AT_ONCE or own_count >= _MAX_UPLOADS_PER_CALLER:
            raise TooMany("other files are still being read", retry_after_seconds=10)
        self._uploader_ids.append(caller_id)
        try:
            yield
        finally:
            self._uploader_ids.remove(caller_id)

    def _store_file(self, upload: Upload, conversation: str, caller: Caller) -> str:
        key = store_upload(self._runtime, upload, conversation, caller.principal.id)
        self._runtime.audit.note(
            "file.uploaded", {"principal": caller.principal.id, "conversation": conversation}
        )
        return key


async def _receive_body(request: Request, body_file: IO[bytes]) -> None:
    """The middleware ends a body that is too large, and sends its own refusal."""
    try:
        async with asyncio.timeout(_MAX_RECEIVE_SECONDS):
            async for chunk in request.stream():
                await run_in_threadpool(body_file.write, chunk)
    except ClientDisconnect, TimeoutError:
        raise BadInput(
            "the file did not arrive whole", hint="send it again, or compress it with gzip"
        ) from None
    body_file.seek(0)
