"""Reads the namespace from the labels of a series or an alert, and from the matchers of a silence."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from interlock.core.formats.json_view import JsonView

NAMESPACE_LABELS = ("namespace", "exported_namespace", "k8s_namespace_name", "namespace_name")
"""Labels that hold a namespace.

In order, they are used by scraped series, series that export their own namespace, OpenTelemetry and Knative.
"""


def read_namespace_label(labels: Mapping[str, str]) -> str:
    """Return the namespace from the labels of an alert or a series, or '' if there is none."""
    return next((labels[name] for name in reversed(NAMESPACE_LABELS) if labels.get(name)), "")


def list_silence_namespaces(matchers: Iterable[JsonView]) -> list[str]:
    """Return the namespaces that a silence names exactly. The last is the one that its alerts are about.

    The matchers can be in Alertmanager's form, or in that of the action's arguments.
    """
    exact_matchers = [
        matcher
        for matcher in matchers
        if False not in (matcher.get_bool("isEqual"), matcher.get_bool("is_equal"))
        and not (matcher.get_bool("isRegex") or matcher.get_bool("is_regex"))
    ]
    return [
        matcher.get_text("value")
        for label in NAMESPACE_LABELS
        for matcher in exact_matchers
        if matcher.get_text("name") == label and matcher.get_text("value")
    ]
