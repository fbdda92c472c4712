"""Answers list requests as the API server does: filters objects by selectors and splits them into pages with
a continue token.
"""

from __future__ import annotations

import base64
import binascii
import bisect
import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from interlock.core.clusters.label_requirements import meets_label_requirements
from interlock.replay.files.objects import ObjectList
from interlock.replay.kinds import Kind
from interlock.replay.kube_api.fields import matches_field_selector, parse_field_selector
from interlock.replay.kube_api.labels import parse_label_selector
from interlock.replay.kube_api.statuses import build_bad_request_error

Json = dict[str, Any]


@dataclass(frozen=True)
class ListPage:
    """One page of selected objects. If there is a next page, `metadata` holds its continue token."""

    items: list[Json]
    metadata: Json


def select_list_page(
    objects: ObjectList, kind: Kind, namespace: str | None, query: Mapping[str, str]
) -> ListPage:
    """Return one page of the objects that the query selects.

    Raises Failure (400) for a selector, limit or continue token that the server would reject.
    """
    label_requirements = parse_label_selector(query.get("labelSelector", ""))
    field_requirements = parse_field_selector(query.get("fieldSelector", ""), kind)
    limit = parse_int_parameter(query.get("limit", "")) or 0
    start_index = _find_page_start_index(objects, namespace, query.get("continue", ""))
    selected: list[Json] = []
    metadata: Json = {"resourceVersion": str(objects.resource_version)}
    for index in range(start_index, len(objects.keys)):
        obj = objects.items[index]
        if not meets_label_requirements(
            label_requirements, obj["metadata"].get("labels")
        ) or not matches_field_selector(field_requirements, obj):
            continue
        if 0 < limit <= len(selected):
            metadata["continue"] = _encode_continue_token(
                objects, _strip_namespace_prefix(objects.keys[index - 1], namespace)
            )
            metadata |= (
                {}
                if label_requirements or field_requirements
                else {"remainingItemCount": len(objects.keys) - index}
            )
            break
        selected.append(obj)
    return ListPage(selected, metadata)


def parse_int_parameter(text: str) -> int | None:
    """Parse an integer query parameter, or return None if it is empty.

    Raises Failure (400) with the server's error message if the text is not an integer.
    """
    if not text:
        return None
    try:
        return int(text)
    except ValueError:
        raise build_bad_request_error(f'strconv.ParseInt: parsing "{text}": invalid syntax') from None


def is_query_flag_set(query: Mapping[str, str], key: str) -> bool:
    """Return whether a boolean query parameter is present and is neither `false` nor `0`."""
    return key in query and query[key].lower() not in {"false", "0"}


def _strip_namespace_prefix(key: str, namespace: str | None) -> str:
    return key.removeprefix(f"{namespace}/") if namespace else key


def _encode_continue_token(objects: ObjectList, last_key: str) -> str:
    payload = {"v": "meta.k8s.io/v1", "rv": objects.resource_version, "start": last_key + "\0"}
    return base64.urlsafe_b64encode(json.dumps(payload, separators=(",", ":")).encode()).decode().rstrip("=")


def _find_page_start_index(objects: ObjectList, namespace: str | None, continue_token: str) -> int:
    if not continue_token:
        return 0
    try:
        padded = continue_token + "=" * (-len(continue_token) % 4)
        payload = json.loads(base64.b64decode(padded, altchars=b"-_", validate=True))
        start_key = str(payload["start"])
    except (binascii.Error, ValueError, KeyError, TypeError) as error:
        raise build_bad_request_error(f"invalid continue token: continue key is not valid: {error}") from None
    return bisect.bisect_left(objects.keys, f"{namespace}/{start_key}" if namespace else start_key)
