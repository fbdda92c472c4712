"""Extracts text from a cluster: settings, labels, annotations, events and log lines.

Each text is one statement about one object. Log lines that differ only in numbers become one statement, which
quotes the newest line.

Threat: exposing a Secret, or a value whose name marks it as secret. Mechanism: the values of Secrets are
never read, and a setting is written as `NAME = value`, so that the registry sees the name when it redacts the
value.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_template import get_pod_template, list_pod_spec_references
from interlock.core.formats.json_view import JsonView
from interlock.core.text.variants import describe_changed_words
from interlock.tools.sources.kubernetes.eventlines import KubeEvent
from interlock.tools.sources.kubernetes.podlogs import PodLogLine

TextCategory = Literal["setting", "label", "annotation", "event", "log", "image", "reference"]
_VARIABLE_PART_PATTERN = re.compile(r"[0-9a-f]{8,}|\d+")
_HTTP_REQUEST_PATTERN = re.compile(r'"([A-Z]{3,7} [^\s"]{1,300}) HTTP/[\d.]{1,3}" (\d{3}) ')
"""Matches the request in an access log line. Such lines otherwise differ by their user agent."""
_GENERATED_KEY_PATTERN = re.compile(
    r"(?:kubectl\.)?kubernetes\.io/(?:last-applied|pod-template|revision)|deployment\.kubernetes\.io"
)
_MAX_TEXT_LENGTH = 600
MAX_VALUE_LINES = 60


@dataclass(frozen=True)
class TextStatement:
    """One statement about a cluster object. `subject` is that object, and `workload` is its workload or ''.

    A log statement represents `occurrence_count` similar lines among those that were read. The oldest of them
    was written at `first_at`.
    """

    category: TextCategory
    subject: str
    text: str
    workload: str = ""
    at: datetime | None = None
    occurrence_count: int = 1
    first_at: datetime | None = None
    key: str = ""
    """The name of a setting, label or annotation."""
    value: str = ""
    """The value of the setting, label or annotation, or the text of the log line."""
    file: str = ""
    """The key of the ConfigMap, if the value is one line of it."""

    def __str__(self) -> str:
        time_suffix = f" at {format_time(self.at)}" if self.at else ""
        return f"{self.subject}{time_suffix}: {self.text}"


def extract_container_settings(kube_object: KubeObject, workload: str) -> Iterator[TextStatement]:
    """Yield statements for the image, environment variables and arguments of each container.

    The object is a pod or has a pod template. Variables without a literal value are skipped.
    """
    template = get_pod_template(kube_object) or kube_object
    for container in (
        *template.get_children("spec", "initContainers"),
        *template.get_children("spec", "containers"),
    ):
        yield TextStatement("image", workload, f"image {container.get_text('image')}", workload)
        for env_variable in container.get_children("env"):
            if env_variable.get_text("value"):
                yield _build_setting_statement(
                    workload, env_variable.get_text("name"), env_variable.get_text("value"), workload
                )
        yield from _extract_command_line_settings(
            [*container.get_string_list("command"), *container.get_string_list("args")], workload
        )


def extract_secret_references(workload: KubeObject) -> Iterator[TextStatement]:
    """Yield a statement for each Secret that a workload reads, with the names of the keys. No Secret is read."""
    pod_spec = get_pod_template(workload).get_child("spec")
    keys_by_name: dict[str, list[str]] = {}
    for reference in list_pod_spec_references(pod_spec):
        if reference.kind == "Secret":
            keys_by_name.setdefault(reference.name, []).append(reference.key or f"as {reference.usage}")
    for name, keys in keys_by_name.items():
        yield TextStatement(
            "reference", str(workload), f"reads Secret/{name} ({', '.join(keys)})", str(workload)
        )


def _build_setting_statement(subject: str, key: str, value: str, workload: str) -> TextStatement:
    value = _collapse_and_truncate_text(value)
    return TextStatement("setting", subject, f"{key} = {value}", workload, key=key, value=value)


def _extract_command_line_settings(arguments: Sequence[str], workload: str) -> Iterator[TextStatement]:
    """Yield a statement for each flag with its value, and one for the rest of the command."""
    command_parts = []
    for index, argument in enumerate(arguments):
        name, equals, value = argument.partition("=")
        next_argument = arguments[index + 1] if index + 1 < len(arguments) else ""
        if argument.startswith("-") and equals:
            yield _build_setting_statement(workload, name, value, workload)
        elif argument.startswith("-") and next_argument and not next_argument.startswith("-"):
            yield _build_setting_statement(workload, argument, next_argument, workload)
        elif not (index and arguments[index - 1].startswith("-") and "=" not in arguments[index - 1]):
            command_parts.append(argument)
    if command_parts:
        yield TextStatement(
            "setting", workload, f"runs {_collapse_and_truncate_text(' '.join(command_parts))}", workload
        )


def extract_config_map_statements(
    config_map: KubeObject, workload_by_config_map: Mapping[str, str]
) -> Iterator[TextStatement]:
    """Yield statements for the annotations, keys and values of a ConfigMap.

    A multi-line value gives one statement per line, for up to `MAX_VALUE_LINES` lines. Its blank lines and
    comments are skipped.
    """
    subject, workload = (
        str(config_map),
        workload_by_config_map.get(f"{config_map.namespace}/{config_map.name}", ""),
    )
    yield from (
        statement
        for statement in extract_labels_and_annotations(config_map, workload)
        if statement.category == "annotation"
    )
    for key, value in config_map.get_string_map("data").items():
        lines = [
            line for line in value.splitlines() if line.strip() and not line.strip().startswith(("#", "//"))
        ]
        if len(lines) <= 1:
            yield _build_setting_statement(subject, key, value, workload)
            continue
        for line in map(_collapse_and_truncate_text, lines[:MAX_VALUE_LINES]):
            yield TextStatement("setting", subject, f"{key}: {line}", workload, value=line, file=key)


def extract_labels_and_annotations(kube_object: KubeObject, workload: str) -> Iterator[TextStatement]:
    """Yield a statement for each label and annotation, except for known keys that Kubernetes generates."""
    for section, pairs in (("labels", kube_object.labels), ("annotations", kube_object.annotations)):
        category: TextCategory = "label" if section == "labels" else "annotation"
        for key, value in pairs.items():
            if not _GENERATED_KEY_PATTERN.search(key) and key != "pod-template-hash":
                shown_value = _collapse_and_truncate_text(value)
                text = f"{category} {key} = {shown_value}"
                yield TextStatement(category, str(kube_object), text, workload, key=key, value=shown_value)


def build_event_statement(event: KubeEvent, workload: str) -> TextStatement:
    """Build the statement for an event, including how often it occurred."""
    count_suffix = f" ({event.count} times)" if event.count > 1 else ""
    qualified_name = f"{event.namespace}/{event.name}" if event.namespace else event.name
    return TextStatement(
        "event",
        f"{event.kind} {qualified_name}",
        f"{event.reason}: {event.message}{count_suffix}",
        workload,
        event.last,
    )


def extract_distinct_log_statements(
    pod: KubeObject, workload: str, lines: list[PodLogLine], *, names_variants: bool = False
) -> Iterator[TextStatement]:
    """Yield one statement for each group of similar log lines, newest first."""
    lines_by_pattern: dict[str, list[PodLogLine]] = {}
    for line in reversed(lines):
        if message := _collapse_and_truncate_text(line.text):
            lines_by_pattern.setdefault(_build_log_line_pattern(message), []).append(line)
    for similar_lines in lines_by_pattern.values():
        newest = similar_lines[0]
        variants = (
            describe_changed_words([line.text for line in reversed(similar_lines)]) if names_variants else ""
        )
        yield TextStatement(
            "log",
            str(pod),
            f"logged “{_collapse_and_truncate_text(newest.text)}”{variants}",
            workload,
            newest.at,
            len(similar_lines),
            similar_lines[-1].at,
            value=_collapse_and_truncate_text(newest.text),
        )


def _build_log_line_pattern(message: str) -> str:
    """Mask the numbers and ids in a message, so that similar lines get the same pattern.

    The pattern of an HTTP request is its method, path and status.
    """
    request = _HTTP_REQUEST_PATTERN.search(message)
    return (
        f"{_VARIABLE_PART_PATTERN.sub('#', request[1])} {request[2]}"
        if request
        else _VARIABLE_PART_PATTERN.sub("#", message)
    )


def iter_referenced_config_maps(template: JsonView) -> Iterator[str]:
    """Yield the names of the ConfigMaps that a pod template refers to."""
    references = list_pod_spec_references(template.get_child("spec"))
    return (reference.name for reference in references if reference.kind == "ConfigMap")


def _collapse_and_truncate_text(text: str) -> str:
    collapsed = " ".join(text[: _MAX_TEXT_LENGTH * 2].split())
    return (
        collapsed
        if len(collapsed) <= _MAX_TEXT_LENGTH
        else collapsed[:_MAX_TEXT_LENGTH].rsplit(" ", 1)[0] + "…"
    )
