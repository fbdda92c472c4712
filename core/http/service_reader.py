"""Reads data from a service that the operator configured, such as a log store, a metric store or a platform.

Threat: a read changes something. A credential is sent unencrypted or to another host. A response never ends.
A request continues although nobody waits for it.

Mechanism: only GET is allowed, and POST to the paths that the reader lists. HTTPS is required unless the
operator allows plain HTTP. No proxy or credentials are taken from the environment. Redirects are not
followed, except for a download from a listed host, which receives no credential. Time, size and rate are
limited. A read is aborted when its question is stopped (see `Stop`).
"""

from __future__ import annotations

import json
import math
import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from fnmatch import fnmatch
from functools import cached_property
from typing import TYPE_CHECKING, Any, Protocol
from urllib.parse import quote, unquote, urlencode, urlsplit

from pydantic import JsonValue

from interlock.core.cancellation import Stop, get_current_stop_signal, raise_if_stopped, sleep_unless_stopped
from interlock.core.connections.endpoint import ClusterCredentials, Endpoint, build_auth_headers
from interlock.core.errors import BadInput, Forbidden, InterlockError, Unreachable
from interlock.core.evidence.gaps import TimedOut, UnknownShape, report_failed_read, track_read
from interlock.core.http.error_text import extract_error_explanation, remove_echoed_credentials
from interlock.core.http.outbound import format_url_for_display, require_secure_url
from interlock.core.http.rate_limits import (
    compute_rate_limit_pause,
    compute_retry_delay,
    get_shared_rate_limiter,
    is_rate_limited_response,
)
from interlock.core.http.response_shape import WatchedDocument
from interlock.core.source_outages import ConnectionFailed, OutageTracker

if TYPE_CHECKING:
    from interlock.core.connections.clients import CancellableClient, Connections

MAX_RESPONSE_BYTES = 64_000_000
_BUSY_STATUSES = frozenset({429, 502, 503, 504})
_MAX_ATTEMPTS, _MAX_WAIT_SECONDS, _MAX_PAUSE_SECONDS = 3, 10.0, 3600.0
_MAX_STORED_ERROR_CHARS, _MAX_SHOWN_ERROR_CHARS = 4_000, 300
RequestSigner = Callable[[str, str, Mapping[str, str], bytes], Mapping[str, str]]
"""A function that takes the method, URL, headers and body of a request and returns the headers with a
signature.
"""


class ServiceRefused(InterlockError):
    """The service responded with an error instead of data, or a request was not allowed to be sent.

    `status` is 0 if the request was not sent. The message may contain untrusted text from the service.
    """

    def __init__(self, message: str, status: int, response_text: str) -> None:
        super().__init__(message)
        self.status = status
        self.response_text = response_text


class ClusterRoute(Protocol):
    """A route through a cluster's API server; see `core.services.service_proxy`."""

    def allows_request(self, method: str, request_target: str) -> bool:
        """Return whether the request may carry the cluster's credential."""

    def resolve_endpoint(self) -> Endpoint:
        """Return the base URL and the login."""


@dataclass(frozen=True)
class Service:
    """The connection details of a service.

    `headers` returns the current authentication headers. `post_path_pattern` matches the paths where a POST
    only reads.
    """

    name: str
    url: str
    headers: Callable[[], Mapping[str, str]] = field(default=dict, repr=False)
    post_path_pattern: str = ""
    timeout_seconds: float = 20.0
    ca_file: str = ""
    retry_statuses: frozenset[int] = _BUSY_STATUSES
    plain_http: bool = False
    client_cert: tuple[str, str] | None = None
    proxy: str = field(default="", repr=False)
    sign_request: RequestSigner | None = field(default=None, repr=False)
    invalidate_token: Callable[[], None] | None = field(default=None, repr=False)
    """Discards a token that the service rejected with 401. The request is then sent once more."""
    requests_per_minute: int = 0
    max_bytes: int = MAX_RESPONSE_BYTES
    get_path_pattern: str = "(?s).*"
    """A pattern for the paths that may be read with GET."""
    service_proxy: ClusterRoute | None = None
    source_kind: str = "service"
    """The source of the gaps that failed reads leave."""
    may_send_empty_object: bool = False
    """Whether `{}` is a valid response, as it is for an empty list in APIs built on protocol buffers."""


