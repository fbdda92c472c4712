"""Records a live cluster as a redacted replay: every listable resource, events and logs.

Threat: a recording is mailed, committed and served, so a secret in it becomes public. Mechanism: every object
and log passes through the redactor, and the values of Secrets are always replaced. Guarantee: `recorded.json`
names everything that could not be read, so missing data is never mistaken for empty data. The folder is
either complete or absent.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path

from pydantic import JsonValue

from interlock.core.clock import Clock, format_time
from interlock.core.clusters.known_pod_secrets import KnownPodSecrets, SharedPodSecrets
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_secrets import hide_pod_secrets, hide_secrets_in_status
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.transport import Expired, Transport, encode_path_segment
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotFound, UnknownName, Unreachable
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.redaction import Redactor
from interlock.core.redaction.timestamped_logs import redact_timestamped_log
from interlock.replay.files.objects import mask_secret_values_matching_metadata, redact_secret_values
from interlock.replay.files.recorder_metadata import FORMAT_VERSION, METADATA_FILE_NAME
from interlock.replay.recording.folder import RecordingFolder, create_atomic_recording_folder
from interlock.replay.recording.journal import RecordingJournal, open_resumable_recording_folder
from interlock.replay.recording.kinds import (
    Document,
    ListableKind,
    ServerDiscovery,
    attach_crd_printer_columns,
    fetch_server_discovery,
)
from interlock.replay.recording.logs import (
    LogSelection,
    LogTarget,
    select_logs_to_record,
)
from interlock.replay.recording.openapi import record_openapi_definitions

PAGE_SIZE = 500
MAX_LOG_LINES = 5_000
MAX_LOG_BYTES = 5_000_000
CRD_RESOURCE = "customresourcedefinitions.apiextensions.k8s.io"


@dataclass(frozen=True)
class NotRecorded:
    """A resource or log that is missing from the recording, with the reason."""

    resource: str
    namespace: str
    why: str

    def to_json(self) -> Document:
        """Return this omission as an entry of `recorded.json`."""
        return {"resource": self.resource, "namespace": self.namespace, "why": self.why}


@dataclass(frozen=True)
class Recording:
    """The summary of a finished recording."""

    folder: Path
    namespaces: tuple[str, ...]
    kinds: tuple[tuple[str, int], ...]
    """The name of each recorded kind, with its number of objects."""
    logs: int
    not_recorded: tuple[NotRecorded, ...]

    @property
    def resources(self) -> int:
        """The number of recorded kinds."""
        return len(self.kinds)

    @property
    def objects(self) -> int:
        """The number of recorded objects."""
        return sum(count for _, count in self.kinds)


@dataclass(frozen=True)
class _RecordingScope:
    namespaces: tuple[str, ...]
    excluded_resources: Collection[str]
    logs: LogSelection


def record_cluster(
    reader: ClusterReader,
    output_dir: Path,
    *,
    namespaces: Sequence[str] = (),
    excluded_resources: Collection[str] = (),
    logs: LogSelection = "workloads",
    redactor: Redactor,
    clock: Clock,
    progress: Callable[[str], None],
    resume: bool = False,
    parts: Mapping[str, Callable[[datetime], Document | None]] | None = None,
) -> Recording:
    """Record a cluster into the new folder `output_dir`.

    The recording covers `namespaces` (all of them if it is empty) and the cluster-scoped objects.
    `excluded_resources` holds the full names of resources to skip, such as `leases.coordination.k8s.io`. With
    `resume`, an interruption leaves a folder named `output_dir` plus `.partial`, and the next run with the
    same options reuses its content. `parts` maps a key in `replay.yaml` to a function that returns that file
    of the replay as of a given time, or None to omit it.

    Raises BadInput if `output_dir` exists, UnknownName if a namespace does not exist, and Unreachable if the
    server does not respond. A single resource that fails is noted in `recorded.json` instead.
    """
    scope = _RecordingScope(tuple(namespaces), excluded_resources, logs)
    folder_context = (
        open_resumable_recording_folder(output_dir, _build_resume_parameters(reader, scope))
        if resume
        else _open_non_resumable_folder(output_dir)
    )
    with folder_context as (folder, journal):
        recorder = _ClusterRecorder(reader, folder, scope, redactor, progress, journal)
        recorder.record_resources_and_logs()
        # Read the clock last, so that no recorded log line or event is later than the replay's current time.
        now = clock.now()
        manifest = f"now: {format_time(now)}\ncluster: cluster\n"
        for part, read_part in (parts or {}).items():
            if document := read_part(now.replace(microsecond=0)):
                folder.write_json(f"{part}.json", redactor.clean_value(document)[0])
                manifest += f"{part}: {part}.json\n"
        folder.write_text("replay.yaml", manifest)
    return Recording(
        output_dir,
        recorder.namespaces,
        tuple(recorder.object_counts.items()),
        recorder.logs,
        tuple(recorder.not_recorded),
    )


@contextmanager
def _open_non_resumable_folder(output_dir: Path) -> Iterator[tuple[RecordingFolder, RecordingJournal]]:
    with create_atomic_recording_folder(output_dir) as folder:
        yield folder, RecordingJournal()


def _build_resume_parameters(reader: ClusterReader, scope: _RecordingScope) -> Document:
    """Return the parameters that an interrupted run must share with this run to be resumed.

    The uid of kube-system identifies the cluster.
    """
    uid = ""
    with suppress(InterlockError):  # without access, the other fields identify the cluster
        uid = JsonView(reader.transport.get("/api/v1/namespaces/kube-system").parse_json()).get_text(
            "metadata", "uid"
        )
    return {
        "cluster": reader.name,
        "clusterUid": uid,
        "version": JsonView(reader.transport.get("/version").parse_json()).get_text("gitVersion"),
        "namespaces": [*sorted(scope.namespaces)],
        "leaveOut": [*sorted(scope.excluded_resources)],
        "logs": scope.logs,
    }


@dataclass
class _ClusterRecorder:
    """The state of one recording in progress."""

    reader: ClusterReader
    folder: RecordingFolder
    scope: _RecordingScope
    redactor: Redactor
    progress: Callable[[str], None]
    journal: RecordingJournal = field(default_factory=RecordingJournal)
    not_recorded: list[NotRecorded] = field(default_factory=list)
    namespaces: tuple[str, ...] = ()
    object_counts: dict[str, int] = field(default_factory=dict)
    logs: int = 0
    pods: list[KubeObject] = field(default_factory=list)
    _known_pod_secrets: KnownPodSecrets = field(default_factory=dict)
    crds: list[JsonView] = field(default_factory=list)
    log_refusals: dict[str, str] = field(default_factory=dict)

    @property
    def transport(self) -> Transport:
        """The raw transport.

        It returns documents as the server wrote them, which the reader's objects do not preserve.
        """
        return self.reader.transport

    def record_resources_and_logs(self) -> None:
        discovery = fetch_server_discovery(self.transport, self._note_not_recorded)
        self.namespaces = self._resolve_namespaces_to_record()
        kinds = [*self._iter_kinds_to_record(discovery)]
        resource_entries = [
            manifest_entry
            for kind in kinds
            if not kind.is_extra_version and (manifest_entry := self._record_kind(kind)) is not None
        ]
        extra_version_entries = [
            manifest_entry
            for kind in kinds
            if kind.is_extra_version and (manifest_entry := self._record_kind(kind)) is not None
        ]
        self.progress("OpenAPI definitions")
        recorded_kinds = [kind for kind in kinds if kind.full_name in self.object_counts]
        definitions = record_openapi_definitions(
            self.transport, self.folder, recorded_kinds, self.redactor, self._note_not_recorded
        )
        pod_specs = {(pod.namespace, pod.name): pod.get_child("spec") for pod in self.pods}
        for log in select_logs_to_record(self.pods, self.scope.logs):
            self._record_container_log(log, pod_specs[log.namespace, log.pod])
        manifest: Document = {
            "formatVersion": FORMAT_VERSION,
            "version": discovery.version,
            "namespaces": [*self.namespaces],
            "resources": [*resource_entries],
            "furtherVersions": [*extra_version_entries],
            "logRefusals": {**self.log_refusals},
            "notRecorded": [omission.to_json() for omission in self.not_recorded],
            "discovery": discovery.to_json(),
            "openapi": definitions,
        }
        self.folder.write_json(f"cluster/{METADATA_FILE_NAME}", manifest)

    def _iter_kinds_to_record(self, discovery: ServerDiscovery) -> Iterator[ListableKind]:
        """Yield the kinds that are not excluded.

        Custom resource definitions come first, because they define how other kinds are printed.
        """
        for kind in sorted(discovery.kinds, key=lambda candidate: candidate.full_name != CRD_RESOURCE):
            if kind.full_name in self.scope.excluded_resources:
                self._note_not_recorded(kind.full_name, "", "left out by request")
            else:
                yield kind

    def _record_kind(self, kind: ListableKind) -> Document | None:
        """Record one resource type.

        Return its entry in `recorded.json`, or None if none of it could be listed.
        """
        self.progress(kind.full_name)
        kind = attach_crd_printer_columns(kind, self.crds)
        if not kind.namespaced or not self.scope.namespaces:
            manifest_entry = (
                kind.build_manifest_entry(None) if self._record_kind_in_namespace(kind, "") else None
            )
        else:
            recorded_namespaces = [
                namespace for namespace in self.namespaces if self._record_kind_in_namespace(kind, namespace)
            ]
            manifest_entry = kind.build_manifest_entry(recorded_namespaces) if recorded_namespaces else None
        if manifest_entry is not None:
            self.object_counts.setdefault(kind.full_name, 0)
        return manifest_entry

    def _record_kind_in_namespace(self, kind: ListableKind, namespace: str) -> bool:
        files = self.journal.get_listing_files(kind.file_name, namespace)
        if files is not None:
            self._reuse_recorded_listing(kind, namespace, files)
            return True
        try:
            object_list = self._fetch_all_pages(kind, namespace)
        except InterlockError as error:
            self._note_not_recorded(kind.full_name, namespace, error.message)
            if isinstance(error, Unreachable):
                self.transport.get("/version")  # raises if the whole server is down, not only this resource
            return False
        self._write_redacted_objects(
            kind,
            namespace,
            [_add_kind_and_api_version(kind, item) for item in object_list.get_children("items")],
            object_list,
        )
        return True

    def _reuse_recorded_listing(self, kind: ListableKind, namespace: str, files: Sequence[str]) -> None:
        self.progress(f"kept from before: {kind.full_name}{f' in {namespace}' if namespace else ''}")
        for file in files:
            document = self.folder.read_json(file)
            objects = [
                _add_kind_and_api_version(kind, item) for item in view_json(document).get_children("items")
            ]
            self._collect_pods_and_crds(kind, objects)
            self._add_to_object_count(kind, len(objects))

    def _add_to_object_count(self, kind: ListableKind, object_count: int) -> None:
        if not kind.is_extra_version:
            self.object_counts[kind.full_name] = self.object_counts.get(kind.full_name, 0) + object_count

    def _collect_pods_and_crds(self, kind: ListableKind, objects: list[KubeObject]) -> None:
        """Collect pods and custom resource definitions for later steps.

        Pods determine which logs exist, and definitions determine how other kinds are printed.
        """
        if kind.full_name == "pods":
            self.pods.extend(objects)
        if kind.full_name == CRD_RESOURCE:
            self.crds.extend(objects)

    def _fetch_all_pages(self, kind: ListableKind, namespace: str) -> JsonView:
        namespace_path = f"/namespaces/{encode_path_segment(namespace)}" if namespace else ""
        path, items = f"{kind.api_path}{namespace_path}/{kind.plural}", list[JsonValue]()
        params = {"limit": str(PAGE_SIZE)}
        while True:
            try:
                page = JsonView(self.transport.get(path, params).parse_json())
            except Expired:  # compacted between two pages: list again without paging
                items, page = [], JsonView(self.transport.get(path).parse_json())
            items.extend(dict(item.raw) for item in page.get_children("items"))
            params["continue"] = page.get_text("metadata", "continue")
            if not params["continue"]:
                return JsonView({**page.raw, "items": items})

    def _write_redacted_objects(
        self, kind: ListableKind, namespace: str, objects: list[KubeObject], page: JsonView
    ) -> None:
        self._collect_pods_and_crds(kind, objects)
        self._add_to_object_count(kind, len(objects))
        # Write a file for every listed namespace, even an empty one, so that a lost file can be detected.
        by_namespace: dict[str, list[JsonValue]] = {namespace: []} if namespace else {}
        redactor = self.redactor.copy_for_call()
        if any(obj.kind == "Event" and obj.get_text("type") == "Warning" for obj in objects):
            cluster = self.reader.name
            pod_secrets = SharedPodSecrets(redactor, {cluster: self.reader}, cluster, self._known_pod_secrets)
            pod_secrets.learn_secrets(namespace, cluster)
        for obj in objects:
            by_namespace.setdefault(obj.namespace, []).append(self._redact_object(obj, redactor))
        envelope: Document = {"kind": page.get_text("kind"), "apiVersion": page.get_text("apiVersion")}
        envelope["metadata"] = {"resourceVersion": page.get_text("metadata", "resourceVersion")}
        files = []
        for name, items in by_namespace.items():
            directory = f"{encode_path_segment(name)}/" if name else ""
            files.append(f"cluster/{directory}{kind.file_name}.json")
            self.folder.write_json(files[-1], {**envelope, "items": items})
        self.journal.mark_listing_done(kind.file_name, namespace, files)

    def _redact_object(self, obj: KubeObject, redactor: Redactor) -> JsonValue:
        if obj.kind != "Secret":
            obj = hide_secrets_in_status(obj, redactor)
            return redactor.clean_value(dict(obj.raw))[0]
        redacted, _ = redactor.clean_value(mask_secret_values_matching_metadata(dict(obj.raw)))
        # Replace the values last, so that they stay valid base64 that a client can decode.
        return redact_secret_values(redacted) if isinstance(redacted, dict) else redacted

    def _record_container_log(self, log: LogTarget, pod_spec: JsonView) -> None:
        if log.path in self.journal.log_paths:
            self.logs += 1
            return
        self.progress(f"log of {log.namespace}/{log.pod} {log.container}")
        try:
            if "<secret:" in str(pod_spec.raw):  # a resumed recording has only the redacted pod
                pod_spec = self.reader.get("pods", log.pod, log.namespace).get_child("spec")
            text = self.reader.logs(
                log.namespace,
                log.pod,
                log.container,
                previous=log.previous,
                tail=MAX_LOG_LINES,
                limit_bytes=MAX_LOG_BYTES,
            )
        except (
            BadInput
        ) as error:  # the log does not exist: store the server's answer, so that the replay repeats it
            self.log_refusals[log.path] = self.redactor.clean_text(error.message)
            return
        except InterlockError as error:
            self._note_not_recorded("pods/log", log.namespace, f"{log.path}: {error.message}")
            return
        is_truncated = (
            text.count("\n") >= MAX_LOG_LINES or len(text.encode(errors="replace")) >= MAX_LOG_BYTES
        )
        if is_truncated:
            reason = f"{log.path}: only the last {MAX_LOG_LINES} lines, and of these {MAX_LOG_BYTES} bytes, were read"
            self._note_not_recorded("pods/log", log.namespace, reason)
        text = hide_pod_secrets(text, pod_spec, self.redactor)
        self.folder.write_text(f"cluster/{log.path}", redact_timestamped_log(text, self.redactor))
        if not is_truncated:  # a resumed run must note the truncation again
            self.journal.mark_log_written(log.path)
        self.logs += 1

    def _resolve_namespaces_to_record(self) -> tuple[str, ...]:
        for name in self.scope.namespaces:
            with suppress(Forbidden):  # a user who may not read the namespace may still read its objects
                self._require_namespace_exists(name)
        return self.scope.namespaces or self._list_all_namespaces()

    def _require_namespace_exists(self, namespace: str) -> None:
        try:
            self.transport.get(f"/api/v1/namespaces/{encode_path_segment(namespace)}")
        except NotFound:
            raise UnknownName("namespace", namespace, self._list_all_namespaces()) from None

    def _list_all_namespaces(self) -> tuple[str, ...]:
        try:
            page = JsonView(self.transport.get("/api/v1/namespaces").parse_json())
        except Forbidden as error:
            raise Forbidden(error.message, hint="name the namespaces to record") from None
        return tuple(item.get_text("metadata", "name") for item in page.get_children("items"))

    def _note_not_recorded(self, resource: str, namespace: str, reason: str) -> None:
        self.not_recorded.append(NotRecorded(resource, namespace, self.redactor.clean_text(reason)))


def _add_kind_and_api_version(kind: ListableKind, item: JsonView) -> KubeObject:
    """Return a list item with `kind` and `apiVersion`, as a GET of that single object returns it."""
    raw: Document = {"kind": kind.kind, "apiVersion": kind.group_version, **item.raw}
    return KubeObject(raw, kind.full_name)
