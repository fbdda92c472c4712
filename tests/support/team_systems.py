"""A team's full settings, with twelve sources, two clusters, a repository and changes.

The clusters are the demo's recording. Every other source answers 404, and the model answers at once.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from evals.places import ROOT
from interlock.replay.kube_api.api import ReplayState
from interlock.replay.manifest import Replay
from interlock.replay.server import ReplayServer

QUESTIONS = {
    "incident": "why does checkout-api fail?",
    "everyday": "which memory limit does checkout-api have in prod?",
    "unclassified": "review the last commit",
}
_DEMO = ROOT / "replay" / "incidents" / "demo"


class StandIn(ThreadingHTTPServer):
    """The model and the sources. It keeps each model request."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _StandInHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.model_requests: list[bytes] = []


class _StandInHandler(BaseHTTPRequestHandler):
    server: StandIn

    def do_GET(self) -> None:
        self._send_response(404, "application/json", "{}")

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if not self.path.endswith("/chat/completions"):
            self.do_GET()
            return
        self.server.model_requests.append(body)
        message = {"role": "assistant", "content": "I do not know."}
        choice = {"index": 0, "message": message, "delta": message, "finish_reason": "stop"}
        completion = json.dumps({"id": "1", "created": 0, "model": "stub", "choices": [choice]})
        if json.loads(body).get("stream"):
            self._send_response(200, "text/event-stream", f"data: {completion}\n\ndata: [DONE]\n\n")
        else:
            self._send_response(200, "application/json", completion)

    def _send_response(self, status: int, content_type: str, text: str) -> None:
        self.send_response(status)
        self.send_header("content-type", content_type)
        self.send_header("content-length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, format: str, *args: object) -> None:
        """Log nothing."""


@contextmanager
def serve_team_systems() -> Iterator[tuple[StandIn, dict[str, Any]]]:
    """Yield the stand-in, and the settings that lead to it and to the clusters."""
    state = ReplayState.from_replay(Replay.load(_DEMO))

    with StandIn() as stand_in, ReplayServer(state) as cluster:
        threading.Thread(target=stand_in.serve_forever, daemon=True).start()
        try:
            yield stand_in, _build_team_settings(stand_in, cluster.url)
        finally:
            stand_in.shutdown()


def _build_team_settings(stand_in: StandIn, cluster_url: str) -> dict[str, Any]:
    url = stand_in.url
    model = {"url": f"{url}/v1", "key_variable": "STUB_KEY", "api": "chat"}
    login = {"user": "interlock", "secret_variable": "STUB_KEY"}
    redis = {"kind": "redis", "host": "127.0.0.1", "port": stand_in.server_port, **login}
    platforms = {
        "airflow": {"kind": "airflow", "url": url, **login},
        "github": {"kind": "github", "url": url, "repositories": ["acme/gitops"]},
        "mlflow": {"kind": "mlflow", "url": url},
        "opencost": {"kind": "opencost", "url": url},
    }
    return {
        "agent": {"model": "openai:stub", "models": {"openai:stub": model}, "max_seconds": 3600},
        "clusters": {
            "default": "prod",
            "named": {name: {"url": cluster_url} for name in ("prod", "staging")},
        },
        "approvals": {"enabled": True, "solo": True, "clusters": {"prod": {"write": {"url": cluster_url}}}},
        "knowledge": {"folders": [str(_DEMO / "iac")]},
        "terraform": {"workspaces": {"prod": {"path": str(_DEMO / "iac" / "terraform")}}},
        "connectors": {
            "sources": {"pagerduty": {"kind": "pagerduty", "url": url, "secret_variable": "STUB_KEY"}}
        },
        "databases": {"sources": {"cache": redis}},
        "grafana": {"sources": {"grafana": {"url": url}}},
        "logs": {"sources": {"loki": {"kind": "loki", "url": url}}},
        "metrics": {"sources": {"prometheus": {"url": url}}},
        "platforms": {"sources": platforms},
        "queues": {"sources": {"broker": {"kind": "rabbitmq", "url": url, **login}}},
        "registries": {"sources": {"registry": {"url": url}}},
        "traces": {"sources": {"jaeger": {"kind": "jaeger", "url": url}}},
    }
