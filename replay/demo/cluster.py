"""The demo's cluster: a Kubernetes API over the recorded incident that also takes dry runs and writes.

Guarantee: the recorded recovery is served only after a write made the recorded fix, and only while every object is
as it was recorded then. Otherwise the incident is served, with the written objects. Nothing else follows from a
write: no controller runs, and the clock stands still.
Nothing is validated or admitted as an API server would.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime
from functools import cached_property
from pathlib import Path
from uuid import uuid4

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.replay.demo.recording import DemoRecording
from interlock.replay.demo.writes import WrittenState, WrittenStateFile
from interlock.replay.files.objects import Json, format_object_key
from interlock.replay.kinds import BUILT_IN_KINDS, Kind
from interlock.replay.kube_api.api import ReplayState, handle_api_request, require_named_object
from interlock.replay.kube_api.reviews import is_access_review
from interlock.replay.kube_api.routes import ResourcePath, parse_resource_path, split_url_path
from interlock.replay.kube_api.statuses import (
    Failure,
    Response,
    build_bad_request_error,
    build_json_response,
    build_read_only_error,
    build_unknown_resource_error,
)

DEMO_CLUSTER = "demo"
Patcher = Callable[[JsonValue, JsonValue], JsonValue]
"""Returns an object with a JSON patch or a merge patch applied. Raises BadInput if the patch does not fit."""
_DEPLOYMENTS = BUILT_IN_KINDS["apps", "deployments"]


class DemoCluster:
    """The cluster and its clock. `state_path` is the file that keeps the writes."""

    def __init__(self, state_path: Path, apply_patch: Patcher) -> None:
        self.recording = DemoRecording.load()
        self.state_file = WrittenStateFile(state_path)
        self._apply_patch = apply_patch
        self._playback_time: datetime | None = None

    def now(self) -> datetime:
        """Return the time of the recording that is served."""
        is_fixed = self.state_file.read().is_fixed
        return self._playback_time or (self.recording.recovery if is_fixed else self.recording.incident).now

    @contextmanager
    def rewind_to(self, moment: datetime) -> Iterator[None]:
        """Set the clock to an earlier moment of the recording in this process, and hide later log lines."""
        self._playback_time = moment
        try:
            yield
        finally:
            self._playback_time = None

    def is_fixed_by(self, digest: str) -> bool:
        """Return whether the proposal with this digest made the recorded fix."""
        return bool(digest) and any(
            digest in value for value in self.state_file.read().fix_annotations.values()
        )

    def respond(self, method: str, path: str, query: Mapping[str, str], accept: str, body: bytes) -> Response:
        """Return the response to one API request."""
        target = parse_resource_path(split_url_path(path))
        if method in ("GET", "HEAD") or target is None or is_access_review(target.group, target.plural):
            return handle_api_request(
                self._build_view(self.state_file.read()), method, path, query, accept, body
            )
        try:
            request = json.loads(body or b"{}")
            with self.state_file.update() as state:
                written_object = self._write(state, method, target, request, is_dry_run="dryRun" in query)
        except Failure as failure:
            return failure.to_response()
        except (BadInput, ValueError, KeyError, TypeError, AttributeError) as error:
            return build_bad_request_error(f"the request does not fit the object: {error}").to_response()
        return build_json_response(written_object, 201 if method == "POST" else 200)

    @cached_property
    def incident_view(self) -> ReplayState:
        """The incident as it was recorded."""
        return ReplayState.from_replay(self.recording.incident)

    @cached_property
    def _recovery_view(self) -> ReplayState:
        return ReplayState.from_replay(self.recording.recovery)

    def _build_view(self, state: WrittenState) -> ReplayState:
        view = self._recovery_view if state.is_fixed else self.incident_view
        if not (state.objects or self._playback_time):
            return view
        now = self._playback_time or view.now
        return replace(view, now=now, written_objects=state.objects, logs_end_at=self._playback_time)

    def _write(
        self, state: WrittenState, method: str, target: ResourcePath, request: Json, *, is_dry_run: bool
    ) -> Json:
        view = self._build_view(state)
        kind = view.dump.find_recorded_kind(target.group, target.version, target.plural)
        if kind is None:
            raise build_unknown_resource_error()
        is_deletion = method == "DELETE" or (method, target.subresource) == ("POST", "eviction")
        if is_deletion:
            kube_object = require_named_object(view, kind, target)
        elif method == "PATCH" and not target.subresource:
            kube_object = self._patch_object(require_named_object(view, kind, target), request)
        elif method == "POST" and not target.name:
            kube_object = _create_object(request, target, view.now)
        else:
            raise build_read_only_error()
        if not is_dry_run:
            old_template = self._read_fix_template(state)
            written_objects = state.objects.setdefault(kind.qualified_name, {})
            written_objects[format_object_key(kube_object)] = None if is_deletion else kube_object
            self._select_recording(state, has_new_template=self._read_fix_template(state) != old_template)
        return kube_object

    def _patch_object(self, current_object: Json, patch: JsonValue) -> Json:
        patched_object: Json = json.loads(json.dumps(self._apply_patch(current_object, patch)))
        metadata = patched_object["metadata"]
        version = current_object["metadata"]["resourceVersion"]
        if metadata["resourceVersion"] != version:
            raise Failure(409, "the object has been modified; apply your changes to the latest version", {})
        metadata["resourceVersion"] = str(int(version) + 1)
        if "generation" in metadata and patched_object.get("spec") != current_object.get("spec"):
            metadata["generation"] += 1
        return patched_object

    @property
    def _fix_key(self) -> str:
        return f"{self.recording.fix.namespace}/{self.recording.fix.deployment}"

    def _find_fix_deployment(self, state: WrittenState) -> Json | None:
        written_deployments = state.objects.get(_DEPLOYMENTS.qualified_name, {})
        if self._fix_key in written_deployments:
            return written_deployments[self._fix_key]
        return _find_recorded_object(self.incident_view, _DEPLOYMENTS, self._fix_key)

    def _read_fix_template(self, state: WrittenState) -> JsonValue:
        deployment = self._find_fix_deployment(state)
        return deployment["spec"]["template"] if deployment else None

    def _select_recording(self, state: WrittenState, *, has_new_template: bool) -> None:
        """Choose the recording after a write. Only a write of the pod template makes the fix, or takes it back."""
        is_as_recovered = _matches_recording(state, self._recovery_view)
        if has_new_template:
            deployment = self._find_fix_deployment(state)
            state.fix_annotations = (
                deployment["metadata"]["annotations"] if deployment and is_as_recovered else {}
            )
        was_fixed = state.is_fixed
        state.is_fixed = is_as_recovered and bool(state.fix_annotations)
        if state.is_fixed != was_fixed:
            _adopt_recorded_status(state, self._recovery_view if state.is_fixed else self.incident_view)


def _find_recorded_object(view: ReplayState, kind: Kind, key: str) -> Json | None:
    recorded_objects = view.dump.get_recorded_objects(kind)
    return recorded_objects.by_key.get(key) if recorded_objects else None


def _matches_recording(state: WrittenState, view: ReplayState) -> bool:
    return all(
        _extract_content(kube_object) == _extract_content(_find_recorded_object(view, kind, key))
        for kind in view.dump.kinds.values()
        for key, kube_object in state.objects.get(kind.qualified_name, {}).items()
    )


def _adopt_recorded_status(state: WrittenState, view: ReplayState) -> None:
    """Give each written Deployment that equals a recorded one the status and revision that were recorded for it."""
    written_deployments = state.objects.get(_DEPLOYMENTS.qualified_name, {})
    for key, written in written_deployments.items():
        recorded = _find_recorded_object(view, _DEPLOYMENTS, key)
        if written and recorded and _extract_content(written) == _extract_content(recorded):
            metadata = written["metadata"]
            metadata["annotations"] = metadata["annotations"] | recorded["metadata"]["annotations"]
            written["status"] = recorded["status"] | {"observedGeneration": metadata["generation"]}


def _create_object(request: Json, target: ResourcePath, now: datetime) -> Json:
    uid = str(uuid4())
    metadata = request["metadata"]
    server_fields = {
        "name": metadata.get("name") or metadata["generateName"] + uid[:5],
        "uid": uid,
        "resourceVersion": "1",
        "creationTimestamp": format_time(now),
    }
    if target.namespace:
        server_fields["namespace"] = target.namespace
    return request | {"metadata": metadata | server_fields}


def _extract_content(kube_object: Json | None) -> Json | None:
    """Return what decides how an object behaves: its labels, and all but its metadata and status."""
    if kube_object is None:
        return None
    return kube_object | {"metadata": kube_object["metadata"].get("labels"), "status": None}
