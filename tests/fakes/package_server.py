"""A Helm repository, an OCI registry and a server of files in one, on loopback."""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
from collections.abc import Mapping
from typing import Any

import yaml

from tests.fakes.http_service import Reply, Request, Service

CHART_LAYER = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
TAGS_PER_PAGE = 2


def compute_digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def pack_files(files: Mapping[str, str | bytes], links: Mapping[str, str] | None = None) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz", compresslevel=1) as archive:
        for path, text in files.items():
            content = text.encode() if isinstance(text, str) else text
            member = tarfile.TarInfo(path)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
        for path, target in (links or {}).items():
            member = tarfile.TarInfo(path)
            member.type = tarfile.SYMTYPE
            member.linkname = target
            archive.addfile(member)
    return buffer.getvalue()


def pack_chart(name: str, version: str, files: Mapping[str, str | bytes] | None = None) -> bytes:
    chart_files = {"Chart.yaml": f"apiVersion: v2\nname: {name}\nversion: {version}\n", **(files or {})}
    return pack_files({f"{name}/{path}": content for path, content in chart_files.items()})


class PackageServer(Service):
    """Serves `replies` by path. With an `authorization`, it refuses every request that lacks it."""

    keep_alive = False

    def __init__(self, authorization: str = "") -> None:
        self.authorization = authorization
        self.replies: dict[str, Reply] = {}
        self.requests: list[Request] = []
        self._indexes: dict[str, dict[str, list[dict[str, Any]]]] = {}
        self._tags: dict[str, list[str]] = {}

    @property
    def host(self) -> str:
        return self.url.partition("//")[2]

    def publish_chart(self, path: str, name: str, version: str, archive: bytes = b"", **fields: Any) -> str:
        """Add or replace a release of the Helm repository at `path`, and return its digest."""
        archive = archive or pack_chart(name, version)
        file_name = f"{name}-{version}.tgz"
        digest = compute_digest(archive)
        release = {"version": version, "urls": [file_name], "digest": digest.partition(":")[2], **fields}
        entries = self._indexes.setdefault(path, {})
        entries[name] = [release, *(old for old in entries.get(name, []) if old["version"] != version)]
        self.replies[f"{path}/index.yaml"] = Reply(body=yaml.safe_dump({"entries": entries}).encode())
        self.replies[f"{path}/{file_name}"] = Reply(body=archive)
        return digest

    def push_layer(self, repository: str, tag: str, archive: bytes, media_type: str = CHART_LAYER) -> str:
        """Tag a manifest with one layer, and return the manifest's digest."""
        layer = {"mediaType": media_type, "digest": compute_digest(archive), "size": len(archive)}
        manifest = json.dumps({"schemaVersion": 2, "layers": [layer]}).encode()
        for reference in (tag, compute_digest(manifest)):
            self.replies[f"/v2/{repository}/manifests/{reference}"] = Reply(body=manifest)
        self.replies[f"/v2/{repository}/blobs/{layer['digest']}"] = Reply(body=archive)
        self._tags.setdefault(f"/v2/{repository}/tags/list", []).append(tag)
        return compute_digest(manifest)

    def answer_request(self, request: Request) -> Reply:
        self.requests.append(request)
        if self.authorization and request.headers.get("authorization") != self.authorization:
            return Reply(401, headers={"www-authenticate": 'Basic realm="packages"'})
        if request.path not in self._tags:
            return self.replies.get(request.path, Reply(404))
        tags = sorted({tag for tag in self._tags[request.path] if tag > request.query.get("last", "")})
        if len(tags) <= TAGS_PER_PAGE:
            return Reply.of({"tags": tags})
        link = f'<{request.path}?last={tags[TAGS_PER_PAGE - 1]}>; rel="next"'
        return Reply.of({"tags": tags[:TAGS_PER_PAGE]}, link=link)
