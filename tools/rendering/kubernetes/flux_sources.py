"""Finds the objects that a Flux object refers to, and the package that a source object names."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from posixpath import commonpath

from interlock.core.formats.file_tree import Files, is_in_folder, join_repository_path, skim_file
from interlock.core.formats.json_view import JsonView
from interlock.tools.rendering.basis.environments import find_environment_word, matches_environment
from interlock.tools.rendering.basis.layers import decode_file
from interlock.tools.rendering.basis.manifests import Manifest, parse_manifests
from interlock.tools.rendering.kubernetes.deployment import DeployingObject
from interlock.tools.upstream.packages import ArtifactRequest, GitRequest

SOURCE_GROUP = "source.toolkit.fluxcd.io"
RELEASE_GROUP = "helm.toolkit.fluxcd.io"
_KIND_PATTERN = re.compile(
    rb"""(?m)^["']?kind["']?: *["']?((?:Git|OCI|Helm)Repository|HelmChart|HelmRelease|ConfigMap)\b"""
)
_NAME_PATTERN = re.compile(rb"""\bname["']?: *["']?([\w.-]{1,253})""")


@dataclass(frozen=True)
class Reference:
    """An empty `namespace` is one that the files leave open."""

    kind: str
    name: str
    namespace: str

    @classmethod
    def from_field(cls, field: JsonView, owner: Manifest) -> Reference:
        return cls(
            field.get_text("kind"), field.get_text("name"), field.get_text("namespace") or owner.namespace
        )

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"

    def matches_object(self, manifest: Manifest) -> bool:
        has_same_name = (manifest.kind, manifest.name) == (self.kind, self.name)
        return has_same_name and len({manifest.namespace, self.namespace} - {""}) < 2


FindObject = Callable[[Reference], DeployingObject | None]


def find_neighbour(neighbours: Iterable[DeployingObject], reference: Reference) -> DeployingObject | None:
    return next((neighbour for neighbour in neighbours if reference.matches_object(neighbour.manifest)), None)


def map_naming_files(files: Files) -> dict[tuple[str, str], set[str]]:
    """Return by kind and name the files that declare an object of that kind, and mention the name."""
    paths_by_name: dict[tuple[str, str], set[str]] = {}
    for path in files:
        if path.endswith((".yaml", ".yml")):
            for kind_and_name in skim_file(files, path, _list_kinds_and_names):
                paths_by_name.setdefault(kind_and_name, set()).add(path)
    return paths_by_name


def find_declared_source(files: Files, owner: DeployingObject, reference: Reference) -> Manifest | None:
    """Return a source as its file declares it. Of several, take the one that is closest to the owner."""

    def measure_closeness(manifest: Manifest) -> tuple[bool, int]:
        environment = find_environment_word(manifest.path)
        can_share_cluster = not environment or matches_environment(owner.parent.environment, [environment])
        return can_share_cluster, len(commonpath([manifest.path, owner.manifest.path]))

    paths = sorted(map_naming_files(files).get((reference.kind, reference.name), ()))
    manifests = (
        manifest for path in paths for manifest in parse_manifests(path, decode_file(files, path))[0]
    )
    sources = [
        manifest
        for manifest in manifests
        if reference.matches_object(manifest) and manifest.get_string("spec", "url")
    ]
    return max(sources, key=measure_closeness, default=None)


def read_source_request(source: Manifest) -> GitRequest | ArtifactRequest | None:
    """Follow Flux's order of precedence among the fields of `ref`."""
    url = source.get_string("spec", "url")
    ref = JsonView(source.document).get_child("spec", "ref")
    if not url:
        return None
    if source.kind == "OCIRepository":
        version = (
            ref.get_text("semver") or ref.get_text("tag") or ("" if ref.get_text("digest") else "latest")
        )
        return ArtifactRequest(url, version, ref.get_text("digest"))
    if source.kind != "GitRepository":
        return None
    revisions = (ref.get_text(key) for key in ("commit", "name", "semver", "tag", "branch"))
    revision = next(filter(None, revisions), "")
    return GitRequest(url, revision.removeprefix("refs/heads/").removeprefix("refs/tags/"))


def iter_generated_folders(
    neighbours: Iterable[DeployingObject], artifact_name: str, folder: str
) -> Iterator[str]:
    """Yield the folders that an ArtifactGenerator copies to `folder` of an artifact."""
    generators = (neighbour for neighbour in neighbours if neighbour.manifest.kind == "ArtifactGenerator")
    artifacts = (
        artifact for generator in generators for artifact in generator.spec.get_children("artifacts")
    )
    for artifact in artifacts:
        if artifact.get_text("name") != artifact_name:
            continue
        for step in artifact.get_children("copy"):
            origin = step.get_text("from").partition("/")[2]
            destination = join_repository_path("", step.get_text("to").partition("/")[2])
            if origin.endswith("**") and is_in_folder(folder, destination):
                yield join_repository_path(
                    origin.removesuffix("**"), folder.removeprefix(destination).lstrip("/")
                )


def _list_kinds_and_names(_path: str, content: bytes) -> frozenset[tuple[str, str]]:
    kinds = set(_KIND_PATTERN.findall(content))
    if b"configMapGenerator" in content:
        kinds.add(b"ConfigMap")
    names = set(_NAME_PATTERN.findall(content)) if kinds else set()
    return frozenset((kind.decode(), name.decode()) for kind in kinds for name in names)