@dataclass(frozen=True)
class ServiceResponse:
    """An HTTP response from a service. Header names are in lower case."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class ServiceReader:
    """A read-only HTTP client for one service. It opens its connections on the first read."""

    def __init__(self, service: Service) -> None:
        """Validate the service's URL without sending anything.

        Raises BadInput if the URL contains credentials, or uses plain HTTP where that is not allowed.
        """
        try:
            require_secure_url(service.url)
        except BadInput as error:
            is_plain_http = service.url.startswith("http://") and "@" not in service.url
            if not (is_plain_http and (service.plain_http or service.service_proxy)):
                hint = (
                    "plain_http: true allows it, for a service inside the cluster"
                    if is_plain_http
                    else error.hint
                )
                raise BadInput(error.message, hint=hint) from None
        self._service = service
        self._rate_limiter = get_shared_rate_limiter(service.name, service.url, service.requests_per_minute)
        self._outages = OutageTracker(service.name)
        self.name = service.name
        self.source_kind = service.source_kind

    def get(self, path: str, params: Mapping[str, str] | None = None) -> bytes:
        """Send a GET request and return the response body. Raises the same errors as `fetch_body`."""
        return self.fetch_body("GET", path, params)

    def get_json(self, path: str, params: Mapping[str, str] | None = None) -> dict[str, JsonValue]:
        """Send a GET request and return the response as a JSON object.

        Raises the same errors as `fetch_body`.
        """
        return self.parse_json_object(self.fetch_body("GET", path, params))

    def post_json(
        self, path: str, body: Mapping[str, JsonValue], params: Mapping[str, str] | None = None
    ) -> dict[str, JsonValue]:
        """Send `body` as JSON in a POST request and return the response as a JSON object.

        Raises the same errors as `fetch_body`.
        """
        return self.parse_json_object(
            self.fetch_body("POST", path, params, content=json.dumps(body).encode())
        )

    def fetch_body(
        self,
        method: str,
        path: str,
        params: Mapping[str, str] | None = None,
        *,
        content: bytes = b"",
        content_type: str = "application/json",
    ) -> bytes:
        """Send a request and return the response body. Retry a few times if the service is busy.

        Raises Forbidden if the service rejects our credential.
        Raises Unreachable if the service does not respond in time, stays busy, or its rate limit is
        exhausted.
        Raises ServiceRefused for any other error response, and without sending if the method or path is not
        allowed.
        Raises BadInput if the response is too large.
        Raises Stopped if nobody waits for the result any more.
        """
        return self.fetch_response(method, path, params, content=content, content_type=content_type).body

    def fetch_response(
        self,
        method: str,
        path: str,
        params: Mapping[str, str] | None = None,
        *,
        content: bytes = b"",
        content_type: str = "application/json",
    ) -> ServiceResponse:
        """Send a request and return the response with its headers. Raises the same errors as `fetch_body`."""
        with self._track_request(method, path, urlencode(params or {}), content):
            response = self._send_with_retries(method, path, params or {}, content, content_type)
            if not 200 <= response.status < 300:
                raise self._build_response_error(response)
        return response

    @contextmanager
    def _track_request(self, *request: str | bytes) -> Iterator[None]:
        """Record a failure as a gap. A status such as 400 or 404 answers a probe, so the caller judges it."""
        try:
            with track_read(self.source_kind, self.name, request):
                yield
        except (ServiceRefused, BadInput) as error:
            if isinstance(error, BadInput) or not 400 <= error.status < 500:
                report_failed_read(self.source_kind, self.name, error, request)
            raise

    def require_success(self, response: ServiceResponse) -> ServiceResponse:
        """Return a successful response. For another, raise the same errors as `fetch_body`."""
        if 200 <= response.status < 300:
            return response
        with self._track_request():
            raise self._build_response_error(response)

    def fetch_unchecked_response(
        self, method: str, path: str, *, content: bytes, content_type: str
    ) -> ServiceResponse:
        """Send a request like `fetch_response`, but return an error response instead of raising."""
        with self._track_request(method, path, content):
            return self._send_with_retries(method, path, {}, content, content_type)

    def download(self, path: str, redirect_hosts: Sequence[str] = ()) -> bytes:
        """Return the body at `path`, following one redirect if necessary.

        The redirect must lead to the service's own host or to a host that matches `redirect_hosts`. Raises
        the same errors as `fetch_body`.
        """
        response = self.fetch_unchecked_response("GET", path, content=b"", content_type="")
        if 200 <= response.status < 300:
            return response.body
        redirect_url = urlsplit(response.headers.get("location", ""))
        allowed_hosts = (*redirect_hosts, urlsplit(self._service.url).hostname or "")
        if not (
            300 <= response.status < 400
            and redirect_url.hostname
            and any(fnmatch(redirect_url.hostname, host_pattern) for host_pattern in allowed_hosts)
        ):
            self.require_success(response)
        origin = f"{redirect_url.scheme}://{redirect_url.netloc}"
        redirect_reader = ServiceReader(
            replace(
                self._service,
                url=origin,
                headers=dict,
                client_cert=None,
                sign_request=None,
                invalidate_token=None,
                get_path_pattern="(?s).*",
            )
        )
        try:
            return redirect_reader.get(f"{redirect_url.path}?{redirect_url.query}")
        finally:
            redirect_reader.close()

    def send_prepared_request(
        self, method: str, request_target: str, headers: Mapping[str, str], content: bytes
    ) -> ServiceResponse:
        """Send a request that a vendor's SDK has built, and return the response whatever its status.

        The paths are not checked. The caller must have checked that the request is a read.
        """
        self._wait_for_rate_limit()
        return self._send_request(method, request_target, headers, content)

    def _send_with_retries(
        self, method: str, path: str, params: Mapping[str, str], content: bytes, content_type: str
    ) -> ServiceResponse:
        service = self._service
        if not re.fullmatch(
            {"GET": service.get_path_pattern, "POST": service.post_path_pattern}.get(method, "(?!)"), path
        ):
            raise ServiceRefused(f"{method} {path} is no read of {service.name}: it was not sent", 0, "")
        if path != service.url and (
            urlsplit(path).netloc or {".", ".."} & set(unquote(urlsplit(path).path).split("/"))
        ):
            raise ServiceRefused(f"{path} leads out of {service.name}: it was not sent", 0, "")
        request_target = f"{path}?{urlencode(params, quote_via=quote)}" if params else path
        default_headers = {
            "accept": "application/json",
            **({"content-type": content_type} if content else {}),
        }
        invalidate_token = service.invalidate_token
        for attempt in range(_MAX_ATTEMPTS):
            self._wait_for_rate_limit()
            headers: Mapping[str, str] = {**default_headers, **service.headers()}
            if service.sign_request:
                headers = service.sign_request(
                    method, service.url.rstrip("/") + request_target, headers, content
                )
            response = self._send_request(method, request_target, headers, content)
            is_rate_limited = is_rate_limited_response(response.status, response.headers, response.body)
            pause_seconds = compute_rate_limit_pause(
                response.status, response.headers, response.body, time.time()
            )
            if pause_seconds:
                self._rate_limiter.pause_requests(min(pause_seconds, _MAX_PAUSE_SECONDS))
                if is_rate_limited and pause_seconds > _MAX_WAIT_SECONDS:
                    raise self._build_rate_limit_error(min(pause_seconds, _MAX_PAUSE_SECONDS), response)
            elif response.status == 401 and invalidate_token:
                invalidate_token()
                invalidate_token = None
                continue
            elif (
                is_rate_limited or response.status in service.retry_statuses
            ) and attempt + 1 < _MAX_ATTEMPTS:
                sleep_unless_stopped(compute_retry_delay(response.headers, attempt, _MAX_WAIT_SECONDS))
            if not is_rate_limited and response.status not in service.retry_statuses:
                break
        return response

    def _wait_for_rate_limit(self) -> None:
        wait_seconds = self._rate_limiter.reserve_request_slot(_MAX_WAIT_SECONDS)
        if wait_seconds > _MAX_WAIT_SECONDS:
            raise self._build_rate_limit_error(wait_seconds)
        if wait_seconds:
            sleep_unless_stopped(wait_seconds)

    def _build_rate_limit_error(self, seconds: float, response: ServiceResponse | None = None) -> Unreachable:
        explanation = _format_explanation_suffix(response) if response else ""
        return Unreachable(
            f"{self.name} is busy: its rate limit is used up for {math.ceil(seconds)} more seconds{explanation}",
            hint="ask again then, or for less",
        )

    def close(self) -> None:
        """Close the connections."""
        if "_connections" in self.__dict__:
            self._connections.close()

    @cached_property
    def _endpoint(self) -> Endpoint:
        service = self._service
        if service.service_proxy:
            return service.service_proxy.resolve_endpoint()
        return Endpoint(service.url, service.ca_file or None, service.client_cert, proxy=service.proxy)

    @cached_property
    def _connections(self) -> Connections:
        from interlock.core.connections.clients import Connections

        endpoint = self._endpoint
        try:
            return Connections(endpoint, self._service.timeout_seconds)
        except BadInput as error:
            reason = error.message.partition(": ")[2]
            raise BadInput(
                f"cannot use {self._service.name} at {format_url_for_display(self._service.url)}: {reason}"
            ) from None

    def _send_request(
        self, method: str, request_target: str, headers: Mapping[str, str], content: bytes
    ) -> ServiceResponse:
        proxy = self._service.service_proxy
        if proxy and not proxy.allows_request(method, request_target):
            path = request_target.partition("?")[0]
            raise ServiceRefused(f"{method} {path} is no read of {self.name}: it was not sent", 0, "")

        def send_with_login() -> ServiceResponse:
            logins = self._connections.logins
            credentials = logins.get_credentials()
            response = self._send_over_connection(method, request_target, headers, content, credentials)
            if (
                proxy
                and response.status == 401
                and (new_credentials := logins.renew_credentials(credentials))
            ):
                return self._send_over_connection(method, request_target, headers, content, new_credentials)
            return response

        return self._outages.read_within_deadline(send_with_login)

    def _send_over_connection(
        self,
        method: str,
        request_target: str,
        headers: Mapping[str, str],
        content: bytes,
        credentials: ClusterCredentials,
    ) -> ServiceResponse:
        import httpx  # noqa: TID251 - beside core/clusters and core/outbound, see docs/architecture.md

        name, display_url = self._service.name, format_url_for_display(self._service.url)
        clients = self._connections.get_clients_for_credentials(credentials)
        all_headers = [(key.encode(), value.encode("ascii")) for key, value in headers.items()]
        if self._service.service_proxy:
            all_headers += build_auth_headers(self._endpoint, credentials)
        try:
            with clients.cancellable_pool.lease_client(
                get_current_stop_signal() or Stop()
            ) as cancellable_client:
                return _send_and_read_response(
                    cancellable_client, method, request_target, all_headers, content, self._service.max_bytes
                )
        except (httpx.ConnectError, httpx.ConnectTimeout) as error:
            raise_if_stopped()
            raise ConnectionFailed(f"cannot reach {name} at {display_url}: {error}") from None
        except httpx.TimeoutException:
            message = (
                f"{name} at {display_url} did not answer within {3 * self._service.timeout_seconds:g} seconds"
            )
            raise TimedOut(message, hint="ask for less: a shorter window, or one workload") from None
        except (httpx.HTTPError, httpx.InvalidURL) as error:
            raise_if_stopped()  # a connection that we aborted looks like one that the server closed
            raise Unreachable(f"cannot reach {name} at {display_url}: {error}") from None

    def _build_response_error(self, response: ServiceResponse) -> InterlockError:
        name, status = self._service.name, response.status
        response_text = " ".join(response.body.decode(errors="replace").split())[:_MAX_STORED_ERROR_CHARS]
        explanation = _format_explanation_suffix(response)
        if status in self._service.retry_statuses or is_rate_limited_response(
            status, response.headers, response.body
        ):
            return Unreachable(
                f"{name} is busy (HTTP {status}){explanation}", hint="ask again in a minute, or for less"
            )
        if status in (401, 403) and self._service.service_proxy:
            return Forbidden(
                f"{name} or its cluster refuses the read (HTTP {status}){explanation}",
                hint="via_cluster needs `get` on services/proxy; the store may need a `tenant`, but no login",
            )
        if status in (401, 403):
            return Forbidden(
                f"{name} refuses our credential (HTTP {status}){explanation}",
                hint="check that the settings name a secret for it, and what that login may read",
            )
        if 300 <= status < 400:
            return ServiceRefused(
                f"{name} redirects, which is not followed; name the final URL", status, response_text
            )
        return ServiceRefused(
            f"{name} answered HTTP {status}: {response_text[:_MAX_SHOWN_ERROR_CHARS]}", status, response_text
        )

    def parse_json_body(self, body: bytes) -> JsonValue:
        """Parse a response body as JSON. Raises Unreachable if it is not JSON."""
        try:
            document: JsonValue = json.loads(body)
        except ValueError, RecursionError:
            raise self._report_invalid_json() from None
        if isinstance(document, dict):
            return WatchedDocument(
                document, self.source_kind, self.name, may_be_empty=self._service.may_send_empty_object
            )
        return document

    def parse_json_object(self, body: bytes) -> dict[str, JsonValue]:
        """Parse a response body as a JSON object. Raises Unreachable if it is anything else."""
        document = self.parse_json_body(body)
        if not isinstance(document, dict):
            raise self._report_invalid_json()
        return document

    def _report_invalid_json(self) -> Unreachable:
        display_url = format_url_for_display(self._service.url)
        error = UnknownShape(f"{self.name} did not answer with JSON", hint=f"is {display_url} its address?")
        self.report_failure(error)
        return error

    def report_failure(self, error: InterlockError) -> None:
        """Record as a gap that a response of this service could not be used."""
        report_failed_read(self.source_kind, self.name, error)


def _format_explanation_suffix(response: ServiceResponse) -> str:
    explanation = extract_error_explanation(response.headers, response.body)
    return f": {explanation}" if explanation else ""


def _send_and_read_response(
    cancellable_client: CancellableClient,
    method: str,
    request_target: str,
    headers: Sequence[tuple[bytes, bytes]],
    content: bytes,
    max_bytes: int,
) -> ServiceResponse:
    extensions: dict[str, Any] = {
        "trace": cancellable_client.build_trace_callback(get_current_stop_signal() or Stop())
    }
    body = bytearray()
    response_stream = cancellable_client.client.stream(
        method, request_target, headers=headers, content=content or None, extensions=extensions
    )
    with response_stream as response:
        for chunk in response.iter_bytes():
            raise_if_stopped()
            body += chunk
            if len(body) > max_bytes:
                raise BadInput(f"the answer is larger than {max_bytes} bytes", hint="ask for fewer lines")
    sent_headers = {key.decode(): value.decode() for key, value in headers}
    response_body = (
        bytes(body) if response.is_success else remove_echoed_credentials(bytes(body), sent_headers)
    )
    return ServiceResponse(response.status_code, dict(response.headers), response_body)
