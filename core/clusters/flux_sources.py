"""Resolves the source of a Flux object, from a cluster's objects or from the manifests in a repository.

An ExternalArtifact stands for the source that an ArtifactGenerator copies into it. A source that cannot be
followed has a `gap`, which the caller must report.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from posixpath import basename, relpath

from interlock.core.clusters.gitops import GIT_REPOSITORIES
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.formats.file_tree import is_in_folder, join_repository_path
from interlock.core.formats.json_view import JsonView

ARTIFACT_GENERATORS = "artifactgenerators.source.extensions.fluxcd.io"
ARTIFACT_KIND = "ExternalArtifact"
_PLAIN_KINDS = ("GitRepository", "OCIRepository", "Bucket", "HelmRepository", "HelmChart")
ListObjects = Callable[[str, str], Iterable[KubeObject]]
"""Returns the objects of a resource in a namespace, the likeliest first."""


@dataclass(frozen=True)
class FluxSource:
    """A source object, and the folder in it that a Kustomization or a HelmRelease reads."""

    ref: ObjectRef
    folder: str
    gap: str = ""
    records_commit: bool = True
    """Whether the status of its users names the source's revision, and not only a digest of the files."""
    url: str = ""
    revision: str = ""
    """The branch, tag or commit. Only `resolve_git_source` sets it and `url`."""

    def describe_commit_gap(self) -> str:
        """Return why the deployed commit is unknown, or ''."""
        return self.gap if self.gap or self.records_commit else f"its {ARTIFACT_KIND} has no originRevision"


@dataclass(frozen=True)
class _Copy:
    """A step of an ArtifactGenerator. The path `origin` of a source becomes `destination` in the artifact."""

    alias: str
    origin: str
    destination: str
    is_plain: bool

    @classmethod
    def from_step(cls, step: JsonView) -> _Copy:
        alias, _, origin = step.get_text("from").partition("/")
        destination = step.get_text("to").partition("/")[2]
        if basename(origin) == "**":
            origin = origin.removesuffix("**")
        elif step.get_text("to").endswith("/") or origin.endswith("/"):
            destination = join_repository_path(destination, basename(origin.rstrip("/")))
        return cls(
            alias=alias,
            origin=join_repository_path("", origin),
            destination=join_repository_path("", destination),
            is_plain=step.get_text("strategy") in ("", "Overwrite") and not step.get_value("exclude"),
        )

    def locate_origin(self, path: str) -> str:
        return join_repository_path(self.origin, relpath(f"/{path}", f"/{self.destination}"))

    def has_same_layout(self, other: _Copy) -> bool:
        """Return whether the files of both steps lie to each other as they do in the source."""
        is_in_place = self.locate_origin(other.destination) == other.origin
        return other.is_plain and other.alias == self.alias and is_in_place


def resolve_source(flux_object: KubeObject, list_objects: ListObjects) -> FluxSource:
    """Return what a Kustomization, or the chart of a HelmRelease, is taken from."""
    spec = flux_object.get_child("spec")
    chart = spec.get_child("chart", "spec")
    field = chart.get_child("sourceRef") or spec.get_child("chartRef") or spec.get_child("sourceRef")
    folder = join_repository_path("", chart.get_text("chart") or spec.get_text("path"))
    source = FluxSource(_parse_ref(field, flux_object.namespace), folder)
    if source.ref.kind == ARTIFACT_KIND:
        source = _resolve_artifact(source, list_objects(ARTIFACT_GENERATORS, source.ref.namespace))
    if source.gap or source.ref.kind in _PLAIN_KINDS:
        return source
    return replace(source, gap=f"its source, {source.ref.kind} {source.ref.name}, cannot be followed")


def resolve_git_source(flux_object: KubeObject, list_objects: ListObjects) -> FluxSource:
    """Return the source with its `url`, or else with a `gap`."""
    source = resolve_source(flux_object, list_objects)
    ref = source.ref
    if source.gap:
        return source
    for repository in list_objects(GIT_REPOSITORIES, ref.namespace) if ref.kind == "GitRepository" else ():
        if repository.name == ref.name and (url := repository.get_text("spec", "url")):
            return replace(source, url=url, revision=get_git_revision(repository))
    return replace(source, gap=f"its {ref.kind} {ref.name} leads to no Git repository")


def get_git_revision(repository: JsonView) -> str:
    """Return what a GitRepository follows, by Flux's order of precedence, or ''."""
    keys = ("commit", "name", "semver", "tag", "branch")
    revisions = (repository.get_text("spec", "ref", key) for key in keys)
    return next(filter(None, revisions), "").removeprefix("refs/heads/")


def get_applied_commit(kustomization: KubeObject) -> str:
    status = kustomization.get_child("status")
    return parse_commit(
        status.get_text("lastAppliedOriginRevision") or status.get_text("lastAppliedRevision")
    )


def parse_commit(revision: str) -> str:
    """Return the hash from a Flux revision, which has the form `main@sha1:HASH`."""
    return revision.rpartition(":")[2]


def _parse_ref(field: JsonView, namespace: str) -> ObjectRef:
    return ObjectRef(field.get_text("kind"), field.get_text("namespace") or namespace, field.get_text("name"))


def _resolve_artifact(source: FluxSource, generators: Iterable[KubeObject]) -> FluxSource:
    """Files may leave a namespace open, which then matches any."""
    for generator in generators:
        if len({generator.namespace, source.ref.namespace} - {""}) > 1:
            continue
        for artifact in generator.get_children("spec", "artifacts"):
            if artifact.get_text("name") == source.ref.name:
                return _follow_copies(source, generator, artifact)
    return replace(source, gap=f"no ArtifactGenerator was found for its {ARTIFACT_KIND} {source.ref.name}")


def _follow_copies(source: FluxSource, generator: KubeObject, artifact: JsonView) -> FluxSource:
    copies = [_Copy.from_step(step) for step in artifact.get_children("copy")]
    fields = {f"@{field.get_text('alias')}": field for field in generator.get_children("spec", "sources")}
    copy = next((copy for copy in copies if is_in_folder(source.folder, copy.destination)), None)
    if copy is None or copy.alias not in fields or not all(map(copy.has_same_layout, copies)):
        gap = f"its {ARTIFACT_KIND} {source.ref.name} is no plain copy of one source's folders"
        return replace(source, gap=gap)
    return FluxSource(
        ref=_parse_ref(fields[copy.alias], generator.namespace or source.ref.namespace),
        folder=copy.locate_origin(source.folder),
        records_commit=copy.alias == (artifact.get_text("originRevision") or artifact.get_text("revision")),
    )
