"""Serves a generated cluster and a model that knows nothing, and records the requests to both.

/_stats?reset=1        the requests since the last reset
/_truth                the right answers
/_delay?ms=30          sets a pause before each read
/v1/chat/completions   the model
/c/NAME/...            a further cluster of 100 pods, which takes two seconds for a read if NAME ends in `slow`
"""

from __future__ import annotations

import json
import re
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, urlsplit

from evals.generated_cluster.api import DISCOVERY_PATHS, answer_read, render_not_found
from evals.generated_cluster.objects import Cluster, build_fleet_cluster
from evals.generated_cluster.values import STARTED_AT, encode_json

JSON_TYPE = "application/json"
_DISCOVERY_TYPE = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_SLOW_READ_SECONDS = 2


class ClusterRead(NamedTuple):
    """An entry of `requests` in `/_stats`. `form` is `table`, `metadata` or `whole`."""

    began_at: float
    ended_at: float
    size: int
    status: int
    form: str
    path: str


class ModelCall(NamedTuple):
    """An entry of `model` in `/_stats`."""

    received_at: float
    size: int
    earlier_read_count: int
    body: str


class ClusterServer(ThreadingHTTPServer):
    """The clusters, and what was asked of them."""

    request_queue_size = 128

    def __init__(self, cluster: Cluster, handler: Callable[..., ClusterHandler], port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), handler)
        self.reads: list[ClusterRead] = []
        self.model_calls: list[ModelCall] = []
        self.delay_seconds = 0.0
        self._clusters = {"": cluster}
        self._lock = threading.Lock()

    def get_cluster(self, name: str = "") -> Cluster:
        with self._lock:
            if name not in self._clusters:
                self._clusters[name] = build_fleet_cluster(name)
            return self._clusters[name]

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
            text = encode_json({"requests": self.server.reads, "model": self.server.model_calls})
            if query.get("reset"):
                self.server.reads.clear()
                self.server.model_calls.clear()
            self.send_text(200, text)
        elif url.path == "/_delay":
            self.server.delay_seconds = float(query["ms"]) / 1000
            self.send_text(200, "{}")
        elif url.path == "/_truth":
            self.send_text(200, encode_json(_describe_truth(self.server.get_cluster())))
        else:
            self._answer_read(url.path, query)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.endswith("/chat/completions"):
            self._answer_model_call(body)
        elif "reviews" in self.path:
            self.send_text(201, encode_json({**json.loads(body), "status": {"allowed": True}}))
        else:
            self.send_text(*render_not_found())

    def _answer_read(self, path: str, query: dict[str, str]) -> None:
        began_at = time.time()
        cluster_name = ""
        if match := re.match(r"/c/([\w-]+)(/.*)", path):
            cluster_name, path = match.groups()
        cluster = self.server.get_cluster(cluster_name)
        time.sleep(_SLOW_READ_SECONDS if cluster_name.endswith("slow") else self.server.delay_seconds)
        accept = self.headers.get("Accept", "")
        status, text = answer_read(cluster, path, query, accept)
        read = ClusterRead(began_at, time.time(), len(text), status, form=_name_form(accept), path=self.path)
        self.server.reads.append(read)
        self.send_text(status, text, _choose_media_type(path))

    def _answer_model_call(self, body: bytes) -> None:
        self.server.model_calls.append(
            ModelCall(time.time(), len(body), len(self.server.reads), body.decode())
        )
        prompt_tokens = len(body) // 4
        usage = {"prompt_tokens": prompt_tokens, "completion_tokens": 5, "total_tokens": prompt_tokens + 5}
        is_streamed = json.loads(body).get("stream")
        message = {"role": "assistant", "content": "I do not know."}
        completion = {
            "id": "x",
            "created": STARTED_AT,
            "model": "stub",
            "usage": usage,
            "object": "chat.completion.chunk" if is_streamed else "chat.completion",
            "choices": [
                {"index": 0, "delta" if is_streamed else "message": message, "finish_reason": "stop"}
            ],
        }
        if is_streamed:
            self.send_text(200, f"data: {encode_json(completion)}\n\ndata: [DONE]\n\n", "text/event-stream")
        else:
            self.send_text(200, encode_json(completion))


def _describe_truth(cluster: Cluster) -> dict[str, Any]:
    objects_by_resource = {resource: objects for resource, objects in cluster.objects.items() if objects}
    return {
        "counts": {resource: len(objects) for resource, objects in objects_by_resource.items()},
        "bytes": {
            resource: len(objects[-1].render_json()) for resource, objects in objects_by_resource.items()
        },
        "broken_pods": [pod.name for pod in cluster.objects["pods"] if pod.is_broken_pod],
    }


def _name_form(accept: str) -> str:
    if "as=Table" in accept:
        return "table"
    return "metadata" if "as=Partial" in accept else "whole"


def _choose_media_type(path: str) -> str:
    if path in DISCOVERY_PATHS:
        return _DISCOVERY_TYPE
    return "text/plain" if path.endswith("/log") else JSON_TYPE
