"""A Kubernetes API on loopback over objects in memory, for tests with hundreds of namespaces or many clusters.

It serves discovery, paged lists with selectors, single objects and empty logs, and it records every request.
"""

import json
import re
import threading
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime

from interlock.agent.answers.events import AnswerEvent
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.http_service import Reply, Service
from tests.support.database.migrated import migrated
from tests.tools.analysis.diagnose.dump import NOW, Dump

ANA = Principal("oidc:ana")
KINDS_BY_GROUP = {
    "": "Pod Service Event ConfigMap Secret PersistentVolumeClaim Namespace Node",
    "apps": "Deployment ReplicaSet StatefulSet DaemonSet ControllerRevision",
    "batch": "Job CronJob",
    "autoscaling": "HorizontalPodAutoscaler",
}
PLURALS = {f"{kind.lower()}s" for kinds in KINDS_BY_GROUP.values() for kind in kinds.split()}
PATH_PATTERN = re.compile(r"/(?:api|apis/[^/]+)/v1(?:/namespaces/([^/]+))?/([a-z]+)(?:/([^/]+))?(/log)?")


@dataclass
class MemoryKube(Service):
    """Serves a `Dump`. Requests whose path contains `hangs_on` get no response until the server stops."""

    dump: Dump
    hangs_on: str | None = None
    delay_seconds: float = 0
    ignores_field_selectors: bool = False
    requests: list = field(default_factory=list)
    methods = ("GET",)

    def __enter__(self):
        self._stopping = threading.Event()
        self._objects = group_objects_by_plural(self.dump)
        return super().__enter__()

    def __exit__(self, *_):
        self._stopping.set()
        super().__exit__()

    def answer_request(self, request):
        return Reply.from_document(*self.respond(request.quoted_path, request.query))

    def respond(self, path, query):
        self.requests.append((path, query))
        if self.hangs_on is not None and self.hangs_on in path:
            self._stopping.wait()
        self._stopping.wait(self.delay_seconds)
        if path == "/version":
            return 200, {"gitVersion": "v1.34.0"}
        if path in ("/api", "/apis"):
            return 200, build_discovery_document(is_core=path == "/api")
        if path == "/api/v1":
            return 200, {"resources": [{"name": "pods", "kind": "Pod", "namespaced": True}]}
        match = PATH_PATTERN.fullmatch(path)
        if not match or match[2] not in PLURALS:
            return 404, {"kind": "Status", "message": "the server could not find the requested resource"}
        namespace, plural, name, log = match.groups()
        objects = [
            raw
            for raw in self._objects.get(plural, ())
            if namespace in (None, raw["metadata"].get("namespace"))
        ]
        if name:
            raw = next((raw for raw in objects if raw["metadata"]["name"] == name), None)
            missing = {"kind": "Status", "message": f'{plural} "{name}" not found', "details": {"name": name}}
            return (404, missing) if raw is None else (200, "" if log else raw)
        return 200, self._build_page(objects, query)

    def _build_page(self, objects, query):
        for key, operator, value in parse_selector(query.get("labelSelector", "")):
            objects = [
                raw
                for raw in objects
                if (raw["metadata"].get("labels", {}).get(key) == value) == (operator == "=")
            ]
        for key, operator, value in parse_selector(
            "" if self.ignores_field_selectors else query.get("fieldSelector", "")
        ):
            objects = [raw for raw in objects if (read_field(raw, key) == value) == (operator == "=")]
        start = int(query.get("continue") or 0)
        end = start + int(query.get("limit") or len(objects))
        metadata = {"resourceVersion": "1"}
        if end < len(objects):
            metadata |= {"continue": str(end), "remainingItemCount": len(objects) - end}
        return {"kind": "List", "metadata": metadata, "items": objects[start:end]}


def parse_selector(selector):
    return re.findall(r"([^,!=]+)(!?=)([^,]*)", selector)


def read_field(raw, path):
    for key in path.split("."):
        raw = raw.get(key, "") if isinstance(raw, dict) else ""
    return raw


def build_discovery_document(*, is_core):
    groups = [
        {
            "metadata": {"name": group},
            "versions": [{"version": "v1", "resources": list(map(describe_kind, kinds.split()))}],
        }
        for group, kinds in KINDS_BY_GROUP.items()
        if is_core == (not group)
    ]
    return {"kind": "APIGroupDiscoveryList", "items": groups}


def describe_kind(kind):
    scope = "Cluster" if kind in ("Namespace", "Node") else "Namespaced"
    return {
        "resource": f"{kind.lower()}s",
        "responseKind": {"kind": kind},
        "scope": scope,
        "verbs": ["get", "list"],
    }


def group_objects_by_plural(dump):
    """Return the objects of a dump, and its namespaces, in the order in which a server lists them."""
    namespaces = sorted({namespace for namespace, _ in dump.objects} - {""})
    objects_by_plural = {
        "namespaces": [
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in namespaces
        ]
    }
    for (_, plural), objects in sorted(dump.objects.items()):
        objects_by_plural.setdefault(plural, []).extend(
            sorted(objects, key=lambda raw: raw["metadata"]["name"])
        )
    return shift_times_to_now(objects_by_plural)


def shift_times_to_now(objects):
    """Return a copy of the objects in which the ages of a `Dump` count from the real time."""
    offset = datetime.now(UTC) - NOW

    def shift_time(match):
        return (datetime.fromisoformat(match[0]) + offset).strftime("%Y-%m-%dT%H:%M:%SZ")

    return json.loads(re.sub(r"\d{4}-\d\d-\d\dT[\d:]{8}Z", shift_time, json.dumps(objects)))


@contextmanager
def open_runtime_with(folder, settings, *, cache_dir=None, **options):
    """Open the product as Ana."""
    with open_runtime(
        Settings(settings),
        principal=ANA,
        state_dir=migrated(folder / "state"),
        cache_dir=cache_dir or folder / "cache",
        environment={},
        **options,
    ) as runtime:
        yield runtime


def write_policy_bundle(folder, rules):
    """Write a bundle in which people may read and send, followed by `rules`. Return its settings."""
    folder.mkdir()
    (folder / "policy.yaml").write_text('version: 1\nname: test\nsecond_signature: "off"\n')
    (folder / "main.cedar").write_text(
        '@id("read") permit(principal is Interlock::Person, action == Interlock::Action::"read", resource);\n'
        '@id("send") permit(principal is Interlock::Person, action == Interlock::Action::"send", resource);\n'
        + rules
    )
    return {"bundle": str(folder)}


def ask(runtime, question):
    """Return the answer to a question."""
    return next(
        event.answer.model_dump(mode="json")
        for event in runtime.ask(question)
        if isinstance(event, AnswerEvent)
    )
