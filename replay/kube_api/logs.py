"""Serves `GET pods/NAME/log`: validates the request as the API server and the kubelet would, then returns the
recorded log.

A missing log is served as an empty log only for a pod that was never scheduled. If a container has run but
its log was not recorded, the response is 404 with that cause.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from interlock.core.clock import parse_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.replay.files.logfiles import LogOptions, find_container_log, read_log
from interlock.replay.kinds import BUILT_IN_KINDS
from interlock.replay.kube_api.lists import is_query_flag_set, parse_int_parameter
from interlock.replay.kube_api.statuses import (
    Failure,
    Response,
    build_bad_request_error,
    build_not_recorded_error,
)

Json = dict[str, Any]
PODS = BUILT_IN_KINDS["", "pods"]
_CONTAINER_FIELDS = ("containers", "initContainers", "ephemeralContainers")
_STATUS_FIELDS = ("containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses")


def parse_log_options(pod_name: str, query: Mapping[str, str], now: datetime) -> LogOptions:
    """Parse and validate the log options in a query.

    Raises Failure (400 or 422) as the server would, whether or not the pod exists.
    """
    numbers = {
        key: parse_int_parameter(query.get(key, "")) for key in ("tailLines", "sinceSeconds", "limitBytes")
    }
    since_time = _parse_since_time(query.get("sinceTime", ""))
    tail_lines, since_seconds, limit_bytes = numbers.values()
    if tail_lines is not None and tail_lines < 0:
        raise _build_invalid_log_option_error(
            pod_name, "tailLines", f"Invalid value: {tail_lines}: must be greater than or equal to 0"
        )
    if limit_bytes is not None and limit_bytes < 1:
        raise _build_invalid_log_option_error(
            pod_name, "limitBytes", f"Invalid value: {limit_bytes}: must be greater than 0"
        )
    if since_seconds is not None and since_time is not None:
        raise _build_invalid_log_option_error(
            pod_name, "[]", "Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified"
        )
    if since_seconds is not None and since_seconds < 1:
        raise _build_invalid_log_option_error(
            pod_name, "sinceSeconds", f"Invalid value: {since_seconds}: must be greater than 0"
        )
    since = now - timedelta(seconds=since_seconds) if since_seconds is not None else since_time
    return LogOptions(tail_lines, since, limit_bytes, is_query_flag_set(query, "timestamps"))


def serve_pod_log(
    folder: Path, raw_pod: Json, query: Mapping[str, str], options: LogOptions, refusals: Mapping[str, str]
) -> Response:
    """Return the response with the log of one container of a recorded pod.

    `refusals` holds the real server's error messages for logs that it did not have. Raises Failure if the
    container is unknown, if none is named and the pod has several, if there is no log yet, or if the log was
    not recorded.
    """
    pod = KubeObject(raw_pod)
    name, namespace = pod.name, pod.namespace
    container = _resolve_container_name(pod, query.get("container", ""))
    previous = is_query_flag_set(query, "previous")
    is_only_container = sum(len(pod.get_children("spec", key)) for key in _CONTAINER_FIELDS) <= 1
    try:
        log = find_container_log(
            folder, namespace, name, container, previous=previous, is_only_container=is_only_container
        )
    except BadInput as error:
        raise build_not_recorded_error(error.message, PODS, name) from error
    if log is None:
        log_path = f"{namespace}/{name}/{container}{'.previous' if previous else ''}.log"
        if log_path in refusals:
            raise build_bad_request_error(refusals[log_path])
        return _respond_to_missing_log(pod, container, previous=previous)
    return Response(200, b"", "text/plain", stream=read_log(log, options))


def _parse_since_time(value: str) -> datetime | None:
    if not value:
        return None
    try:
        return parse_time(value)
    except ValueError:
        layout = "2006-01-02T15:04:05Z07:00"
        raise build_bad_request_error(
            f'parsing time "{value}" as "{layout}": cannot parse "{value}" as "2006"'
        ) from None


def _build_invalid_log_option_error(pod_name: str, field: str, message: str) -> Failure:
    reason = "FieldValueForbidden" if message.startswith("Forbidden") else "FieldValueInvalid"
    causes = [{"reason": reason, "message": message, "field": field}]
    details = {"name": pod_name, "kind": "PodLogOptions", "causes": causes}
    return Failure(422, f'PodLogOptions "{pod_name}" is invalid: {field}: {message}', details)


def _resolve_container_name(pod: KubeObject, requested_name: str) -> str:
    """Return the requested container name, or the name of the pod's only container.

    Raises Failure (400) if the pod has no such container, or if none is requested and the pod has several.
    """
    pod_name = pod.name
    names_by_field = {
        key: [container.get_text("name") for container in pod.get_children("spec", key)]
        for key in _CONTAINER_FIELDS
    }
    if requested_name:
        if not any(requested_name in group for group in names_by_field.values()):
            raise build_bad_request_error(f"container {requested_name} is not valid for pod {pod_name}")
        return requested_name
    if len(names_by_field["containers"]) == 1:
        return names_by_field["containers"][0]
    message = f"a container name must be specified for pod {pod_name}, choose one of: [{' '.join(names_by_field['containers'])}]"
    for key, label in (("initContainers", "init"), ("ephemeralContainers", "ephemeral")):
        message += (
            f" or one of the {label} containers: [{' '.join(names_by_field[key])}]"
            if names_by_field[key]
            else ""
        )
    raise build_bad_request_error(message)


def _respond_to_missing_log(pod: KubeObject, container: str, *, previous: bool) -> Response:
    """Return an empty log for a pod that was never scheduled, and otherwise raise Failure.

    The code is 400 if the pod's status shows that the log cannot exist, and otherwise 404 (not recorded).
    """
    name = pod.name
    if not pod.get_text("spec", "nodeName"):
        return Response(200, b"", "text/plain")  # never scheduled, so it cannot have a log
    status = next(
        (
            container_status
            for key in _STATUS_FIELDS
            for container_status in pod.get_children("status", key)
            if container_status.get_text("name") == container
        ),
        JsonView({}),
    )
    has_run_before = status.get_value("lastState", "terminated") is not None or bool(
        status.get_int("restartCount")
    )
    if previous and status and not has_run_before:
        raise build_bad_request_error(
            f'previous terminated container "{container}" in pod "{name}" not found'
        )
    waiting_reason = status.get_text("state", "waiting", "reason")
    if not previous and waiting_reason and not has_run_before:
        raise build_bad_request_error(
            f'container "{container}" in pod "{name}" is waiting to start: {waiting_reason}'
        )
    log_label = "previous logs" if previous else "logs"
    raise build_not_recorded_error(
        f'{log_label} of container "{container}" in pod "{name}" were not recorded', PODS, name
    )
