"""Loads the objects that the code at a path deploys.

What Argo CD, Flux or Helmfile deploy is rendered with their settings. The rest is rendered by itself.

Threat: a template encodes a secret into a value that differs from the cluster's, and the report prints it.
Mechanism: the exact files are compared, but each object also gets the rendering of the redacted files to show.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from posixpath import basename, dirname, join

from pydantic import JsonValue

from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.deployment_files import CHART_FILE_NAME, KUSTOMIZATION_FILE_NAMES
from interlock.index.chunks import RedactText
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.drift.code.folder_files import FolderFiles, list_deployed_targets, redact_any_file
from interlock.tools.iac.rendering.basis.environments import find_environment_word
from interlock.tools.iac.rendering.basis.layers import decode_file
from interlock.tools.iac.rendering.basis.manifests import Manifest, parse_manifests
from interlock.tools.iac.rendering.basis.model import Evaluation, FailedTarget, Target
from interlock.tools.iac.rendering.basis.setup import DEFAULT_SETUP, EvaluationSetup
from interlock.tools.iac.rendering.basis.unknowns import UNKNOWN_HASH_SUFFIX
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.iac.rendering.kubernetes.charts import INCLUDE_CRDS, list_chart_paths
from interlock.tools.iac.rendering.kubernetes.discovery import iter_overlays, list_plain_paths
from interlock.tools.iac.rendering.kubernetes.helm import HelmRelease
from interlock.tools.iac.rendering.kubernetes.helm_branches import list_cluster_dependent_parts
from interlock.tools.iac.rendering.kubernetes.kustomize import Overlay
from interlock.tools.iac.rendering.kubernetes.objects import remove_name_hash
from interlock.tools.iac.rendering.kubernetes.secret_files import (
    hide_secret_sources,
    iter_secret_source_paths,
)
from interlock.tools.iac.repositories.ignored_inputs import list_declared_patterns
from interlock.tools.iac.repositories.trees import is_path_hidden, split_into_repositories
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.repositories import NamedSource

_MAX_MANIFEST_BYTES = 2 * 1024 * 1024
_MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
_TEMPLATE_SYNTAX_PATTERN = re.compile(r"\{\{[-\s.$\w]")
_DEFAULT_RELEASE_NAME = "release"
_VALUES_FOLDER = ".given-values"


@dataclass(frozen=True)
class CodeRequest:
    """A path of a source, and how to render its charts. `cluster` selects among the environments of the code.

    With `is_typed`, a person named the paths, so they are read even if Git ignores them.
    """

    path: str = ""
    namespace: str = ""
    release: str = ""
    values: Sequence[str] = ()
    cluster: str = ""
    is_typed: bool = False


@dataclass
class DeclaredObjects:
    """The objects that the code declares. `notes` say what was not read, and `assumptions` what was assumed.

    `unrendered_parts` name the code that may declare more objects: Jsonnet, remote charts, and branches on the
    cluster.
    """

    manifests: list[Manifest] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    assumptions: list[str] = field(default_factory=list)
    unrendered_parts: list[str] = field(default_factory=list)


def load_declared_objects(
    named: NamedSource, request: CodeRequest, redact: RedactText, setup: EvaluationSetup = DEFAULT_SETUP
) -> DeclaredObjects:
    """Load the objects at a path; '' or '.' is the whole source.

    Raises NotFound if a path does not exist, is outside the source or is excluded from it.
    """
    source = named.source
    path = _resolve_path(source, request.path, is_typed=request.is_typed)
    request = replace(
        request, values=[_resolve_path(source, name, is_typed=request.is_typed) for name in request.values]
    )
    is_folder = (source.path / path).is_dir()
    folder_files = FolderFiles(
        source.path.resolve(),
        path if is_folder else dirname(path),
        source.exclude,
        named_paths=[path, *request.values] if request.is_typed else (),
        declared_patterns=list_declared_patterns(setup.settings, ("", *named.list_nested_clones())),
    )
    if basename(path) in KUSTOMIZATION_FILE_NAMES:
        path = dirname(path)

    def is_requested(name: str) -> bool:
        is_inside = name.startswith(join(path, "")) and "/." not in dirname(f"/{name}").removeprefix(
            f"/{path}"
        )
        return name == path or (is_inside and source.wanted(name))

    declared = DeclaredObjects()
    real_paths = folder_files.real_paths
    # A link counts, unless the file behind it is compared anyway.
    requested_names = {
        name
        for name, real in real_paths.items()
        if is_requested(name)
        and real not in folder_files.ignored_inputs
        and (name == real or not is_requested(real))
    }
    for repository, names in split_into_repositories(named, {name: name for name in real_paths}).items():
        if requested_paths := frozenset(
            inner_path for inner_path, name in names.items() if name in requested_names
        ):
            # A values file can lie in another repository.
            values = {join(_VALUES_FOLDER, name): name for name in request.values if name in real_paths}
            inner_paths = {name: inner_path for inner_path, name in (values | names).items()}
            files = folder_files.open_tree(
                {inner_path: real_paths[name] for name, inner_path in inner_paths.items()}
            )
            own_request = replace(request, values=[inner_paths.get(name, name) for name in request.values])
            open_evaluator = partial(
                Evaluator, files, is_hidden=partial(is_path_hidden, named, repository), setup=setup
            )
            manifests = _Loader(open_evaluator, requested_paths, redact, declared).iter_manifests(own_request)
            declared.manifests += (
                replace(entry, path=names.get(entry.path, entry.path)) for entry in manifests
            )
    declared.notes += (
        f"{name}: not read: a link that leaves the source"
        for name in folder_files.outside_links
        if is_requested(name)
    )
    declared.notes += (
        f"{warning.path}: {warning.message}"
        for warning in folder_files.warnings
        if warning.path == "." or (is_requested(warning.path) and warning.path.endswith(_MANIFEST_SUFFIXES))
    )
    return declared


def _resolve_path(source: KnowledgeSource, path: str, *, is_typed: bool) -> str:
    root = source.path.resolve()
    try:
        target = (root / path).resolve()
        relative_path = "" if target == root else target.relative_to(root).as_posix()
        is_shared = not relative_path or source.holds(relative_path)
        if target.exists() and is_shared and (is_typed or not IgnoredPaths(root).has_path(relative_path)):
            return relative_path
    except OSError, ValueError:  # it lies outside, or is no valid file name
        pass
    raise NotFound(f"no {path} in {root.name}", hint="name a file or folder of manifests")


class _Loader:
    """Renders the requested `paths` of one repository, and adds its remarks to `declared`."""

    def __init__(
        self,
        open_evaluator: Callable[..., Evaluator],
        paths: frozenset[str],
        redact: RedactText,
        declared: DeclaredObjects,
    ) -> None:
        self._evaluator = open_evaluator()
        self._redacted_evaluator = open_evaluator(redact=partial(redact_any_file, redact=redact))
        self._files = self._evaluator.files
        self._paths = paths
        self._declared = declared

    def iter_manifests(self, request: CodeRequest) -> Iterator[Manifest]:
        targets = list_deployed_targets(self._evaluator, self._paths)
        if request.values or request.release:  # the person says how the charts are installed
            targets = [
                target
                for target in targets
                if isinstance(target, Overlay) and not target.chart_paths & self._paths
            ]
        remaining_paths = self._paths.difference(*(target.paths for target in targets))
        plain_paths = list_plain_paths(self._files, remaining_paths)
        overlays = [overlay.add_charts(self._files) for overlay in iter_overlays(self._files, plain_paths)]
        remaining_paths = remaining_paths.difference(*(overlay.paths for overlay in overlays))
        yield from self._iter_deployed_manifests(self._select_environments(targets, request.cluster))
        for overlay in overlays:
            yield from self._iter_rendered_manifests(overlay, overlay)
        if list_plain_paths(self._files, remaining_paths):
            self._declared.unrendered_parts += self._iter_unevaluated_applications()
        chart_folders = [dirname(path) for path in plain_paths if basename(path) == CHART_FILE_NAME]
        for folder in chart_folders:
            if join(folder, CHART_FILE_NAME) in remaining_paths:
                yield from self._iter_chart_manifests(folder, request)
        built_folders = {dirname(path) for path in self._files if basename(path) in KUSTOMIZATION_FILE_NAMES}
        chart_prefixes = tuple(join(folder, "") for folder in chart_folders)
        for path in sorted(remaining_paths):
            if path.endswith(".jsonnet"):
                self._declared.unrendered_parts.append(path)
            is_left_out = (
                dirname(path) in built_folders or path.startswith(chart_prefixes) or path not in plain_paths
            )
            if len(self._paths) == 1 or not is_left_out:
                yield from self._read_manifests(path, self._declared.notes)

    def _iter_deployed_manifests(self, targets: Sequence[Target]) -> Iterator[Manifest]:
        for target in targets:
            twin = self._redacted_targets.get((target.identity, target.paths))
            if twin is None or twin.namespace != target.namespace:
                self._declared.notes.append(
                    f"{target.folder or '.'}: not rendered: how it is deployed depends on a secret"
                )
            else:
                yield from self._iter_rendered_manifests(target, twin)

    def _select_environments(self, targets: list[Target], cluster: str) -> list[Target]:
        """Leave out the other environments if the cluster is named after one."""
        words = [find_environment_word(target.environment) for target in targets]
        cluster_word = find_environment_word(cluster)
        if not cluster_word or cluster_word not in words:
            return targets
        if other_words := sorted(set(words) - {"", cluster_word}):
            self._declared.assumptions.append(
                f"{cluster} is taken for {cluster_word}, not for {', '.join(other_words)}"
            )
        return [target for target, word in zip(targets, words, strict=True) if word in ("", cluster_word)]

    def _iter_chart_manifests(self, folder: str, request: CodeRequest) -> Iterator[Manifest]:
        release = HelmRelease(
            deployer="helm",
            environment="",
            unit=folder,
            folder=folder,
            paths=list_chart_paths(self._files, folder).union(request.values),
            namespace=request.namespace,
            release=request.release or _DEFAULT_RELEASE_NAME,
            inputs=tuple(request.values),
            options=(INCLUDE_CRDS,),
        )
        manifests = list(self._iter_rendered_manifests(release, release))
        assumptions = [] if request.values else ["the chart's own values"]
        assumptions += [] if request.release else [f"the release name {_DEFAULT_RELEASE_NAME!r}"]
        if manifests and assumptions:
            self._declared.assumptions.append(
                f"{_name_origin(release)}: rendered with {' and '.join(assumptions)}"
            )
        yield from manifests

    def _iter_rendered_manifests(self, target: Target, twin: Target) -> Iterator[Manifest]:
        """`twin` is the same target as the redacted files give it. Only its texts may be shown."""
        exact_target = replace(target, keeps_secrets=True) if isinstance(target, Overlay) else target
        evaluation = self._evaluator.evaluate_target(replace(exact_target, keeps_definitions=True))
        has_secrets = self._has_secrets(target) or twin.fingerprint != target.fingerprint
        redact_evaluation = partial(
            self._redacted_evaluator.evaluate_target, replace(twin, keeps_definitions=True)
        )

        def render_redacted(subject: str) -> Mapping[str, JsonValue]:
            return redact_evaluation().manifests.get(subject, Manifest("", {})).document

        origin = _name_origin(twin)
        if not evaluation.is_complete or evaluation.error:
            notes = (redact_evaluation() if has_secrets else evaluation).notes
            reasons = [note.removeprefix("not evaluated: ") for note in notes if note not in twin.notes]
            self._declared.notes.append(
                f"{origin}: not rendered: {'; '.join(reasons) or 'the reason is not shown'}"
            )
        self._declared.assumptions += (f"{origin}: {note}" for note in twin.notes)
        self._declared.unrendered_parts += self._iter_unrendered_parts(twin, evaluation)
        sources = [manifest for path in sorted(target.paths) for manifest in self._read_sources(target, path)]
        public_text = self._join_public_texts(twin) if has_secrets else ""
        for subject, manifest in evaluation.manifests.items():
            identity = _format_identity(manifest)
            is_public = not has_secrets or all(
                word in public_text for word in re.findall(r"[^\s.-]+", identity)
            )
            if not is_public and identity != _format_identity(Manifest("", render_redacted(subject))):
                self._declared.notes.append(
                    f"{origin}: an object whose name may depend on a secret was not compared"
                )
                continue
            located_manifest = _attach_source(manifest, sources, origin, twin.namespace)
            if target.is_remote:  # of its files, only the values are in the repository
                located_manifest = replace(located_manifest, path=min(target.paths & self._paths))
            if has_secrets:
                located_manifest = replace(
                    located_manifest, render_redacted=partial(render_redacted, subject)
                )
            if self._is_requested(located_manifest, target):
                yield located_manifest

    def _has_secrets(self, target: Target) -> bool:
        files = {path: self._files[path] for path in target.paths if path in self._files}
        has_secret_source = any(iter_secret_source_paths(files))
        return has_secret_source or any(self._redacted_evaluator.files[path] != files[path] for path in files)

    def _iter_unevaluated_applications(self) -> Iterator[str]:
        """Name what may deploy the files that are compared without a deployer's settings."""
        for target in self._redacted_evaluator.list_targets(
            top_targets=self._redacted_evaluator.kubernetes_targets
        ):
            is_failed_parent = (
                target.can_have_children(self._files)
                and self._redacted_evaluator.evaluate_target(target).error
            )
            is_unread_application = (
                isinstance(target, FailedTarget) and target.is_unsupported and not target.paths
            )
            if target.deployer != "helmfile" and (is_failed_parent or is_unread_application):
                yield f"what {target.unit} deploys"

    def _is_requested(self, manifest: Manifest, target: Target) -> bool:
        """A target can deploy far more than the path that was asked for."""
        if not isinstance(target, Overlay) or manifest.path in self._paths:
            return True
        own_paths = {path for path in target.paths if path.startswith(join(target.folder or "", ""))}
        is_generated_here = manifest.field_lines == {(): 1} and any(
            basename(path) in KUSTOMIZATION_FILE_NAMES
            and remove_name_hash(manifest.name).encode() in self._files[path]
            for path in self._paths
        )
        return own_paths <= self._paths or is_generated_here

    @cached_property
    def _redacted_targets(self) -> Mapping[object, Target]:
        targets = list_deployed_targets(self._redacted_evaluator, self._paths)
        return {(target.identity, target.paths): target for target in targets}

    def _join_public_texts(self, twin: Target) -> str:
        files = hide_secret_sources(
            {path: self._redacted_evaluator.files.get(path, b"") for path in twin.paths}
        )
        texts = [content.decode(errors="replace") for content in files.values()]
        return " ".join([*texts, twin.unit, twin.environment, twin.namespace, getattr(twin, "release", "")])

    def _iter_unrendered_parts(self, target: Target, evaluation: Evaluation) -> Iterator[str]:
        if isinstance(target, HelmRelease) and target.folder is None and not evaluation.manifests:
            yield f"the remote chart of {target.unit}"
        elif evaluation.has_fetched_chart and any(
            b".Capabilities" in text for text in evaluation.chart_files.values()
        ):
            yield f"cluster-dependent branches of the remote chart of {target.unit}"
        chart_paths = target.chart_paths if isinstance(target, Overlay) else target.paths
        rendered_files = {manifest.path for manifest in evaluation.manifests.values()}
        for path in sorted(chart_paths & self._paths):
            if (
                isinstance(target, Overlay)
                and basename(path) == CHART_FILE_NAME
                and path not in rendered_files
            ):
                yield f"the HelmRelease of {dirname(path)}"
            is_template = path.endswith((*_MANIFEST_SUFFIXES, ".tpl")) and "templates/tests/" not in path
            if is_template and list_cluster_dependent_parts(
                {path: self._files[path].decode(errors="replace")}
            ):
                yield f"cluster-dependent branches of {path}"

    def _read_sources(self, target: Target, path: str) -> list[Manifest]:
        is_source = isinstance(target, Overlay) and path not in target.chart_paths
        return self._read_manifests(path, []) if is_source else []

    def _read_manifests(self, path: str, notes: list[str]) -> list[Manifest]:
        if not path.endswith(_MANIFEST_SUFFIXES) and len(self._paths) > 1:
            return []
        try:
            if len(self._files[path]) > _MAX_MANIFEST_BYTES:
                raise BadInput("larger than 2 MB")
            text = decode_file(self._files, path)
        except BadInput as error:
            notes.append(f"{path}: not read: {error.message.removeprefix(f'{path} ')}")
            return []
        manifests, note = parse_manifests(path, text)
        if note:
            notes.append(
                f"{note} (it looks like a template)" if _TEMPLATE_SYNTAX_PATTERN.search(text) else note
            )
        return manifests


