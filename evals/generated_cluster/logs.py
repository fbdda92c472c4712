"""Renders a container's log. A healthy container writes a line every ten seconds."""

from __future__ import annotations

from collections.abc import Mapping

from evals.generated_cluster.store import StoredObject
from evals.generated_cluster.values import DAY, compute_age_of_now, format_time_ago

_MAX_LINES, _SECONDS_PER_LINE = 3_000, 10
_LAST_LINES_BY_AGE = {
    130: "INFO starting checkout",
    127: "INFO loading price tables into memory",
    121: "INFO loaded 40000 of 150000 rows",
}


def render_log(pod: StoredObject, query: Mapping[str, str]) -> str:
    if pod.is_broken_pod and query.get("container", "app") == "app":
        return "".join(f"{format_time_ago(age)} {text}\n" for age, text in _LAST_LINES_BY_AGE.items())
    tail_count = int(query.get("tailLines", _MAX_LINES))
    line_count = min(tail_count, int(query.get("sinceSeconds", DAY)) // _SECONDS_PER_LINE, _MAX_LINES)
    newest_age = compute_age_of_now()
    lines = []
    for age in range(newest_age + line_count * _SECONDS_PER_LINE, newest_age, -_SECONDS_PER_LINE):
        written_at = format_time_ago(age)
        if written_at > pod.values["written_at"]:
            lines.append(
                f"{written_at} INFO GET /v1/items/{age * 31 % 9973} status=200 duration={age * 7 % 23 + 5}ms\n"
            )
    return "".join(lines)
