"""Sends HTTP write requests. Each real write is sent once, and its outcome is reported clearly.

Threat: a write is sent twice, to the wrong address or without a lock, or is reported as failed although it
succeeded. Mechanism: the writer has its own credential and connections. It does not follow redirects or reuse
a connection, which might be half closed. It retries only a dry run, once, after a 401. One deadline covers
the whole response. Each request is checked against `permits` before it is sent. Guarantee: NotSent means that
nothing was sent. ApiStatusError means that this request changed nothing. Every other failure of a real write
is OutcomeUnknown.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager

import httpx  # noqa: TID251 - this is the one room that changes things over HTTP; see docs/architecture.md
from pydantic import JsonValue

from interlock.approvals.contract.command_writes import AddDebugContainer
from interlock.approvals.contract.errors import (
    AlreadyThere,
    ApiStatusError,
    Blocked,
    Conflict,
    DryRunFailed,
    NotConnected,
    NotSent,
    OutcomeUnknown,
    Unevictable,
)
from interlock.approvals.contract.writers import FIELD_MANAGER, PatchType, ResponseBody, UpgradedConnection
from interlock.approvals.edit_settings import NO_EDITS, EditSettings
from interlock.approvals.gate.command_permits import require_permitted_debug_container
from interlock.approvals.gate.permits import (
    Permit,
    Verb,
    is_named_by_stamp,
    require_permitted_cluster_request,
    require_permitted_edit,
    require_permitted_patch,
    require_stamped_cronjob_job,
    require_write_permit,
)
from interlock.core.clusters.discovery import Discovery, ResourceType
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.transport import UNAUTHORIZED, encode_path_segment
from interlock.core.connections.clients import Connections
from interlock.core.connections.endpoint import Endpoint, build_auth_headers
from interlock.core.errors import BadInput, InterlockError, Unreachable
from interlock.core.formats.json_view import JsonView

WRITE_TIMEOUT_SECONDS = 20.0
"""Timeout for one write.

It is longer than the time that an API server waits for its webhooks (10 s by default).
"""
MAX_RESPONSE_BYTES = 4_000_000
"""Maximum size of a response. An object in etcd has at most 1.5 MB."""
_PATCH_CONTENT_TYPES: Mapping[PatchType, str] = {
    "merge": "application/merge-patch+json",
    "json": "application/json-patch+json",
    "edit": "application/json-patch+json",
}
_MULTIPLE_BUDGETS_MESSAGE = "more than one PodDisruptionBudget"
"""Part of an error message of the eviction API.

