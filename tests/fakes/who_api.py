"""An API server on loopback that says who asked, and which server was asked, as its version."""

from __future__ import annotations

import base64
import ssl
from collections.abc import Callable

from tests.fakes.http_service import Reply, Request, Service

Accepts = Callable[[str], bool]


class WhoApi(Service):
    """`with WhoApi("one", tls) as api`: `api.url`; `api.asked` holds each path with who asked for it.

    A bearer token that `accepts` refuses is answered with 401.
    """

    methods = ("GET",)

    def __init__(
        self, name: str, tls: ssl.SSLContext | None = None, accepts: Accepts = lambda _: True
    ) -> None:
        self.asked: list[tuple[str, str]] = []
        self.accepts = accepts
        self.tls = tls
        self._name = name

    @property
    def port(self) -> int:
        return int(self.url.rpartition(":")[2])

    def answer_request(self, request: Request) -> Reply:
        caller = _describe_caller(request)
        self.asked.append((request.target, caller))
        token = request.headers.get("authorization", "").removeprefix("Bearer ")
        if not self.accepts(token):
            return Reply.of({"kind": "Status", "code": 401, "message": "Unauthorized"}, 401)
        return Reply.of({"gitVersion": f"{self._name}: {caller}", "major": "1", "minor": "32"})


def _describe_caller(request: Request) -> str:
    scheme, _, value = request.headers.get("authorization", "").partition(" ")
    parts = [f"token {value}"] if scheme == "Bearer" else []
    parts += [f"password {base64.b64decode(value).decode()}"] if scheme == "Basic" else []
    if certificate := request.client_certificate:
        parts.append(f"certificate {dict(pair[0] for pair in certificate['subject'])['commonName']}")
    for key, value in request.header_lines:
        if key.startswith("impersonate-"):
            parts.append(f"{key.removeprefix('impersonate-')} {value.encode('latin-1').decode()}")
    return ", ".join(sorted(parts, reverse=True)) or "nobody"