def _format_identity(manifest: Manifest) -> str:
    name = remove_name_hash(manifest.name).removesuffix(UNKNOWN_HASH_SUFFIX)
    return f"{manifest.kind} {manifest.get_string('apiVersion')} {manifest.namespace} {name}"


def _name_origin(target: Target) -> str:
    """Return the kustomization or chart of a target, with the application that deploys it."""
    names = (CHART_FILE_NAME, *KUSTOMIZATION_FILE_NAMES)
    paths = (join(target.folder or "", name) for name in names)
    origin = next((path for path in paths if path in target.paths), target.source or ".")
    if target.deployer in ("argocd", "flux", "helmfile") and target.source == target.folder:
        return f"{origin} as {target.unit} in {target.environment}"
    return origin


def _attach_source(rendered: Manifest, sources: Sequence[Manifest], origin: str, namespace: str) -> Manifest:
    """Give a rendered object the lines of the manifest with its kind and name, and the target's namespace."""
    metadata = rendered.document.get("metadata")
    if namespace and not rendered.namespace and isinstance(metadata, dict):
        rendered = replace(
            rendered, document={**rendered.document, "metadata": {**metadata, "namespace": namespace}}
        )
    rendered = replace(rendered, field_lines={(): 1}, note=f"rendered by {origin}", rendered_by=origin)
    # Generators append a hash to the name, and overlays add a prefix or a suffix.
    candidates = [
        source
        for source in sources
        if (source.kind, source.api_group) == (rendered.kind, rendered.api_group)
        and source.name
        and source.name in rendered.name
    ]
    matches = [source for source in candidates if source.name == rendered.name] or candidates
    if not matches:
        return rendered
    source = max(matches, key=lambda match: (len(match.name), len(match.field_lines)))  # a patch is shorter
    return replace(rendered, path=source.path, field_lines=source.field_lines, end_line=source.end_line)