The API returns it with status 500 before it changes anything (kubernetes, eviction.go).
"""
_CONNECTION_ERRORS = (
    httpx.ConnectError,
    httpx.ConnectTimeout,
    httpx.PoolTimeout,
    httpx.ProxyError,  # a proxy refused the tunnel
    httpx.UnsupportedProtocol,
)
_SWITCHING_PROTOCOLS = 101


class HttpClusterWriter:
    """Sends permitted writes to one cluster. With `dry_run`, every write is sent as a dry run."""

    def __init__(
        self,
        endpoint: Endpoint,
        *,
        dry_run: bool,
        timeout_seconds: float = WRITE_TIMEOUT_SECONDS,
        edits: EditSettings = NO_EDITS,
    ) -> None:
        self._edits = edits
        self._dry_run = dry_run
        self._write_client = NoRetryClient(endpoint, timeout_seconds)
        self._read_transport = HttpTransport(endpoint, seconds=timeout_seconds)
        self._discovery = Discovery(self._read_transport)

    def patch(
        self,
        kind: str,
        namespace: str,
        name: str,
        body: JsonValue,
        patch_type: PatchType,
        resource_version: str,
    ) -> ResponseBody:
        if patch_type == "edit":
            grant = self._edits.find_write_grant("patch", kind, namespace=namespace, name=name)
            require_permitted_edit(kind, body, grant)
        else:
            require_permitted_patch(kind, body, self._edits)
        path = f"{self._build_collection_path(kind, namespace)}/{_encode_path_segment(name)}"
        return self._send_write_request(
            "PATCH",
            path,
            _add_resource_version_lock(body, resource_version),
            _PATCH_CONTENT_TYPES[patch_type],
            permit=self._require_permit("patch", kind, namespace=namespace, name=name),
            is_edit=patch_type == "edit",
        )

    def create(self, kind: str, namespace: str, body: Mapping[str, JsonValue]) -> ResponseBody:
        name = JsonView(body).get_text("metadata", "name")
        permit = self._require_permit("create", kind, namespace=namespace, name=name)
        grant = self._edits.find_write_grant("create", kind, namespace=namespace, name=name)
        is_edit = grant is not None and not is_named_by_stamp(body)
        if not is_edit:
            require_stamped_cronjob_job(body, self._edits)
        path = self._build_collection_path(kind, namespace)
        return self._send_write_request("POST", path, dict(body), permit=permit, is_edit=is_edit)

    def delete(
        self, kind: str, namespace: str, name: str, *, uid: str, resource_version: str
    ) -> ResponseBody:
        permit = self._require_permit("delete", kind, namespace=namespace, name=name)
        path = f"{self._build_collection_path(kind, namespace)}/{_encode_path_segment(name)}"
        options = self._build_delete_options(uid, resource_version)
        return self._send_write_request("DELETE", path, options, permit=permit)

    def evict(self, namespace: str, name: str, *, uid: str, resource_version: str) -> ResponseBody:
        permit = require_write_permit("evict", "pods")
        body: dict[str, JsonValue] = {
            "apiVersion": self._discover_eviction_api_version(),
            "kind": "Eviction",
            "metadata": {"name": name, "namespace": namespace},
            "deleteOptions": self._build_delete_options(uid, resource_version, for_eviction=True),
        }
        return self._send_write_request(
            "POST",
            f"{self._build_collection_path('pods', namespace)}/{_encode_path_segment(name)}/eviction",
            body,
            permit=permit,
        )

    def add_debug_container(self, write: AddDebugContainer, resource_version: str) -> ResponseBody:
        require_permitted_debug_container(write.namespace, write.container, self._edits)
        permit = Permit("patch", "pods", subresource="ephemeralcontainers")
        pod_path = (
            f"{self._build_collection_path('pods', write.namespace)}/{_encode_path_segment(write.name)}"
        )
        body: JsonValue = {
            "metadata": {"uid": write.uid},
            "spec": {"ephemeralContainers": [dict(write.container)]},
        }
        return self._send_write_request(
            "PATCH",
            f"{pod_path}/{permit.subresource}",
            _add_resource_version_lock(body, resource_version),
            "application/strategic-merge-patch+json",
            permit=permit,
        )

    def close(self) -> None:
        """Close the connections."""
        self._write_client.close()
        self._read_transport.close()

    def _require_permit(self, verb: Verb, kind: str, *, namespace: str, name: str) -> Permit:
        """Raise NotSent unless the settings grant this write, or a named action makes it."""
        if self._edits.find_write_grant(verb, kind, namespace=namespace, name=name):
            return Permit(verb, kind)
        return require_write_permit(verb, kind)

    def _build_delete_options(
        self, uid: str, version: str, *, for_eviction: bool = False
    ) -> dict[str, JsonValue]:
        if not uid or not version:
            raise NotSent("a deletion without uid and resourceVersion is not sent")
        options: dict[str, JsonValue] = {"preconditions": {"uid": uid, "resourceVersion": version}}
        if not for_eviction:
            options |= {"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background"}
        return options | ({"dryRun": ["All"]} if self._dry_run else {})

    def _build_collection_path(self, kind: str, namespace: str) -> str:
        resource = self._resolve_resource_type(kind)
        if namespace and not resource.namespaced:  # The grant of that namespace must not cover it.
            raise NotSent(f"{kind} belong to no namespace")
        namespace_path = f"/namespaces/{_encode_path_segment(namespace)}" if resource.namespaced else ""
        return f"{resource.api_path}{namespace_path}/{resource.plural}"

    def _resolve_resource_type(self, kind: str) -> ResourceType:
        try:
            return self._discovery.resolve_resource_type(kind)
        except InterlockError as error:
            raise self._translate_discovery_error(error) from None

    def _discover_eviction_api_version(self) -> str:
        """Ask the server which API version its evictions use: policy/v1 since 1.22, policy/v1beta1 before.

        Raises NotSent if the server serves no evictions.
        """
        try:
            resource_list = JsonView(self._read_transport.get("/api/v1").parse_json())
        except InterlockError as error:
            raise self._translate_discovery_error(error) from None
        for resource in resource_list.get_children("resources"):
            if resource.get_text("name") == "pods/eviction":
                return f"{resource.get_text('group')}/{resource.get_text('version')}"
        raise NotSent("this server serves no evictions")

    def _translate_discovery_error(self, error: InterlockError) -> InterlockError:
        """Return the error to raise when API discovery failed."""
        if self._dry_run and isinstance(error, Unreachable):
            return error
        return NotSent(f"nothing was sent: {error.message}", hint=error.hint)

    def _send_write_request(
        self,
        method: str,
        path: str,
        body: JsonValue,
        content_type: str = "application/json",
        *,
        permit: Permit,
        is_edit: bool = False,
    ) -> ResponseBody:
        query = {"fieldManager": FIELD_MANAGER} if method != "DELETE" else {}
        query |= {"dryRun": "All"} if self._dry_run else {}
        if is_edit:
            # Otherwise the server drops a misspelt field. The admission policy recognises an edit by this too.
            query["fieldValidation"] = "Strict"
        require_permitted_cluster_request(method, path, query, body, dry_run=self._dry_run, permits=(permit,))
        try:
            status, response_body = self._write_client.send(method, path, query, body, content_type)
            if self._dry_run and status == UNAUTHORIZED:
                # The login was reloaded, and it is safe to repeat a dry run.
                status, response_body = self._write_client.send(method, path, query, body, content_type)
        except (NotConnected, OutcomeUnknown) as error:
            if not self._dry_run:
                raise
            raise Unreachable(f"the dry run was not answered: {error.message}") from None
        try:
            return _require_success_response(
                status, response_body, f"{method} {path}", is_eviction=path.endswith("/eviction")
            )
        except OutcomeUnknown as error:
            if not self._dry_run:
                raise
            raise DryRunFailed(f"the dry run failed: {error.message}") from None


class NoRetryClient:
    """An HTTP client that sends each request exactly once. It does not check paths; the caller must do that."""

    def __init__(self, endpoint: Endpoint, timeout_seconds: float) -> None:
        self._timeout_seconds = timeout_seconds
        self._endpoint = endpoint
        # Do not reuse connections. If the server closed an idle one, the outcome would be unknown for no
        # reason.
        self._connections = Connections(endpoint, timeout_seconds, single_use=True)

    def send(
        self,
        method: str,
        path: str,
        query: Mapping[str, str],
        body: JsonValue,
        content_type: str = "application/json",
    ) -> tuple[int, ResponseBody]:
        """Send one request and return the status and the JSON body of the response.

        After a 401, the login is reloaded for the next request; this request is not repeated.

        Raises NotSent if there is no login or no connection was made. Raises OutcomeUnknown if the request
        may have been sent and no complete response arrived in time.
        """
        content = None if body is None else json.dumps(body).encode()
        headers = {"content-type": content_type, "accept": "application/json"}
        with self._open_response(method, path, query, headers, content) as response:
            return response.status_code, _read_json_response(
                response, time.monotonic() + self._timeout_seconds
            )

    @contextmanager
    def open_upgraded_connection(
        self, path: str, query: Mapping[str, str | Sequence[str]], headers: Mapping[str, str]
    ) -> Iterator[UpgradedConnection]:
        """Send one GET that asks for another protocol. Raises as `send` does, and ApiStatusError if it is refused."""
        with self._open_response("GET", path, query, headers) as response:
            if response.status_code != _SWITCHING_PROTOCOLS:
                response_body = _read_json_response(response, time.monotonic() + self._timeout_seconds)
                _require_success_response(
                    response.status_code, response_body, f"GET {path}", is_eviction=False
                )
                raise OutcomeUnknown(f"GET {path} was answered without a stream")
            yield response.extensions["network_stream"]

    @contextmanager
    def _open_response(
        self,
        method: str,
        path: str,
        query: Mapping[str, str | Sequence[str]],
        headers: Mapping[str, str],
        content: bytes | None = None,
    ) -> Iterator[httpx.Response]:
        try:
            login = self._connections.logins.reload_credentials()
            client = self._connections.get_clients_for_credentials(login).client
        except InterlockError as error:
            raise NotSent(f"nothing was sent: {error.message}", hint=error.hint) from None
        try:
            all_headers = build_auth_headers(self._endpoint, login)
            all_headers += [(name.encode(), value.encode()) for name, value in headers.items()]
            with client.stream(
                method, path, params=dict(query), content=content, headers=all_headers
            ) as response:
                if response.status_code == UNAUTHORIZED:
                    self._connections.logins.renew_credentials(login)
                yield response
        except _CONNECTION_ERRORS as error:
            raise NotConnected(f"nothing was sent, no connection was made: {type(error).__name__}") from None
        except httpx.InvalidURL as error:
            raise NotSent(f"nothing was sent: {error}") from None
        except httpx.HTTPError as error:
            raise OutcomeUnknown(
                f"{method} {path} was sent and its answer was lost ({type(error).__name__})",
                hint="look at the object: it is settled by reading, never by sending again",
            ) from None

    def close(self) -> None:
        """Close the connections."""
        self._connections.close()


def _read_json_response(response: httpx.Response, deadline: float) -> ResponseBody:
    body = bytearray()
    for chunk in response.iter_bytes():
        body += chunk
        if len(body) > MAX_RESPONSE_BYTES or time.monotonic() > deadline:
            raise httpx.ReadTimeout("the answer is too long or too late")
    try:
        document = json.loads(body) if body else {}
    except ValueError:
        document = None
    if not isinstance(document, dict):
        if response.status_code < 300:
            raise httpx.RemoteProtocolError("the answer is no JSON object")
        return {"message": bytes(body[:300]).decode("utf-8", errors="replace")}
    return document


def _require_success_response(
    status: int, response_body: ResponseBody, request_line: str, *, is_eviction: bool
) -> ResponseBody:
    if 200 <= status < 300:
        return response_body
    status_object = JsonView(response_body)
    # An error in decoding a patched object first quotes the whole object, with any secrets in it.
    _, quoted_object_end, field_errors = status_object.get_text("message").rpartition('}": ')
    if quoted_object_end and status in (400, 422):
        raise ApiStatusError(
            field_errors[:500], status=status, hint="check the field's spelling, place and type"
        )
    message, reason = (
        status_object.get_text("message")[:500] or f"{request_line}: {status}",
        status_object.get_text("reason"),
    )
    if status == 500 and is_eviction and _MULTIPLE_BUDGETS_MESSAGE in message:
        hint = "let one disruption budget select the pod, or request delete-pod"
        raise Unevictable(message, status=status, reason=reason, hint=hint)
    # A 408 or 5xx may come from a proxy on the way to the server, or may come after the write was applied.
    if not 400 <= status < 500 or status == 408:
        raise OutcomeUnknown(
            f"{request_line} was answered with {status}, which does not tell what became of it: {message}",
            hint="look at the object: it is settled by reading, never by sending again",
        )
    error_class: type[ApiStatusError] = ApiStatusError
    if status == 409:
        error_class = AlreadyThere if reason == "AlreadyExists" else Conflict
    elif status == 429 and is_eviction:
        error_class = Blocked
    raise error_class(message, status=status, reason=reason)


def _add_resource_version_lock(body: JsonValue, version: str) -> JsonValue:
    """Return the patch with an optimistic lock.

    If the object has another resourceVersion, the server answers 409 and changes nothing.

    Raises NotSent if `version` is empty.
    """
    if not version:
        raise NotSent("a patch without a resourceVersion is not sent")
    if isinstance(body, list):
        return [*body, {"op": "replace", "path": "/metadata/resourceVersion", "value": version}]
    document = dict(body) if isinstance(body, dict) else {}
    metadata = document.get("metadata")
    document["metadata"] = {**(metadata if isinstance(metadata, dict) else {}), "resourceVersion": version}
    return document


def _encode_path_segment(name: str) -> str:
    try:
        return encode_path_segment(name)
    except BadInput as error:
        raise NotSent(error.message) from None
