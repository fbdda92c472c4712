"""Fetches a chart or an artifact from an OCI registry. The manifest and the layer are checked by their digests."""

from __future__ import annotations

import re
from dataclasses import replace
from urllib.parse import urlsplit

from interlock.core.errors import BadInput, NotFound, Unreachable
from interlock.core.formats.image_names import DIGEST_REGEX
from interlock.core.formats.json_view import JsonView, parse_json_or_none
from interlock.core.http.service_reader import ServiceResponse
from interlock.tools.sources.upstream.archives import unpack_archive, unpack_chart
from interlock.tools.sources.upstream.cache import Resolution
from interlock.tools.sources.upstream.downloads import (
    Downloader,
    compute_digest,
    require_digest,
)
from interlock.tools.sources.upstream.lookup import Lookup
from interlock.tools.sources.upstream.registry_login import RegistryLogin
from interlock.tools.sources.upstream.routes import Route, build_missing_error
from interlock.tools.sources.upstream.semver import is_exact_version, is_version_range, select_version

_MANIFEST_TYPES = (
    "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json, */*"
)
_CHART_LAYER_TYPES = ("application/vnd.cncf.helm.chart.content.v1.tar+gzip", "application/tar+gzip")
_TAG_PATTERN = re.compile(r"\w[\w.-]{0,127}", re.ASCII)
_NEXT_PAGE_PATTERN = re.compile(r'<([^<>]*)>; *rel="?next')
_MAX_TAG_PAGES = 50


class _Repository:
    """The requests to one repository. It logs in when the registry asks for that."""

    def __init__(self, downloader: Downloader, route: Route) -> None:
        self._downloader = downloader
        self._route = route
        access = downloader.begin_request(route)
        self._login = RegistryLogin(access.host, access, downloader.environment)
        self._headers = {**self._login.service.headers(), "accept": _MANIFEST_TYPES}
        self._service = replace(self._login.service, headers=self._headers.copy)

    def fetch_response(self, path: str) -> ServiceResponse:
        target = f"/v2{self._route.path}/{path}"
        self._downloader.begin_request(self._route)
        response = self._downloader.send_to_service(self._service, target)
        if response.status == 401:
            challenge = response.headers.get("www-authenticate", "")
            self._headers.update(self._login.fetch_auth_header(challenge, self._route.path.lstrip("/")))
            response = self._downloader.send_to_service(self._service, target)
        return self._downloader.follow_redirects(self._route, target, response, _MANIFEST_TYPES)

    def fetch_tagged_manifest(self, version: str, *, skips_v_tags: bool) -> tuple[str, bytes]:
        """Return the version that a tag or a range resolves to, and its manifest. A tag has `_` for `+`."""
        tag = version.replace("+", "_")
        if _TAG_PATTERN.fullmatch(tag):
            try:
                return version, self.fetch_response(f"manifests/{tag}").body
            except NotFound:
                pass  # `1.x` is a range, and `1.2.3` also stands for the tag `v1.2.3`
        tags = {tag.replace("_", "+"): tag for tag in self._fetch_tags() if _TAG_PATTERN.fullmatch(tag)}
        full_versions = [
            tag for tag in tags if is_exact_version(tag) and not (skips_v_tags and tag.startswith("v"))
        ]
        selected_version = select_version(full_versions, version)
        if selected_version is None:
            if version and not (is_version_range(version) or _TAG_PATTERN.fullmatch(tag)):
                raise BadInput(f"the version of {self._route.address} is neither a tag nor a range")
            raise build_missing_error(self._route, f"version {version}".strip())
        return selected_version, self.fetch_response(f"manifests/{tags[selected_version]}").body

    def _fetch_tags(self) -> list[str]:
        tags: list[str] = []
        query = "n=1000"
        for _ in range(_MAX_TAG_PAGES):
            response = self.fetch_response(f"tags/list?{query}")
            tags += parse_json_object(response.body, self._route).get_string_list("tags")
            next_page = _NEXT_PAGE_PATTERN.search(response.headers.get("link", ""))
            if not next_page:
                return tags
            query = urlsplit(next_page[1]).query
        raise BadInput(f"{self._route.address} has too many tags for a range", hint="name an exact tag")


def resolve_oci_package(
    lookup: Lookup,
    route: Route,
    version: str,
    digest: str = "",
    *,
    is_chart: bool,
    skips_v_tags: bool = False,
) -> Resolution:
    """A `digest` decides alone, as it does for Flux. An artifact without a version has the tag `latest`."""
    repository = _Repository(lookup.downloader, route)
    can_move = not (digest or is_exact_version(version.replace("_", "+")))
    if digest:
        manifest = repository.fetch_response(f"manifests/{_require_digest_syntax(digest, route)}").body
        require_digest(manifest, digest, f"the manifest of {route.address}")
    else:
        version, manifest = repository.fetch_tagged_manifest(
            version if is_chart else version or "latest", skips_v_tags=skips_v_tags
        )
        digest = compute_digest(manifest)
    subject = f"{route.address} {version}".strip()

    def download_files() -> dict[str, bytes]:
        layers = parse_json_object(manifest, route).get_children("layers")
        if is_chart:
            layers = [layer for layer in layers if layer.get_text("mediaType") in _CHART_LAYER_TYPES]
        if not layers:
            raise BadInput(f"{subject} has no layer with a chart or files", hint="check its address")
        layer_digest = _require_digest_syntax(layers[0].get_text("digest"), route)
        archive = repository.fetch_response(f"blobs/{layer_digest}").body
        require_digest(archive, layer_digest, subject)
        return unpack_chart(archive, subject) if is_chart else unpack_archive(archive, subject)

    return Resolution(version, digest, lookup.store_files_once(digest, download_files), can_move=can_move)


def parse_json_object(body: bytes, route: Route) -> JsonView:
    document = parse_json_or_none(body)
    if not isinstance(document, dict):
        raise Unreachable(f"{route.address} did not answer as a registry does", hint="check its address")
    return JsonView(document)


def _require_digest_syntax(digest: str, route: Route) -> str:
    if not re.fullmatch(DIGEST_REGEX, digest):
        raise BadInput(f"a digest of {route.address} is malformed", hint="write sha256: and 64 hex digits")
    return digest
