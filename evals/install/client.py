"""A person without a browser: cookies, redirects and TLS with the company's CA. Every host name leads to the lab's ingress."""

from __future__ import annotations

import json
import re
import socket
from collections.abc import Mapping
from dataclasses import dataclass
from email.message import Message
from http.client import HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode, urljoin, urlsplit
from urllib.request import HTTPCookieProcessor, HTTPSHandler, ProxyHandler, Request, build_opener

from evals.lab.scenarios import LabError
from interlock.core.connections.tls import create_tls_context
from interlock.core.formats.json_view import JsonView

_SECONDS = 400
_MOST_FORMS = 4


@dataclass(frozen=True)
class Response:
    """The last response, after redirects."""

    url: str
    status: int
    headers: Message
    text: str

    def json(self) -> JsonView:
        """Return the body as JSON."""
        return JsonView(json.loads(self.text))


class Client:
    """Opens a new connection for each request, so the ingress chooses a pod each time."""

    def __init__(self, port: int, ca: Path) -> None:
        context = create_tls_context(ca)

        class Connection(HTTPSConnection):
            def connect(self) -> None:
                plain = socket.create_connection(("127.0.0.1", port), _SECONDS)
                self.sock = context.wrap_socket(plain, server_hostname=self.host)

        class Handler(HTTPSHandler):
            def https_open(self, req: Request) -> HTTPResponse:
                return self.do_open(Connection, req, context=context)

        self._opener = build_opener(ProxyHandler({}), Handler(), HTTPCookieProcessor())

    def send(self, url: str, body: bytes | None = None, headers: Mapping[str, str] | None = None) -> Response:
        """GET, or POST a body."""
        try:
            response = self._opener.open(Request(url, body, dict(headers or {})))
        except HTTPError as error:
            response = error
        with response:
            return Response(response.url, response.status, response.headers, response.read().decode())

    def get_json(self, url: str) -> dict[str, Any]:
        """GET a JSON object."""
        response = self.send(url)
        if response.status != 200:
            raise LabError(f"{url} answers {response.status}: {response.text[:300]}")
        return dict(json.loads(response.text))

    def post(self, url: str, document: object, headers: Mapping[str, str] | None = None) -> Response:
        """POST JSON, as a page of the same origin does."""
        own = {"Content-Type": "application/json", "Origin": f"https://{urlsplit(url).netloc}"}
        return self.send(url, json.dumps(document).encode(), own | dict(headers or {}))

    def sign_in(self, service: str, name: str) -> Response:
        """Go through the identity provider's forms, and return the page that the service shows then."""
        response = self.send(f"{service}/login")
        for _ in range(_MOST_FORMS):
            form = re.search(r'action="([^"]+)".*?name="prompt" value="(\w+)"', response.text, re.DOTALL)
            if form is None:
                return response
            fields = {"prompt": form[2], "login": name, "password": "any"}
            response = self.send(urljoin(response.url, form[1]), urlencode(fields).encode())
        raise LabError(f"the provider does not let {name} through")
