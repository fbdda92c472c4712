"""Checks whether a log line matches a query.

A line that does not state its namespace is treated differently from a line that states another namespace.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from itertools import starmap
from typing import Literal

from interlock.core.text.linear_regex import compile_user_pattern
from interlock.tools.sources.logs.backend import LogLine, LogQuery, format_logfmt_pair
from interlock.tools.sources.logs.fields import stringify_json_value
from interlock.tools.sources.logs.json_search import matches_json_line
from interlock.tools.sources.logs.levels import is_level_at_least
from interlock.tools.sources.logs.names import list_label_name_variants

MatchOutcome = Literal["yes", "no", "unplaced"]
MaySee = Callable[[str], bool]
"""A function that returns whether the lines of a namespace may be shown."""
_NAMESPACE_TAGS = list_label_name_variants("namespace")
"""All tag names that shippers use for the namespace.

A line may have one from its shipper and another that its application made up.
"""
_WORKLOAD_TAGS = (
    "kube_deployment",
    "kube_stateful_set",
    "kube_daemon_set",
    "kube_job",
    "kube_cronjob",
    "deployment",
    "k8s.deployment.name",
    "kube_app_name",
    "app",
)
_POD_TAGS = ("pod_name", "kube_pod", "pod", "k8s.pod.name", "kubernetes.pod.name")


def match_line_against_query(line: LogLine, query: LogQuery) -> MatchOutcome:
    """Return whether the line matches the query, ignoring its time: `yes`, `no` or `unplaced`.

    `unplaced` means that everything else matches, but the line does not state its namespace. If the query
    names a service or workload that matches, such a line gives `yes`.
    """
    if query.level and not is_level_at_least(line.level, query.level):
        return "no"
    if (query.text or query.regex) and not _matches_text_and_regex(line, query):
        return "no"
    if query.labels and not all(_has_label(line, key, value) for key, value in query.labels):
        return "no"
    if query.service and not _is_from_service(line, query.service):
        return "no"
    if query.workload and not _is_from_workload(line, query.workload):
        return "no"
    if query.confirm_match and not query.confirm_match(line):
        return "no"
    if not query.namespace:
        return "yes"
    line_namespaces = list_line_namespaces(line)
    if not line_namespaces:
        return "yes" if query.service or query.workload else "unplaced"
    return "yes" if query.namespace in line_namespaces else "no"


def can_show_line(line: LogLine, may_see: MaySee | None) -> bool:
    """Return whether a line may be shown.

    If access depends on the namespace, a line without a namespace may not be shown.
    """
    if may_see is None:
        return True
    line_namespaces = list_line_namespaces(line)
    return bool(line_namespaces) and all(may_see(namespace) for namespace in line_namespaces)


def list_line_namespaces(line: LogLine) -> list[str]:
    """Return the namespaces in a line's tags, or an empty list if it states none."""
    return list_tag_values(line, _NAMESPACE_TAGS)


def list_tag_values(line: LogLine, keys: tuple[str, ...]) -> list[str]:
    """Return the values of the `key:value` or `key=value` tags that have one of these keys."""
    return [*_select_tag_values(line.tags, keys)]


@lru_cache(maxsize=1024)
def _select_tag_values(tags: tuple[str, ...], keys: tuple[str, ...]) -> tuple[str, ...]:
    """All lines of a container have the same tags."""
    pairs = (tag.partition(":" if ":" in tag else "=") for tag in tags)
    return tuple(value for key, _, value in pairs if key in keys)


def _matches_text_and_regex(line: LogLine, query: LogQuery) -> bool:
    """Return whether the line contains the query's text and matches its regex.

    `$` also matches at the end of the message.
    """
    if query.text and not _contains_text(line, query):
        return False
    if not query.regex:
        return True
    pattern = compile_user_pattern(query.regex)
    return bool(
        pattern.search(line.message) or (line.fields and query.searches_fields and pattern.search(line.text))
    )


def _contains_text(line: LogLine, query: LogQuery) -> bool:
    """Only a text with `=` can span several fields. Others could not be found in a file's bytes that way."""
    search_text = query.text.casefold()
    if search_text in line.message.casefold():
        return True
    fields = line.fields if query.searches_fields else {}
    if fields:
        parts = [line.text] if "=" in search_text else starmap(format_logfmt_pair, fields.items())
        if any(search_text in part.casefold() for part in parts):
            return True
    return matches_json_line(query.text, line.message, fields)


def _has_label(line: LogLine, key: str, value: str) -> bool:
    return f"{key}:{value}" in line.tags or (
        key in line.fields and stringify_json_value(line.fields[key]) == value
    )


def _is_from_service(line: LogLine, service: str) -> bool:
    return service.casefold() in (
        line.service.casefold(),
        *(tag_value.casefold() for tag_value in list_tag_values(line, ("service",))),
    )


def _is_from_workload(line: LogLine, workload: str) -> bool:
    """Return whether the line's service name, a workload tag or its pod name points to the workload.

    A pod name must start with the workload's name and a hyphen. It comes from a tag or from the host, because
    a pod's host name is its own name.
    """
    if workload in (line.service, *list_tag_values(line, _WORKLOAD_TAGS)):
        return True
    return any(pod.startswith(f"{workload}-") for pod in (line.host, *list_tag_values(line, _POD_TAGS)))
