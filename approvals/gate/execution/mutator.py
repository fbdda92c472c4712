"""The only client that can change a cluster or a service. Only the executor may import this module.

Threat: a change is made that nobody signed. Mechanism: import-linter allows only one module to import this
one. The client has its own credential, never a reader's. It sends only requests that are listed in `permits`,
`command_permits` or `forge_permits`. Guarantee: a process without this module's credential changes nothing.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from contextlib import closing
from typing import Literal

from pydantic import JsonValue

from interlock.approvals.contract.command_writes import CommandResult, RunCommand
from interlock.approvals.contract.errors import ApiStatusError, NotSent, OutcomeUnknown
from interlock.approvals.contract.writers import ResponseBody
from interlock.approvals.edit_settings import NO_EDITS, EditSettings
from interlock.approvals.gate.command_permits import require_permitted_command
from interlock.approvals.gate.execution.command_stream import build_exec_request, read_command_stream
from interlock.approvals.gate.forge_permits import require_permitted_forge_request
from interlock.approvals.gate.http_writer import WRITE_TIMEOUT_SECONDS, HttpClusterWriter, NoRetryClient
from interlock.approvals.pull_requests.forge_writes import ForgeWrite
from interlock.approvals.pull_requests.forges.requests import (
    build_forge_request,
    find_refusal_in_success,
    get_forge_query,
)
from interlock.approvals.pull_requests.forges.write_endpoint import ForgeEndpoint
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView

_SILENCE_ID_PATTERN = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}")
_SILENCE_FIELDS = frozenset({"matchers", "startsAt", "endsAt", "createdBy", "comment"})


class HttpMutator(HttpClusterWriter):
    """Sends real writes to a cluster, to Alertmanager and to forges. Each has its own endpoint."""

    changes_things: Literal[True] = True

    def __init__(
        self,
        cluster: Endpoint,
        *,
        alertmanager: Endpoint | None = None,
        forges: Callable[[str], ForgeEndpoint] | None = None,
        timeout_seconds: float = WRITE_TIMEOUT_SECONDS,
        edits: EditSettings = NO_EDITS,
    ) -> None:
        super().__init__(cluster, dry_run=False, timeout_seconds=timeout_seconds, edits=edits)
        self._alertmanager = NoRetryClient(alertmanager, timeout_seconds) if alertmanager else None
        self._forges = forges
        self._timeout_seconds = timeout_seconds

    def run_command(self, write: RunCommand) -> CommandResult:
        require_permitted_command(write.namespace, self._edits)
        with self._write_client.open_upgraded_connection(*build_exec_request(write)) as connection:
            return read_command_stream(connection, write.timeout_seconds)

    def create_silence(self, body: Mapping[str, JsonValue]) -> ResponseBody:
        """Create a silence and return `{silenceID}`. An existing silence is never updated."""
        if set(body) != _SILENCE_FIELDS:
            raise NotSent("a silence has matchers, start, end, author and comment, and nothing else")
        return self._send_alertmanager_request("POST", "/api/v2/silences", dict(body))

    def expire_silence(self, id: str) -> None:
        """Expire the silence with this id."""
        if not _SILENCE_ID_PATTERN.fullmatch(id):
            raise NotSent(f"{id[:60]!r} is not the id of a silence")
        self._send_alertmanager_request("DELETE", f"/api/v2/silence/{id}", None)

    def write_to_forge(self, forge: str, write: ForgeWrite) -> None:
        if self._forges is None:
            raise NotSent("this change holds no token of a forge")
        try:
            forge_endpoint = self._forges(forge)
            method, path, body = build_forge_request(forge_endpoint.kind, write)
            client = NoRetryClient(forge_endpoint.select_endpoint(path), self._timeout_seconds)
        except BadInput as error:
            raise NotSent(f"nothing was sent: {error.message}", hint=error.hint) from None
        with closing(client):
            require_permitted_forge_request(
                forge_endpoint.kind,
                forge_endpoint.repositories,
                method,
                path,
                body,
                branch_prefix=forge_endpoint.branch_prefix,
            )
            status, response_body = client.send(method, path, get_forge_query(forge_endpoint.kind), body)
        if refusal := find_refusal_in_success(forge_endpoint.kind, JsonView(response_body)):
            raise ApiStatusError(f"the forge {forge} refused {method} {path}: {refusal[:300]}", status=409)
        if status == 200 and (errors := JsonView(response_body).get_children("errors")):
            # GraphQL reports a timeout in this way, and the commit may exist.
            raise OutcomeUnknown(
                f"the forge {forge} answered {method} {path}: {errors[0].get_text('message')[:300]}"
            )
        if 200 <= status < 300:
            return
        message = f"the forge {forge} answered {method} {path} with {status}: {str(response_body.get('message', ''))[:300]}"
        if 300 <= status < 500 and status != 408:
            raise ApiStatusError(message, status=status)
        raise OutcomeUnknown(message)

    def close(self) -> None:
        """Close the connections."""
        super().close()
        if self._alertmanager:
            self._alertmanager.close()

    def _send_alertmanager_request(self, method: str, path: str, body: JsonValue) -> ResponseBody:
        if self._alertmanager is None:
            raise NotSent("no Alertmanager is configured for changes")
        status, response_body = self._alertmanager.send(method, path, {}, body)
        if status == 200:
            return response_body
        message = JsonView(response_body).get_text("message")[:300]
        if 400 <= status < 500 and status != 408:
            raise ApiStatusError(message or f"Alertmanager answered {status}", status=status)
        raise OutcomeUnknown(f"Alertmanager answered {status}: {message}")
