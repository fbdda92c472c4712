"""Serves a generated cluster, and records the requests to it.

/_stats?reset=1        the requests since the last reset
/_delay?ms=30          sets a pause before each read
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple
from urllib.parse import parse_qsl, urlsplit

from evals.generated_cluster.api import DISCOVERY_PATHS, answer_read, render_not_found
from evals.generated_cluster.objects import Cluster
from evals.generated_cluster.values import encode_json

JSON_TYPE = "application/json"
_DISCOVERY_TYPE = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"


class ClusterRead(NamedTuple):
    """An entry of `requests` in `/_stats`. `form` is `table`, `metadata` or `whole`."""

    began_at: float
    ended_at: float
    size: int
    status: int
    form: str
    path: str


class ClusterServer(ThreadingHTTPServer):
    """The cluster, and what was asked of it."""

    request_queue_size = 128

    def __init__(self, cluster: Cluster, handler: Callable[..., ClusterHandler], port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), handler)
        self.reads: list[ClusterRead] = []
        self.delay_seconds = 0.0
        self.cluster = cluster

    def print_port_and_serve(self) -> None:
        print(self.server_port, flush=True)
        self.serve_forever()


class ClusterHandler(BaseHTTPRequestHandler):
    """Answers one connection."""

    server: ClusterServer
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, format: str, *args: object) -> None:
        """Log nothing."""

    def send_text(self, status: int, text: str, media_type: str = JSON_TYPE) -> None:
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query))
        if url.path == "/_stats":
            text = encode_json({"requests": self.server.reads})
            if query.get("reset"):
                self.server.reads.clear()
            self.send_text(200, text)
        elif url.path == "/_delay":
            self.server.delay_seconds = float(query["ms"]) / 1000
            self.send_text(200, "{}")
        else:
            self._answer_read(url.path, query)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if "reviews" in self.path:
            self.send_text(201, encode_json({**json.loads(body), "status": {"allowed": True}}))
        else:
            self.send_text(*render_not_found())

    def _answer_read(self, path: str, query: dict[str, str]) -> None:
        began_at = time.time()
        time.sleep(self.server.delay_seconds)
        accept = self.headers.get("Accept", "")
        status, text = answer_read(self.server.cluster, path, query, accept)
        read = ClusterRead(began_at, time.time(), len(text), status, form=_name_form(accept), path=self.path)
        self.server.reads.append(read)
        self.send_text(status, text, _choose_media_type(path))


def _name_form(accept: str) -> str:
    if "as=Table" in accept:
        return "table"
    return "metadata" if "as=Partial" in accept else "whole"


def _choose_media_type(path: str) -> str:
    if path in DISCOVERY_PATHS:
        return _DISCOVERY_TYPE
    return "text/plain" if path.endswith("/log") else JSON_TYPE
