"""Finds the field of a log line that holds its HTTP status, by the words in its name.

`status`, `response_code`, `DownstreamStatus`, `elb_status_code` and `http.response.status_code` all qualify.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache

STATUS_NAME_END_REGEX = r"(?i:status(?:[._-]?code)?|(?:response|http)[._-]?code)"
_STATUS_NAME_PATTERN = re.compile(rf"{STATUS_NAME_END_REGEX}$")
_REQUEST_NAME_PATTERN = re.compile(r"(?i)method|request(?![._-]?id)|response|http")
_NEXT_HOP_PATTERN = re.compile(r"(?i)upstream|origin|target|backend")
_STATUS_BY_VALUE: dict[object, int] = {key: code for code in range(100, 600) for key in (code, str(code))}


def read_http_status(fields: Mapping[str, object]) -> int | None:
    """Return the status that the client got. A proxy may also log the one that it got itself."""
    for name in _list_status_names(tuple(fields)):
        value = fields[name]
        if isinstance(value, int | str) and value in _STATUS_BY_VALUE:
            return _STATUS_BY_VALUE[value]
    return None


@lru_cache(maxsize=256)
def _list_status_names(names: tuple[str, ...]) -> tuple[str, ...]:
    """List the names, the most reliable first."""
    status_names = list(filter(_STATUS_NAME_PATTERN.search, names))
    if not any(map(_REQUEST_NAME_PATTERN.search, names)):
        # Outside a request, a field such as `exit_status` means something else.
        status_names = [name for name in status_names if name.lower() == "status" or "code" in name.lower()]
    status_names.sort(key=lambda name: (bool(_NEXT_HOP_PATTERN.search(name)), len(name)))
    if "code" in names:
        status_names.append("code")
    return tuple(status_names)
