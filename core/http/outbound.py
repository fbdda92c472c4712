"""Sends HTTP requests to services that the operator configured: checkpoint endpoints, a SIEM and our hosted
models.

Clusters have their own client.

Threat: our data is sent unencrypted, to another host through a redirect, or through someone else's proxy.

Mechanism: only HTTPS is allowed, except to this machine or where the caller sets `allow_plain_http`.
Redirects are not followed. No proxy or credentials are taken from the environment; a proxy must be in the
settings. Time and size are limited. There are only a few retries, and they respect the server's Retry-After
header.
"""

from __future__ import annotations

import io
import os
import re
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from interlock.core.connections.endpoint import is_https_url
from interlock.core.errors import BadInput, Unreachable
from interlock.core.http.rate_limits import compute_retry_delay

if TYPE_CHECKING:
    import httpx  # noqa: TID251 - for the type alone
    from pydantic import SecretStr

    from interlock.core.http.route_settings import RouteSettings

_RETRYABLE_STATUSES = frozenset({408, 425, 429, 500, 502, 503, 504})
_MAX_RETRY_DELAY_SECONDS = 30.0
_LOCAL_HOSTS = frozenset({"127.0.0.1", "::1", "localhost"})
MAX_RESPONSE_BYTES = 16 * 1024 * 1024


class HttpRefused(Unreachable):
    """The service responded with a status other than 2xx.

    `body` is untrusted text from the service; never show it unredacted.
    """

    def __init__(
        self, message: str, status: int, body: bytes, headers: Mapping[str, str] | None = None
    ) -> None:
        super().__init__(message)
        self.status = status
        self.body = body
        self.headers = headers or {}


class NotAnswered(Unreachable):
    """The connection failed before a response began."""


class OutboundClient:
    """An HTTP client for configured services. Its headers may contain a token, so errors never show them."""

    def __init__(
        self,
        *,
        headers: Mapping[str, str] | None = None,
        timeout_seconds: float = 10.0,
        max_attempts: int = 4,
        sleep: Callable[[float], None] = time.sleep,
        route: RouteSettings | None = None,
        allow_plain_http: bool = False,
    ) -> None:
        """Configure the client.

        `route` names a CA and a proxy. Set `allow_plain_http` only if nothing secret is sent.
        """
        self._allow_plain_http = allow_plain_http
        self._route = route
        self._headers = dict(headers or {})
        self._timeout_seconds = timeout_seconds
        self._max_attempts = max_attempts
        self._sleep = sleep

    def post(
        self,
        url: str,
        body: bytes,
        *,
        content_type: str = "application/json",
        headers: Mapping[str, str] | None = None,
    ) -> bytes:
        """Send `body` in a POST request and return the response body. `headers` apply to this request only.

        Raises HttpRefused if the last response was not 2xx. Raises Unreachable if there was no response after
        all attempts.
        """
        return self._send_with_retries("POST", url, body, {"content-type": content_type, **(headers or {})})

    def get(self, url: str, *, max_bytes: int = MAX_RESPONSE_BYTES) -> bytes:
        """Send a GET request and return the response body.

        Raises Unreachable if there is no 2xx response after all attempts.
        """
        return self._send_with_retries("GET", url, b"", {}, max_bytes)

    def send_request_without_retry(self, method: str, url: str, body: bytes = b"") -> tuple[int, bytes]:
        """Send one JSON request and return the status and body of the response, whatever the status is.

        The request is not retried. Raises Unreachable if there is no response.
        """
        import httpx  # noqa: TID251 - as below

        require_secure_url(url)
        with self._build_http_client(url) as client:
            headers = {**self._headers, "content-type": "application/json"}
            try:
                request = client.build_request(method, url, content=body or None, headers=headers)
                response = client.send(request, stream=True)
                return response.status_code, _read_response_body(response)
            except httpx.HTTPError as error:
                raise Unreachable(
                    f"{format_url_for_display(url)} did not answer: {_describe_connection_error(error)}"
                ) from None

    def _build_http_client(self, url: str) -> httpx.Client:
        import httpx  # noqa: TID251 - as below

        from interlock.core.http.ca_trust import CA_FILE_VARIABLE, get_client_tls_context

        route = self._route
        ca_files = (os.environ.get(CA_FILE_VARIABLE), route.ca_file if route else None)
        tls = get_client_tls_context(*(Path(ca_file) for ca_file in ca_files if ca_file))
        proxy = None
        # Plain HTTP is meant for this machine, and a proxy could read it.
        if route and route.proxy and is_https_url(url):
            proxy = httpx.Proxy(route.proxy, ssl_context=tls if is_https_url(route.proxy) else None)
        return httpx.Client(
            timeout=self._timeout_seconds, verify=tls, proxy=proxy, trust_env=False, follow_redirects=False
        )

    def _send_with_retries(
        self,
        method: str,
        url: str,
        body: bytes,
        headers: Mapping[str, str],
        max_bytes: int = MAX_RESPONSE_BYTES,
    ) -> bytes:
        import tenacity

        def compute_wait_seconds(state: tenacity.RetryCallState) -> float:
            error = state.outcome.exception() if state.outcome else None
            response_headers = error.headers if isinstance(error, HttpRefused) else {}
            return compute_retry_delay(response_headers, state.attempt_number - 1, _MAX_RETRY_DELAY_SECONDS)

        require_secure_url(url, allow_plain_http=self._allow_plain_http)
        retrying = tenacity.Retrying(
            retry=tenacity.retry_if_exception(_is_retryable),
            stop=tenacity.stop_after_attempt(self._max_attempts),
            wait=compute_wait_seconds,
            sleep=self._sleep,
            reraise=True,
        )
        with self._build_http_client(url) as client:
            request = client.build_request(
                method, url, content=body or None, headers={**self._headers, **headers}
            )
            return retrying(_send_request, client, request, max_bytes)


