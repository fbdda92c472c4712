"""A server on loopback that answers each GET by a function of path, query and headers, and keeps what it was asked."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from tests.fakes import http_service

Json = dict[str, Any]
AGGREGATED = "APIGroupDiscoveryList"


@dataclass(frozen=True)
class Request:
    """One GET."""

    path: str
    query: Mapping[str, str]
    accept: str


@dataclass(frozen=True)
class Answer:
    """What goes back."""

    body: Json
    status: int = 200
    headers: Mapping[str, str] = field(default_factory=dict)


@contextmanager
def scripted(answer: Callable[[Request], Answer]) -> Iterator[tuple[str, list[Request]]]:
    """Its URL, and every request so far."""
    asked: list[Request] = []

    def answer_request(http_request: http_service.Request) -> http_service.Reply:
        request = Request(
            http_request.quoted_path, http_request.query, http_request.headers.get("accept", "")
        )
        asked.append(request)
        response = answer(request)
        return http_service.Reply(response.status, json.dumps(response.body).encode(), response.headers)

    with http_service.served(answer_request, methods=("GET",)) as url:
        yield url, asked


def discovered(documents: Mapping[str, Json], *, aggregated: bool) -> Callable[[Request], Answer]:
    """A server of these discovery documents, by path; with `aggregated` it knows the form of 1.26 and later."""

    def answer(request: Request) -> Answer:
        if aggregated and AGGREGATED in request.accept and request.path in ("/api", "/apis"):
            return Answer(_aggregated(documents, core=request.path == "/api"))
        if request.path in documents:
            return Answer(documents[request.path])
        return Answer({"kind": "Status", "code": 404, "message": "not found", "details": {}}, 404)

    return answer


def _aggregated(documents: Mapping[str, Json], *, core: bool) -> Json:
    groups = [{"name": "", "versions": [{"version": "v1"}]}] if core else documents["/apis"]["groups"]
    return {
        "kind": AGGREGATED,
        "apiVersion": "apidiscovery.k8s.io/v2",
        "items": [_group(documents, g) for g in groups],
    }


def _group(documents: Mapping[str, Json], group: Json) -> Json:
    versions = []
    for version in (v["version"] for v in group["versions"]):
        path = f"/apis/{group['name']}/{version}" if group["name"] else f"/api/{version}"
        listed = documents.get(path, {"resources": []})["resources"]
        resources = [_resource(r, listed) for r in listed if "/" not in r["name"]]
        versions.append({"version": version, "freshness": "Current", "resources": resources})
    return {"metadata": {"name": group["name"]} if group["name"] else {}, "versions": versions}


def _resource(entry: Json, listed: list[Json]) -> Json:
    subs = [
        {"subresource": r["name"].partition("/")[2]}
        for r in listed
        if r["name"].startswith(f"{entry['name']}/")
    ]
    scope = "Namespaced" if entry["namespaced"] else "Cluster"
    told = {
        "resource": entry["name"],
        "responseKind": {"kind": entry["kind"]},
        "scope": scope,
        "verbs": entry["verbs"],
    }
    return {**told, "shortNames": entry.get("shortNames", []), "subresources": subs}
