"""Notices a successful response that has none of the fields that its reader looks for.

`JsonView` reads a missing list as an empty one, so another service's document would mean "none found". This
module does not check nested fields. It accepts `{}` only from a service that may send it for an empty list.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from pydantic import JsonValue

from interlock.core.evidence.gaps import UnknownShape, report_failed_read, report_successful_read
from interlock.core.formats.json_view import JsonView

_ENVELOPE_FIELDS = frozenset({"status", "metrics", "kind", "_class", "@odata.context"})
"""Fields that Loki, Tempo, Google, Jenkins and Azure can send without the list when it is empty."""


class WatchedDocument(dict[str, JsonValue]):
    """A response that is a gap from the first field that is missed until the first one that is found."""

    def __init__(
        self, document: Mapping[str, JsonValue], source: str, title: str, *, may_be_empty: bool
    ) -> None:
        super().__init__(document)
        self._source = source
        self._title = title
        self._request = object()
        has_content = any(value for name, value in document.items() if name not in _ENVELOPE_FIELDS)
        self._is_known = not has_content if document else may_be_empty

    def get(self, name: str, default: Any = None, /) -> Any:  # noqa: ANN401 - stands in for all overloads
        self._record_lookup(name)
        return super().get(name, default)

    def __getitem__(self, name: str) -> JsonValue:
        self._record_lookup(name)
        return super().__getitem__(name)

    def _record_lookup(self, name: str) -> None:
        if self._is_known:
            return
        if name in self:
            self._is_known = True
            report_successful_read(self._source, self._title, self._request)
        else:
            report_failed_read(self._source, self._title, build_shape_error(self._title), self._request)


def require_response_field(title: str, response: JsonView, *path: str) -> None:
    """Raise UnknownShape if the response lacks a field that its protocol always sends. Null is accepted."""
    parent = response.get_child(*path[:-1])
    if path[-1] not in parent.raw:
        raise build_shape_error(title)


def build_shape_error(title: str) -> UnknownShape:
    """Build the error for a response of an unknown shape. It quotes nothing of the response."""
    return UnknownShape(
        f"{title} answered in an unknown shape", hint="check its url and kind in the settings"
    )