def _send_request(client: httpx.Client, request: httpx.Request, max_bytes: int) -> bytes:
    import httpx  # noqa: TID251 - the one room beside core/clusters that may

    refusal = f"{format_url_for_display(str(request.url))} did not take it"
    try:
        response = client.send(request, stream=True)
    except httpx.HTTPError as error:
        raise NotAnswered(f"{refusal}: {_describe_connection_error(error)}") from None
    body = _read_response_body(response, max_bytes)
    if not response.is_success:
        raise HttpRefused(
            f"{refusal}: HTTP {response.status_code}", response.status_code, body, response.headers
        )
    return body


def _is_retryable(error: BaseException) -> bool:
    if isinstance(error, HttpRefused):
        return error.status in _RETRYABLE_STATUSES
    return isinstance(error, NotAnswered)


def _describe_connection_error(error: Exception) -> str:
    """Describe why a connection failed.

    Only messages from the system are repeated, because other messages may quote a header or the peer.
    """
    import ssl

    error_type = type(error).__name__
    cause: BaseException | None = error
    while cause is not None and not isinstance(cause, OSError):
        cause = cause.__cause__ or cause.__context__
    if isinstance(cause, ssl.SSLCertVerificationError):
        advice = "a company's own authority goes into ca_file or INTERLOCK_CA_FILE"
        return f"{error_type}, its certificate is not trusted: {cause.verify_message} ({advice})"
    if isinstance(cause, ssl.SSLError):
        return f"{error_type}, TLS failed: {cause.reason}"
    if isinstance(cause, OSError) and cause.strerror:
        return f"{error_type}, {cause.strerror}"
    status_match = re.match(r"\d{3}\b", str(error))
    return (
        f"{error_type}, the proxy answered {status_match[0]}"
        if status_match and error_type == "ProxyError"
        else error_type
    )


def require_secure_url(url: str, *, allow_plain_http: bool = False) -> None:
    """Check that a URL contains no credentials and uses HTTPS.

    Plain HTTP is accepted for this machine, or if `allow_plain_http` is true. Raises BadInput otherwise; the
    message shows the URL without its credentials.
    """
    parts = urlsplit(url)
    if parts.username or parts.password:
        raise BadInput(
            f"{format_url_for_display(url)} carries credentials", hint="give a token as a header setting"
        )
    if parts.scheme != "https" and not (
        parts.scheme == "http" and (allow_plain_http or parts.hostname in _LOCAL_HOSTS)
    ):
        raise BadInput(
            f"{format_url_for_display(url)} is not https", hint="plain http is for this machine only"
        )


def format_url_for_display(url: str) -> str:
    """Return the URL without its credentials and query, so that it is safe to show."""
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.hostname or ''}{f':{parts.port}' if parts.port else ''}{parts.path}"


def _read_response_body(response: httpx.Response, max_bytes: int = MAX_RESPONSE_BYTES) -> bytes:
    import httpx  # noqa: TID251 - for its error type

    body = io.BytesIO()  # it returns its bytes without a copy
    try:
        for chunk in response.iter_bytes():
            body.write(chunk)
            if body.tell() > max_bytes:
                raise Unreachable(
                    f"{format_url_for_display(str(response.url))} answered more than {max_bytes} bytes"
                )
    except httpx.HTTPError as error:
        raise Unreachable(
            f"the response of {format_url_for_display(str(response.url))} cannot be read: {_describe_connection_error(error)}"
        ) from None
    finally:
        response.close()
    return body.getvalue()


def build_bearer_header(token: SecretStr | None) -> dict[str, str]:
    return {"authorization": f"Bearer {token.get_secret_value()}"} if token else {}
