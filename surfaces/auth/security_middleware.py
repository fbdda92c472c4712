"""Middleware that checks the Host, the Origin and the body size of every request, and adds browser security
headers.

Threat: DNS rebinding, cross-site requests with a user's cookie, endless bodies, and framing.

Mechanism: a pure ASGI middleware runs before every route.

Guarantee: a state-changing request from another Origin reaches no route. A request for an unknown Host
reaches only the probes, and `/metrics` if it has an Authorization header.
"""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, MutableMapping, Sequence
from typing import Any, NamedTuple

Scope = MutableMapping[str, Any]
Message = MutableMapping[str, Any]
Receive = Callable[[], Awaitable[Message]]
Send = Callable[[Message], Awaitable[None]]
App = Callable[[Scope, Receive, Send], Awaitable[None]]

LOOPBACK_HOSTS = frozenset({"127.0.0.1", "localhost", "[::1]"})
PROBE_PATHS, METRICS_PATH = ("/healthz", "/readyz"), "/metrics"
PLANS_PATH, MAX_PLAN_BYTES = "/api/v1/plans/", 50_000_000
"""The path for Terraform plan uploads, and their size limit in bytes."""
_SAFE_METHODS = frozenset({"GET", "HEAD", "OPTIONS"})
_SECURITY_HEADERS = (
    (b"x-content-type-options", b"nosniff"),
    (b"referrer-policy", b"no-referrer"),
    (b"x-frame-options", b"DENY"),
    (b"cross-origin-resource-policy", b"same-origin"),
    (b"cache-control", b"no-store"),
)
_DEFAULT_CONTENT_SECURITY_POLICY = (
    b"default-src 'none'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'"
)


_FOREIGN_FETCH_SITES = (b"cross-site", b"same-site")


class BodyLimit(NamedTuple):
    """A route with a large limit must read no body before it has authenticated the caller."""

    path_prefix: str
    max_bytes: int
    reason: str


class SecurityMiddleware:
    """ASGI middleware that refuses unsafe requests and adds security headers to responses."""

    def __init__(
        self,
        app: App,
        *,
        allowed_hosts: frozenset[str],
        uses_https: bool,
        max_body_bytes: int,
        route_limits: Sequence[BodyLimit] = (),
    ) -> None:
        self._app = app
        self._allowed_hosts = allowed_hosts | LOOPBACK_HOSTS
        self._scheme = "https" if uses_https else "http"
        self._uses_https = uses_https
        self._body_limits = (
            *route_limits,
            BodyLimit(PLANS_PATH, MAX_PLAN_BYTES, f"a request may have {MAX_PLAN_BYTES} bytes"),
            BodyLimit(
                "",
                max_body_bytes,
                f"a request may have {max_body_bytes} bytes; the setting is serve.max_body_bytes",
            ),
        )

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass the request to the app, or respond with the reason for refusing it."""
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        refusal = self._find_refusal_reason(scope)
        if refusal:
            await _send_refusal(send, *refusal)
            return
        limit = self._select_body_limit(scope)
        body_limiter = _BodySizeLimiter(limit.max_bytes, (413, limit.reason))
        await self._app(
            scope,
            body_limiter.wrap_receive(receive),
            body_limiter.wrap_send(self._wrap_send_with_security_headers(send)),
        )

    def _find_refusal_reason(self, scope: Scope) -> tuple[int, str] | None:
        headers: dict[bytes, bytes] = dict(scope["headers"])
        host = headers.get(b"host", b"").decode("latin-1").lower()
        # A kubelet and Prometheus use the pod's address as Host. A page that uses DNS rebinding has no token,
        # so it gets no metrics.
        is_monitoring_request = scope["path"] in PROBE_PATHS or (
            scope["path"] == METRICS_PATH and b"authorization" in headers
        )
        if _strip_port(host) not in self._allowed_hosts and not is_monitoring_request:
            return 421, "this service is not reached by that name; see serve.allowed_hosts"
        origin = headers.get(b"origin")
        if (
            scope["method"] not in _SAFE_METHODS
            and origin is not None
            and not self._is_same_origin(origin, host)
        ):
            return 403, "a page of another origin may not ask this"
        # An image or script on another site would make the browser send a request as its user. Following a
        # link is allowed.
        if (
            headers.get(b"sec-fetch-site") in _FOREIGN_FETCH_SITES
            and headers.get(b"sec-fetch-dest") != b"document"
        ):
            return 403, "a page of another origin may not ask this"
        content_length = headers.get(b"content-length", b"0")
        limit = self._select_body_limit(scope)
        if not content_length.isdigit() or int(content_length) > limit.max_bytes:
            return 413, limit.reason
        return None

    def _select_body_limit(self, scope: Scope) -> BodyLimit:
        return next(limit for limit in self._body_limits if scope["path"].startswith(limit.path_prefix))

    def _is_same_origin(self, origin: bytes, host: str) -> bool:
        # A port-forward bypasses the proxy's TLS.
        is_port_forward = _strip_port(host) in LOOPBACK_HOSTS and _strip_port(host) != host
        schemes = (self._scheme, "http") if is_port_forward else (self._scheme,)
        return origin.decode("latin-1").lower() in (f"{scheme}://{host}" for scheme in schemes)

    def _wrap_send_with_security_headers(self, send: Send) -> Send:
        async def send_with_security_headers(message: Message) -> None:
            if message["type"] == "http.response.start":
                existing_names = {name.lower() for name, _ in message["headers"]}
                missing_headers = [header for header in _SECURITY_HEADERS if header[0] not in existing_names]
                if b"content-security-policy" not in existing_names:
                    missing_headers.append((b"content-security-policy", _DEFAULT_CONTENT_SECURITY_POLICY))
                if self._uses_https:
                    missing_headers.append((b"strict-transport-security", b"max-age=31536000"))
                message["headers"] = [*message["headers"], *missing_headers]
            await send(message)

        return send_with_security_headers


class _BodySizeLimiter:
    """Limits a request body that does not declare its length.

    Once the body is too large, the app receives no more of it, and the app's response is not sent.
    """

    def __init__(self, max_bytes: int, refusal: tuple[int, str]) -> None:
        self._max_bytes = max_bytes
        self._refusal = refusal
        self._received_bytes = 0
        self._refused = False

    def wrap_receive(self, receive: Receive) -> Receive:
        """Wrap `receive` so that the app sees a disconnect once the body is too large."""

        async def receive_up_to_size_limit() -> Message:
            message = await receive()
            self._received_bytes += len(message.get("body", b""))
            return {"type": "http.disconnect"} if self._received_bytes > self._max_bytes else message

        return receive_up_to_size_limit

    def wrap_send(self, send: Send) -> Send:
        """Wrap `send` so that a 413 response replaces the app's response if the body was too large."""

        async def send_unless_body_too_large(message: Message) -> None:
            if message["type"] != "http.response.start" or self._received_bytes <= self._max_bytes:
                if not self._refused:
                    await send(message)
                return
            self._refused = True
            await _send_refusal(send, *self._refusal)

        return send_unless_body_too_large


def _strip_port(host: str) -> str:
    if host.startswith("["):
        return host.partition("]")[0] + "]"
    return host.partition(":")[0]


async def _send_refusal(send: Send, status: int, reason: str) -> None:
    body = json.dumps({"error": reason, "hint": None}).encode()
    headers = [(b"content-type", b"application/json"), (b"content-length", str(len(body)).encode())]
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": body})
