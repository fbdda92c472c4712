"""Formats label selectors as server queries and matches them against labels locally."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from interlock.core.formats.json_view import JsonView


def format_label_selector(selector: JsonView) -> str:
    """Format a `LabelSelector` as the value of the labelSelector parameter."""
    equality_terms = [
        f"{key}={value}" for key, value in sorted(selector.get_string_map("matchLabels").items())
    ]
    return ",".join(
        [*equality_terms, *map(format_match_expression, selector.get_children("matchExpressions"))]
    )


def matches_label_selector(selector: JsonView, labels: Mapping[str, str]) -> bool:
    """Return whether the selector matches these labels.

    An empty selector matches everything, as in policy/v1.
    """
    labels_match = all(
        labels.get(key) == value for key, value in selector.get_string_map("matchLabels").items()
    )
    return labels_match and all(
        _matches_label_expression(expression, labels)
        for expression in selector.get_children("matchExpressions")
    )


def list_selector_label_keys(selector: JsonView) -> set[str]:
    """Return the label keys that the selector refers to."""
    return {
        *selector.get_string_map("matchLabels"),
        *(expression.get_text("key") for expression in selector.get_children("matchExpressions")),
    }


def format_match_expression(expression: JsonView) -> str:
    key, values = expression.get_text("key"), ",".join(expression.get_string_list("values"))
    text_by_operator = {
        "In": f"{key} in ({values})",
        "NotIn": f"{key} notin ({values})",
        "DoesNotExist": f"!{key}",
    }
    return text_by_operator.get(expression.get_text("operator"), key)


def _matches_label_expression(expression: JsonView, labels: Mapping[str, str]) -> bool:
    value = labels.get(expression.get_text("key"))
    return matches_label_value(value, expression.get_text("operator"), expression.get_string_list("values"))


def matches_label_value(value: str | None, operator: str, values: Collection[str]) -> bool:
    """Return whether a label's value, or None for a missing label, meets an expression."""
    match operator:
        case "In":
            return value in values
        case "NotIn":
            return value not in values
        case "DoesNotExist":
            return value is None
        case _:
            return value is not None
