"""A Kubernetes API on loopback that holds custom resources, and refuses what their schema refuses.

Merge patches with dry run and lock. A change of anything but metadata and, where it is a subresource, the status raises
the generation, as an API server does for custom resources.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

import jsonschema

from tests.fakes.http_service import Reply, Request, served

Json = dict[str, Any]


@dataclass(frozen=True)
class Definition:
    """One kind. `status`: whether the status is a subresource."""

    kind: str
    plural: str
    group: str
    version: str
    schema: Json = field(repr=False)
    status: bool = True

    @property
    def base(self) -> str:
        """Where its version is served."""
        return f"/apis/{self.group}/{self.version}"


@dataclass
class CustomKube:
    """Its objects by kind and name, all in one namespace."""

    definitions: tuple[Definition, ...]
    namespace: str = "shop"
    objects: dict[tuple[str, str], Json] = field(default_factory=dict)
    url: str = ""

    def add(self, kind: str, name: str, **parts: Json) -> None:
        """Hold an object."""
        one = next(each for each in self.definitions if each.kind == kind)
        metadata = {
            "namespace": self.namespace,
            "name": name,
            "uid": f"{kind}-{name}",
            "generation": 1,
            "resourceVersion": "100",
        }
        body = {"apiVersion": f"{one.group}/{one.version}", "kind": kind, "metadata": metadata, **parts}
        jsonschema.validate(body, one.schema)
        self.objects[kind, name] = body

    def held(self, kind: str, name: str) -> Json:
        """An object as it is."""
        return copy.deepcopy(self.objects[kind, name])

    def controller(self, kind: str, name: str, body: Json) -> None:
        """A merge patch by the kind's own controller, to the status as well."""
        one = next(each for each in self.definitions if each.kind == kind)
        code, said = self._merge(one, name, body, by_controller=True)
        assert code == 200, said

    def got(self, path: str) -> tuple[int, Json]:
        """The answer to a GET."""
        if path == "/api":
            return 200, {"kind": "APIVersions", "versions": ["v1"]}
        if path == "/api/v1":
            return 200, {"kind": "APIResourceList", "groupVersion": "v1", "resources": []}
        if path == "/apis":
            return 200, {"kind": "APIGroupList", "groups": self._groups()}
        served = [each for each in self.definitions if each.base == path]
        if served:
            verbs = ["get", "list", "patch"]
            kinds = [{"name": d.plural, "kind": d.kind, "namespaced": True, "verbs": verbs} for d in served]
            return 200, {"kind": "APIResourceList", "groupVersion": path[6:], "resources": kinds}
        for definition in self.definitions:
            if path == f"{definition.base}/{definition.plural}":
                items = [body for (kind, _), body in self.objects.items() if kind == definition.kind]
                return 200, {"kind": f"{definition.kind}List", "metadata": {}, "items": items}
        one, name = self._named(path)
        found = self.objects.get((one.kind, name)) if one else None
        return (200, found) if found else _status(404, "NotFound", f"{path} not found", name)

    def patched(self, path: str, query: dict[str, str], body: Json) -> tuple[int, Json]:
        """The answer to a PATCH."""
        one, name = self._named(path)
        if one is None or (one.kind, name) not in self.objects:
            return _status(404, "NotFound", f"{path} not found", name)
        held = self.objects[one.kind, name]["metadata"]["resourceVersion"]
        if body.get("metadata", {}).get("resourceVersion", held) != held:
            return _status(409, "Conflict", "the object has been modified", name)
        return self._merge(one, name, body, dry=query.get("dryRun") == "All")

    def _merge(
        self, one: Definition, name: str, body: Json, *, dry: bool = False, by_controller: bool = False
    ) -> tuple[int, Json]:
        before = self.objects[one.kind, name]
        after = _merged(copy.deepcopy(before), body)
        if one.status and not by_controller:
            after["status"] = before.get("status", {})
        problem = jsonschema.exceptions.best_match(jsonschema.Draft7Validator(one.schema).iter_errors(after))
        if problem:
            return _status(422, "Invalid", f"{problem.json_path}: {problem.message}", name)
        aside = {"metadata", "status"} if one.status else {"metadata"}
        moved = any(before.get(key) != after.get(key) for key in {*before, *after} - aside)
        meta = before["metadata"]
        after["metadata"]["generation"] = meta["generation"] + moved
        after["metadata"]["resourceVersion"] = str(int(meta["resourceVersion"]) + 1)
        if not dry:
            self.objects[one.kind, name] = after
        return 200, after

    def _groups(self) -> list[Json]:
        versions = {d.group: {"groupVersion": d.base[6:], "version": d.version} for d in self.definitions}
        return [
            {"name": group, "versions": [one], "preferredVersion": one} for group, one in versions.items()
        ]

    def _named(self, path: str) -> tuple[Definition | None, str]:
        for one in self.definitions:
            start = f"{one.base}/namespaces/{self.namespace}/{one.plural}/"
            if path.startswith(start):
                return one, path.removeprefix(start)
        return None, path.rpartition("/")[2]


def _status(code: int, reason: str, message: str, name: str) -> tuple[int, Json]:
    said = {"kind": "Status", "status": "Failure", "code": code, "reason": reason, "message": message}
    return code, {**said, "details": {"name": name}}


def _merged(target: Any, patch: Any) -> Any:
    if not isinstance(patch, dict):
        return patch
    made = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            made.pop(key, None)
        else:
            made[key] = _merged(made.get(key), value)
    return made


@contextmanager
def custom_kube(*definitions: Definition) -> Iterator[CustomKube]:
    """A running one."""
    api = CustomKube(definitions)

    def answer_request(request: Request) -> Reply:
        if request.method == "GET":
            return Reply.from_document(*api.got(request.quoted_path))
        return Reply.from_document(*api.patched(request.quoted_path, request.query, request.json))

    with served(answer_request, methods=("GET", "PATCH"), keep_alive=False) as api.url:
        yield api
