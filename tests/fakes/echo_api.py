"""A Kubernetes API on loopback that answers with whom it was asked as: every object and log carries the asking user.

It speaks the wire format: discovery, lists, objects, logs. What it never does is answer two users alike, so that any
answer that reaches the wrong person shows.
"""

from __future__ import annotations

import threading
from collections import Counter
from collections.abc import Mapping
from typing import Any

from tests.fakes.http_service import Reply, Request, Service

Json = dict[str, Any]
NAMESPACE = "shared"
KINDS = (("pods", "Pod", True), ("namespaces", "Namespace", False), ("services", "Service", True))
NOBODY = "nobody"


def reply(path: str, user: str, groups: tuple[str, ...], pods: int) -> tuple[int, Json | str]:
    """What goes over the wire for one path, to one user."""
    if path == "/version":
        return 200, {"gitVersion": "v1.30.0"}
    if path == "/api":
        return 200, {"kind": "APIVersions", "versions": ["v1"]}
    if path == "/apis":
        return 200, {"kind": "APIGroupList", "groups": []}
    if path == "/api/v1":
        resources = [{"name": n, "kind": k, "namespaced": s, "verbs": ["get", "list"]} for n, k, s in KINDS]
        return 200, {"kind": "APIResourceList", "groupVersion": "v1", "resources": resources}
    if path.endswith("/log"):
        return 200, f"2026-03-01T10:00:00Z told to {user}\n"
    if path.endswith("/namespaces"):
        return 200, {"metadata": {}, "items": [{"metadata": {"name": NAMESPACE}}]}
    items = [_pod(f"{user}-{number}", user, groups) for number in range(pods)]
    if path.endswith("/pods"):
        return 200, {"kind": "PodList", "metadata": {"resourceVersion": "1"}, "items": items}
    named = next((item for item in items if path.endswith(f"/pods/{item['metadata']['name']}")), None)
    if named:
        return 200, named
    name = path.rpartition("/")[2]
    if "/pods/" not in path:
        return 404, {"kind": "Status", "code": 404, "message": "the server could not find it", "details": {}}
    return 404, {
        "kind": "Status",
        "code": 404,
        "message": f'pods "{name}" not found',
        "details": {"name": name},
    }


def _pod(name: str, user: str, groups: tuple[str, ...]) -> Json:
    # Not well, so that summaries and diagnoses name it.
    waiting = {"waiting": {"reason": "CrashLoopBackOff", "message": f"told to {user}"}}
    state = {"name": "c", "ready": False, "restartCount": 3, "state": waiting}
    return {
        "metadata": {"name": name, "namespace": NAMESPACE, "uid": name, "labels": {"seen-by": user}},
        "spec": {"nodeName": f"node-of-{user}", "containers": [{"name": "c", "image": f"image-of-{user}:1"}]},
        "status": {"phase": "Running", "containerStatuses": [state], "message": " ".join(groups)},
    }


class EchoApi(Service):
    """A running server: `with EchoApi() as api`, then `api.url`. `asked` counts requests by user."""

    methods = ("GET",)

    def __init__(self, pods: int = 2) -> None:
        self.asked: Counter[str] = Counter()
        self._pod_count = pods
        self._lock = threading.Lock()

    def answer_request(self, request: Request) -> Reply:
        user = request.headers.get("impersonate-user", NOBODY)
        groups = tuple(value for name, value in request.header_lines if name == "impersonate-group")
        with self._lock:
            self.asked[user] += 1
        return Reply.from_document(*reply(request.quoted_path, user, groups, self._pod_count))

    def settings(self, users: Mapping[str, str], **more: Any) -> Json:
        """The settings of a cluster that asks it as these users: canonical id -> user."""
        return {"url": self.url, "impersonate": True, "users": dict(users), **more}
