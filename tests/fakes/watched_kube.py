"""A Kubernetes API on loopback whose objects change, with lists, watches, logs and access reviews.

A watch delivers the changes after its resource version and then ends, so a test can step a watcher.
"""

import copy
import json
import re
from datetime import UTC, datetime

from tests.fakes.http_service import Reply, Service

KINDS_BY_GROUP = {
    "": "Pod Service Event ConfigMap Secret Namespace Node",
    "apps": "Deployment ReplicaSet StatefulSet DaemonSet ControllerRevision",
    "batch": "Job CronJob",
    "autoscaling": "HorizontalPodAutoscaler",
    "networking.k8s.io": "NetworkPolicy Ingress",
    "example.com": "Widget",
}


def format_plural(kind):
    return {"NetworkPolicy": "networkpolicies", "Ingress": "ingresses"}.get(kind, f"{kind.lower()}s")


PLURALS = {format_plural(kind) for kinds in KINDS_BY_GROUP.values() for kind in kinds.split()}
PATH_PATTERN = re.compile(r"/(?:api|apis/[^/]+)/v1(?:/namespaces/([^/]+))?/([a-z]+)(?:/([^/]+))?(/log)?")


def format_now():
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class WatchedKube(Service):
    """`logs` is keyed by (pod, previous). `namespaces_by_user` limits what an impersonated user may read."""

    methods = ("GET", "POST")

    def __init__(self):
        self.objects, self.changes, self.logs, self.requests = {}, [], {}, []
        self.namespaces_by_user = {}
        self.resource_version = self.oldest_resource_version = 1

    def answer_request(self, request):
        user = request.headers.get("impersonate-user")
        if request.method == "GET":
            return Reply.from_document(*self.respond(request.quoted_path, request.query, user))
        namespace = request.json["spec"]["resourceAttributes"]["namespace"]
        return Reply.of({"status": {"allowed": self.is_allowed(user, namespace)}}, 201)

    def put(self, kind, namespace, name, *, metadata=None, **fields):
        """Create or replace an object."""
        key = format_plural(kind), namespace, name
        if namespace and ("namespaces", "", namespace) not in self.objects:
            self.put("Namespace", "", namespace)
        self.resource_version += 1
        identity = {
            "name": name,
            "uid": f"uid-{namespace}-{name}",
            "creationTimestamp": "2026-01-01T00:00:00Z",
        }
        identity |= {"namespace": namespace} if namespace else {}
        identity |= {"resourceVersion": str(self.resource_version), **(metadata or {})}
        raw = copy.deepcopy({"kind": kind, "metadata": identity, **fields})
        self.changes.append((self.resource_version, key, "MODIFIED" if key in self.objects else "ADDED", raw))
        self.objects[key] = raw

    def delete(self, kind, namespace, name):
        key = format_plural(kind), namespace, name
        self.resource_version += 1
        raw = copy.deepcopy(self.objects.pop(key))
        raw["metadata"]["resourceVersion"] = str(self.resource_version)
        self.changes.append((self.resource_version, key, "DELETED", raw))

    def compact(self):
        """Make the next watch of every client expire."""
        self.resource_version += 1
        self.oldest_resource_version = self.resource_version

    def count_lists(self, plural):
        return sum(path.endswith(f"/{plural}") and "watch" not in query for path, query in self.requests)

    def respond(self, path, query, user):
        self.requests.append((path, query))
        if path == "/version":
            return 200, {"gitVersion": "v1.34.0"}
        if path in ("/api", "/apis"):
            return 200, _build_discovery_document(is_core=path == "/api")
        if path == "/api/v1":
            return 200, {
                "resources": [{"name": plural, "namespaced": True} for plural in ("pods", "configmaps")]
            }
        match = PATH_PATTERN.fullmatch(path)
        if not match or match[2] not in PLURALS:
            return 404, {"kind": "Status", "message": "the server could not find the requested resource"}
        namespace, plural, name, log = match.groups()
        if plural != "namespaces" and not self.is_allowed(user, namespace):
            return 403, {"kind": "Status", "message": f"{plural} is forbidden"}
        if name:
            raw = self.objects.get((plural, namespace or "", name))
            if raw is None:
                return 404, {
                    "kind": "Status",
                    "message": f'{plural} "{name}" not found',
                    "details": {"name": name},
                }
            return 200, self.logs.get((name, query.get("previous") == "true"), "") if log else raw
        if query.get("watch"):
            return 200, self._build_watch_stream(plural, namespace, int(query["resourceVersion"]))
        return 200, self._build_page(plural, namespace, query)

    def is_allowed(self, user, namespace):
        return not user or namespace in self.namespaces_by_user.get(user, ())

    def _build_watch_stream(self, plural, namespace, start):
        if start < self.oldest_resource_version:
            return json.dumps({"type": "ERROR", "object": {"kind": "Status", "code": 410}}) + "\n"
        newest = self.resource_version
        events = [
            {"type": change_type, "object": raw}
            for version, key, change_type, raw in list(self.changes)
            if start < version and key[0] == plural and namespace in (None, key[1])
        ]
        if not events:
            events.append(
                {"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": str(max(newest - 1, start))}}}
            )
        return "".join(json.dumps(event) + "\n" for event in events)

    def _build_page(self, plural, namespace, query):
        objects = [
            raw
            for key, raw in sorted(self.objects.items(), key=lambda pair: f"{pair[0][1]}/{pair[0][2]}")
            if key[0] == plural and namespace in (None, key[1]) and _matches_selectors(raw, query)
        ]
        start = int(query.get("continue") or 0)
        end = start + int(query.get("limit") or len(objects))
        metadata = {"resourceVersion": str(self.resource_version)}
        if end < len(objects):
            metadata["continue"] = str(end)
            if not query.keys() & {"labelSelector", "fieldSelector"}:
                metadata["remainingItemCount"] = len(objects) - end
        return {"kind": "List", "metadata": metadata, "items": objects[start:end]}


def _matches_selectors(raw, query):
    for parameter in ("labelSelector", "fieldSelector"):
        for key, operator, expected in re.findall(r"([^,!=]+)(!?=)([^,]*)", query.get(parameter, "")):
            value = raw
            for part in ("metadata", "labels", key) if parameter == "labelSelector" else key.split("."):
                value = value.get(part, "") if isinstance(value, dict) else ""
            if (value == expected) != (operator == "="):
                return False
    return True


def _build_discovery_document(*, is_core):
    def describe_kind(kind):
        scope = "Cluster" if kind in ("Namespace", "Node") else "Namespaced"
        verbs = ["get", "list", "watch"]
        return {
            "resource": format_plural(kind),
            "responseKind": {"kind": kind},
            "scope": scope,
            "verbs": verbs,
        }

    groups = [
        {
            "metadata": {"name": group},
            "versions": [{"version": "v1", "resources": [*map(describe_kind, kinds.split())]}],
        }
        for group, kinds in KINDS_BY_GROUP.items()
        if is_core == (not group)
    ]
    return {"kind": "APIGroupDiscoveryList", "items": groups}
