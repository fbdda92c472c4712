"""Implements the read-only Kubernetes API as a pure function of a recording and a request.

Guarantees: responses come only from the recording. Every write is refused with 405. A resource that was not
recorded gives 404, never an empty list.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cached_property
from typing import Any, cast

from interlock.core.clusters.transport import build_name_field_selector
from interlock.core.errors import BadInput
from interlock.replay.files.dump import CLUSTER_SCOPE, Dump
from interlock.replay.files.objects import ObjectList
from interlock.replay.kinds import Kind
from interlock.replay.kube_api.discovery import (
    AGGREGATED_DISCOVERY_GROUP,
    DiscoveryCatalogue,
    build_discovery_catalogue,
)
from interlock.replay.kube_api.lists import ListPage, is_query_flag_set, parse_int_parameter, select_list_page
from interlock.replay.kube_api.reviews import answer_access_review, is_access_review
from interlock.replay.kube_api.routes import (
    AcceptedRepresentation,
    ResourcePath,
    negotiate_representation,
    parse_resource_path,
    split_url_path,
)
from interlock.replay.kube_api.statuses import (
    Failure,
    Response,
    build_bad_request_error,
    build_json_response,
    build_not_recorded_error,
    build_object_not_found_error,
    build_read_only_error,
    build_unknown_resource_error,
)
from interlock.replay.kube_api.tables import IncludeObject, build_object_table, build_partial_object_metadata
from interlock.replay.manifest import Replay

Json = dict[str, Any]
DEFAULT_VERSION = {
    "major": "",
    "minor": "",
    "gitVersion": "v0.0.0-replay",
    "gitCommit": "",
    "gitTreeState": "",
    "buildDate": "1970-01-01T00:00:00Z",
    "goVersion": "",
    "compiler": "",
    "platform": "",
}
MAX_WATCH_SECONDS = 600.0
# These use a read method, but they act on a container or a network.
INTERACTIVE_SUBRESOURCES = {"exec", "attach", "portforward", "proxy"}


@dataclass(frozen=True)
class ReplayState:
    """An opened recording and its current time. Every response is computed from this state alone.

    `written_objects` replace recorded ones, by resource and `namespace/name`; None hides an object. Log lines
    after `logs_end_at` are hidden.
    """

    dump: Dump
    now: datetime
    written_objects: Mapping[str, Mapping[str, Json | None]] = field(default_factory=dict)
    logs_end_at: datetime | None = None

    @classmethod
    def from_replay(cls, replay: Replay) -> ReplayState:
        """Open the recorded cluster of a replay.

        Raises BadInput if the replay has no cluster, or if nothing in the cluster can be read.
        """
        if replay.cluster is None:
            raise BadInput(
                f"the replay {replay.folder} holds no cluster", hint="name one in replay.yaml: cluster: DIR"
            )
        dump = Dump.open(replay.cluster)
        # The recorder of 0.1.0 took its time before it read the logs, so a pod's whole log can be later.
        if dump.recording_metadata or not replay.has_stated_time:
            return cls(dump, replay.now)
        return cls(dump, replay.now, logs_end_at=replay.now.replace(microsecond=999_999))

    @cached_property
    def catalogue(self) -> DiscoveryCatalogue:
        """The discovery documents. They are built on first use."""
        return build_discovery_catalogue(self.dump)


def handle_api_request(
    state: ReplayState, method: str, path: str, query: Mapping[str, str], accept: str = "", body: bytes = b""
) -> Response:
    """Return the response to one API request. Invalid client input gives an error response and never raises."""
    try:
        path_segments = split_url_path(path)
        target = parse_resource_path(path_segments)
        if method == "POST" and target and is_access_review(target.group, target.plural):
            return answer_access_review(target.plural, target.version, body)
        if method not in {"GET", "HEAD"} or (
            target and target.subresource.split("/")[0] in INTERACTIVE_SUBRESOURCES
        ):
            raise build_read_only_error()
        return (
            _handle_resource_request(state, target, query, accept)
            if target
            else _handle_non_resource_request(state, path_segments, accept)
        )
    except Failure as failure:
        return failure.to_response()


def _handle_non_resource_request(state: ReplayState, path_segments: list[str], accept: str) -> Response:
    """Answer a request for health, version, OpenAPI definitions or discovery.

    Raises a 404 Failure for any other path.
    """
    match path_segments:
        case ["version"]:
            version = state.dump.recording_metadata.version if state.dump.recording_metadata else {}
            return build_json_response({**DEFAULT_VERSION, **version})
        case ["healthz" | "livez" | "readyz", *_]:
            return Response(200, b"ok", "text/plain; charset=utf-8")
        case ["openapi", "v2"] | ["swagger-2.0.0.pb-v1"]:  # the older path, which kubectl tries after a 404
            return _serve_openapi_definitions(state, accept)
        case ["api"]:
            return _serve_discovery_root(state, accept, core=True)
        case ["apis"]:
            return _serve_discovery_root(state, accept, core=False)
        case ["api", version] if version in state.catalogue.resource_lists:
            return build_json_response(state.catalogue.resource_lists[version])
        case ["apis", group]:
            return _serve_api_group(state, group)
        case ["apis", group, version] if f"{group}/{version}" in state.catalogue.resource_lists:
            return build_json_response(state.catalogue.resource_lists[f"{group}/{version}"])
    raise build_unknown_resource_error()


def _serve_discovery_root(state: ReplayState, accept: str, *, core: bool) -> Response:
    metadata = state.dump.recording_metadata
    accepted = negotiate_representation(
        accept, frozenset({"aggregated"}), aggregated_versions=metadata.aggregated if metadata else ()
    )
    if accepted.form == "aggregated":
        document = build_json_response(
            state.catalogue.build_aggregated_discovery(core=core, version=accepted.version)
        )
        content_type = (
            f"application/json;g={AGGREGATED_DISCOVERY_GROUP};v={accepted.version};as=APIGroupDiscoveryList"
        )
        return Response(200, document.body, content_type)
    if core:
        return build_json_response(
            {"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": []}
        )
    return build_json_response(
        {"kind": "APIGroupList", "apiVersion": "v1", "groups": list(state.catalogue.groups)}
    )


def _serve_openapi_definitions(state: ReplayState, accept: str) -> Response:
    from interlock.replay.kube_api import openapi  # only `kubectl explain` reads them

    metadata = state.dump.recording_metadata
    if not metadata or metadata.openapi != openapi.OPENAPI_FILE_NAME:
        raise Failure(404, "the OpenAPI definitions were not recorded", {})
    if openapi.OPENAPI_MEDIA_TYPE not in accept:
        raise Failure(
            406, f"the OpenAPI definitions were recorded in one form only: {openapi.OPENAPI_MEDIA_TYPE}", {}
        )
    try:
        return Response(200, openapi.read_openapi_definitions(state.dump.folder), "application/octet-stream")
    except BadInput as error:
        raise Failure(404, error.message, {}) from error


def _serve_api_group(state: ReplayState, name: str) -> Response:
    for group in state.catalogue.groups:
        if group["name"] == name:
            return build_json_response({"kind": "APIGroup", "apiVersion": "v1", **group})
    raise build_unknown_resource_error()


def _handle_resource_request(
    state: ReplayState, target: ResourcePath, query: Mapping[str, str], accept: str
) -> Response:
    kind = state.dump.find_recorded_kind(target.group, target.version, target.plural)
    if kind is None:
        raise build_unknown_resource_error()
    if target.subresource:
        return _serve_subresource(state, kind, target, query)
    accepted = negotiate_representation(accept, frozenset({"table", "partial"}))
    if target.name and not (target.watch or is_query_flag_set(query, "watch")):
        return _serve_single_object(state, kind, require_named_object(state, kind, target), query, accepted)
    return _serve_list_or_watch(state, kind, target, query, accepted)


def _require_recorded_objects(state: ReplayState, kind: Kind, namespace: str | None) -> ObjectList:
    """Return the recorded objects of a kind in a namespace, or in all namespaces if it is None.

    The list is empty for a namespace that is known not to exist. Raises a 404 Failure if the objects were not
    recorded.
    """
    if kind.namespaced and namespace is not None and not _is_namespace_possibly_present(state, namespace):
        return ObjectList.from_items([], 1)
    scope = namespace if kind.namespaced else CLUSTER_SCOPE
    objects = state.dump.get_recorded_objects(kind, scope)
    if objects is None:
        raise build_not_recorded_error(_format_not_recorded_message(state, kind, scope), kind)
    written_objects = state.written_objects.get(kind.qualified_name)
    if not written_objects:
        return objects
    current_objects = [
        kube_object
        for kube_object in {**objects.by_key, **written_objects}.values()
        if kube_object and (not scope or kube_object["metadata"].get("namespace") == scope)
    ]
    return ObjectList.from_items(current_objects, objects.resource_version)


def _is_namespace_possibly_present(state: ReplayState, namespace: str) -> bool:
    """Return whether a namespace may exist.

    It is False only if the Namespace objects were recorded, this one is not among them, and nothing was
    recorded in it.
    """
    kind = state.dump.kinds.get(("", "namespaces"))
    recorded_namespaces = state.dump.get_recorded_objects(kind, CLUSTER_SCOPE) if kind else None
    return (
        recorded_namespaces is None
        or namespace in recorded_namespaces.by_key
        or namespace in state.dump.namespaces
    )


def _format_not_recorded_message(state: ReplayState, kind: Kind, namespace: str | None) -> str:
    namespace_suffix = f' in namespace "{namespace}"' if namespace else ""
    reason = state.dump.explain_not_recorded(kind, namespace or "")
    recorded_namespaces = sorted(
        recorded_namespace
        for recorded_namespace in state.dump.list_recorded_namespaces(kind) or ()
        if recorded_namespace
    )
    recorded_suffix = f" (recorded: {', '.join(recorded_namespaces)})" if recorded_namespaces else ""
    return f"{kind.qualified_name}{namespace_suffix} were not recorded{f': {reason}' if reason else recorded_suffix}"


def require_named_object(state: ReplayState, kind: Kind, target: ResourcePath) -> Json:
    if kind.namespaced != (target.namespace is not None):
        raise build_unknown_resource_error()
    key = f"{target.namespace}/{target.name}" if kind.namespaced else target.name
    kube_object = _require_recorded_objects(state, kind, target.namespace).by_key.get(key)
    if kube_object is None:
        raise build_object_not_found_error(kind, target.name)
    return kube_object


def _serve_single_object(
    state: ReplayState, kind: Kind, obj: Json, query: Mapping[str, str], accepted: AcceptedRepresentation
) -> Response:
    if accepted.form == "table":
        metadata = {"resourceVersion": obj["metadata"].get("resourceVersion", "")}
        include = _parse_include_object_param(query)
        return build_json_response(
            build_object_table([obj], kind, state.now, metadata, include=include, version=accepted.version)
        )
    return build_json_response(
        build_partial_object_metadata(obj, accepted.version) if accepted.form == "partial" else obj
    )


def _parse_include_object_param(query: Mapping[str, str]) -> IncludeObject:
    include_option = query.get("includeObject") or "Metadata"
    if include_option not in {"None", "Metadata", "Object"}:
        raise build_bad_request_error(f"unrecognized includeObject value: {include_option}")
    return cast(IncludeObject, include_option)


def _serve_list_or_watch(
    state: ReplayState,
    kind: Kind,
    target: ResourcePath,
    query: Mapping[str, str],
    accepted: AcceptedRepresentation,
) -> Response:
    if target.namespace is not None and not kind.namespaced:
        raise build_unknown_resource_error()
    if target.name:
        query = {**query, "fieldSelector": build_name_field_selector(target.name)}
    objects = _require_recorded_objects(state, kind, target.namespace)
    is_watch = target.watch or is_query_flag_set(query, "watch")
    if is_watch:
        return _serve_watch_stream(
            state,
            kind,
            select_list_page(objects, kind, target.namespace, _remove_pagination_params(query)),
            query,
            accepted,
        )
    page = select_list_page(objects, kind, target.namespace, query)
    warnings = _build_incomplete_list_warnings(state, kind) if target.namespace is None else ()
    response = build_json_response(_build_list_document(state, kind, page, query, accepted))
    return Response(response.code, response.body, warnings=warnings)


def _remove_pagination_params(query: Mapping[str, str]) -> dict[str, str]:
    return {key: value for key, value in query.items() if key not in {"limit", "continue"}}


def _build_list_document(
    state: ReplayState, kind: Kind, page: ListPage, query: Mapping[str, str], accepted: AcceptedRepresentation
) -> Json:
    if accepted.form == "table":
        include = _parse_include_object_param(query)
        return build_object_table(
            page.items, kind, state.now, page.metadata, include=include, version=accepted.version
        )
    if accepted.form == "partial":
        type_fields = {"kind": "PartialObjectMetadataList", "apiVersion": f"meta.k8s.io/{accepted.version}"}
        return {
            **type_fields,
            "metadata": page.metadata,
            "items": [
                build_partial_object_metadata(kube_object, accepted.version) for kube_object in page.items
            ],
        }
    type_fields = {"kind": f"{kind.kind}List", "apiVersion": kind.group_version}
    return {**type_fields, "metadata": page.metadata, "items": page.items}


def _build_incomplete_list_warnings(state: ReplayState, kind: Kind) -> tuple[str, ...]:
    """Return a warning that names the namespaces in which a resource was not recorded.

    The result is empty if none is missing or the resource is cluster-scoped. The warning is sent with a list
    over all namespaces.
    """
    recorded_namespaces = state.dump.list_recorded_namespaces(kind)
    missing_namespaces = (
        sorted(state.dump.namespaces - recorded_namespaces) if recorded_namespaces is not None else []
    )
    if not kind.namespaced or not missing_namespaces:
        return ()
    return (f"{kind.qualified_name} were not recorded in these namespaces: {', '.join(missing_namespaces)}",)


def _serve_watch_stream(
    state: ReplayState, kind: Kind, page: ListPage, query: Mapping[str, str], accepted: AcceptedRepresentation
) -> Response:
    """Answer a watch with an ADDED event for each object, unless the client already has the objects.

    No change events follow, because a recording never changes. The stream ends after `timeoutSeconds`, or
    immediately if that is not set.
    """
    # A client that lists by watching waits for the end marker.
    wants_initial_events = is_query_flag_set(query, "sendInitialEvents")
    should_send_objects = wants_initial_events or query.get("resourceVersion", "") in {"", "0"}
    hold_seconds = min(float(parse_int_parameter(query.get("timeoutSeconds", "")) or 0), MAX_WATCH_SECONDS)
    include = _parse_include_object_param(query) if accepted.form == "table" else "Metadata"

    def build_added_event(obj: Json) -> Json:
        if accepted.form == "table":
            metadata = {"resourceVersion": obj["metadata"].get("resourceVersion", "")}
            obj = build_object_table(
                [obj], kind, state.now, metadata, include=include, version=accepted.version
            )
        return {
            "type": "ADDED",
            "object": build_partial_object_metadata(obj, accepted.version)
            if accepted.form == "partial"
            else obj,
        }

    def iter_watch_event_lines() -> Iterator[bytes]:
        for obj in page.items if should_send_objects else ():
            yield (
                json.dumps(build_added_event(obj), separators=(",", ":"), ensure_ascii=False).encode() + b"\n"
            )
        if wants_initial_events:
            bookmark_metadata = {**page.metadata, "annotations": {"k8s.io/initial-events-end": "true"}}
            bookmark = {"kind": kind.kind, "apiVersion": kind.group_version, "metadata": bookmark_metadata}
            yield json.dumps({"type": "BOOKMARK", "object": bookmark}).encode() + b"\n"

    return Response(200, b"", stream=iter_watch_event_lines(), hold_seconds=hold_seconds)


def _serve_subresource(
    state: ReplayState, kind: Kind, target: ResourcePath, query: Mapping[str, str]
) -> Response:
    served_resources = state.catalogue.resource_lists[kind.group_version]["resources"]
    if f"{kind.plural}/{target.subresource}" not in {resource["name"] for resource in served_resources}:
        raise build_unknown_resource_error()
    if target.subresource == "log" and kind.key == ("", "pods"):
        return _serve_pod_log(state, kind, target, query)
    obj = require_named_object(state, kind, target)
    match target.subresource:
        case "status":
            return build_json_response(obj)
        case "scale":
            return build_json_response(_build_scale_object(obj))
    raise build_read_only_error()


def _serve_pod_log(
    state: ReplayState, kind: Kind, target: ResourcePath, query: Mapping[str, str]
) -> Response:
    from interlock.replay.kube_api.logs import parse_log_options, serve_pod_log  # many runs never read a log

    log_options = replace(parse_log_options(target.name, query, state.now), until=state.logs_end_at)
    refusals = state.dump.recording_metadata.log_refusals if state.dump.recording_metadata else {}
    return serve_pod_log(
        state.dump.folder, require_named_object(state, kind, target), query, log_options, refusals
    )


def _build_scale_object(workload: Json) -> Json:
    """Build the Scale subresource of a workload."""
    metadata_keys = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    metadata = {key: workload["metadata"][key] for key in metadata_keys if key in workload["metadata"]}
    labels = (workload["spec"].get("selector") or {}).get("matchLabels", {})
    status: Json = {"replicas": (workload.get("status") or {}).get("replicas", 0)}
    status |= (
        {
            "selector": ",".join(
                f"{label_key}={label_value}" for label_key, label_value in sorted(labels.items())
            )
        }
        if labels
        else {}
    )
    header_fields = {"kind": "Scale", "apiVersion": "autoscaling/v1", "metadata": metadata}
    return {**header_fields, "spec": {"replicas": workload["spec"].get("replicas", 0)}, "status": status}
