"""Searches one table of an Azure Log Analytics workspace. The default is ContainerLogV2 of Container Insights.

Only the letters and digits of a search text are sent, word by word and as literals. Each returned line is then
checked against the full text. A caller's own KQL is never sent, because access limits could not be enforced
on it.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from functools import partial

from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.logs.backend import LogLine, LogPage, LogQuery
from interlock.tools.sources.logs.fields import stringify_json_value
from interlock.tools.sources.logs.levels import build_level_prefilter_regex, list_level_words
from interlock.tools.sources.logs.match import MaySee
from interlock.tools.sources.logs.multiline import TRACE_ROW_FILTER_REGEX
from interlock.tools.sources.logs.paging import (
    TimedPage,
    iter_pages_backwards,
    nanoseconds_to_datetime,
    to_epoch_nanoseconds,
)
from interlock.tools.sources.logs.settings import LogSourceSettings
from interlock.tools.sources.logs.store import (
    Capabilities,
    StoreRecord,
    add_notes_to_page,
    collect_newest_matches,
    convert_record_to_log_line,
)
from interlock.tools.sources.logs.windows import resolve_query_window
from interlock.tools.sources.shared.kusto import LogAnalyticsWorkspace, format_kusto_list, quote_kusto_string

_DEFAULT_TABLE = "ContainerLogV2"
_COLUMNS_BY_TABLE: Mapping[str, Mapping[str, str]] = {
    _DEFAULT_TABLE: {"message": "LogMessage", "namespace": "PodNamespace", "pod": "PodName", "container": "ContainerName", "level": "LogLevel"},
    "AppTraces": {"message": "Message", "pod": "AppRoleInstance", "service": "AppRoleName", "level": "SeverityLevel"},
    "ContainerAppConsoleLogs": {"message": "Log", "service": "ContainerAppName", "pod": "ContainerGroupName", "container": "ContainerName"},
    "AppServiceConsoleLogs": {"message": "ResultDescription", "level": "Level"},
}  # fmt: skip
_LEVEL_BY_SEVERITY = {"0": "debug", "1": "info", "2": "warn", "3": "error", "4": "critical"}
"""The numbers of Application Insights."""
_IDENTIFIER_PATTERN = re.compile(r"[A-Za-z_][A-Za-z0-9_]{0,99}")
_WORD_PATTERN = re.compile(r"[A-Za-z0-9_]{1,200}")
_FRACTION_PATTERN = re.compile(r"\.(\d{1,9})")
_PAGE_SIZE, _MAX_PAGE_SIZE, _MAX_WORDS = 2_000, 8_000, 8
_MAX_WINDOW = timedelta(days=30)


class LogAnalyticsStore:
    """A log store over one table of a workspace."""

    # A login may run only five queries at a time, and 200 in 30 seconds.
    capabilities = Capabilities(is_metered=True, finds_whole_words=True)

    def __init__(self, name: str, settings: LogSourceSettings, environment: Mapping[str, str]) -> None:
        if not settings.workspace:
            raise BadInput(f"logs.sources.{name}.workspace is missing", hint="give the workspace ID, a GUID")
        self._name, self._fixed_labels = name, settings.labels
        self._table = settings.index or _DEFAULT_TABLE
        known_columns = _COLUMNS_BY_TABLE.get(self._table, {"message": "Message"})
        self._columns = {"time": "TimeGenerated", **known_columns, **settings.names}
        for identifier in (self._table, *self._columns.values(), *settings.labels):
            if not _IDENTIFIER_PATTERN.fullmatch(identifier):
                raise BadInput(f"logs.sources.{name}: {identifier!r} is no name of a table or column")
        self._workspace = LogAnalyticsWorkspace(name, settings, settings.workspace, environment)

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the newest lines that match the query."""
        notes: list[str] = []
        is_filtered_locally = query.has_content_filter or query.level or may_see
        page_size = _PAGE_SIZE if is_filtered_locally else min(_PAGE_SIZE, max(query.limit, 100))
        pages = iter_pages_backwards(
            partial(self._read_page, query),
            *resolve_query_window(query, _MAX_WINDOW),
            (page_size, _MAX_PAGE_SIZE),
            notes,
        )
        return add_notes_to_page(
            collect_newest_matches(self._name, pages, query, may_see, search_again=self.search), notes
        )

    def check(self) -> str:
        """Read the newest line of the last hour, and return a status text."""
        now = datetime.now(UTC)
        page = self.search(LogQuery(start=now - timedelta(hours=1), end=now, limit=1))
        return "answers" + ("" if page.lines else f", without a line in {self._table} in the last hour")

    def close(self) -> None:
        """Close the connections."""
        self._workspace.reader.close()

    def _read_page(self, query: LogQuery, start_ns: int, end_ns: int, limit: int) -> TimedPage:
        time_column = self._columns["time"]
        label_names = [name for name, _ in query.labels]
        projections = [f"{concept}_ = {column}" for concept, column in self._columns.items()]
        projections += [f"label{index} = {self._read_label(name)}" for index, name in enumerate(label_names)]
        conditions = [
            f"{time_column} >= {_format_ticks(start_ns)} and {time_column} <= {_format_ticks(end_ns - 1)}",
            *self._list_conditions(query),
        ]
        stages = [
            self._table,
            *(f"where {condition}" for condition in conditions),
            f"top {limit} by {time_column} desc",
            f"project {', '.join(projections)}",
        ]
        end = nanoseconds_to_datetime(end_ns) + timedelta(seconds=1)
        rows = self._workspace.run_query(" | ".join(stages), nanoseconds_to_datetime(start_ns), end)
        lines = sorted(
            (self._parse_row(row, label_names) for row in rows), key=lambda line: line[0], reverse=True
        )
        return TimedPage(lines, len(rows) >= limit)

    def _list_conditions(self, query: LogQuery) -> list[str]:
        columns, message = self._columns, f"tostring({self._columns['message']})"
        conditions = [
            f"tostring({name}) =~ {quote_kusto_string(value)}" for name, value in self._fixed_labels.items()
        ]
        conditions += [
            f"{self._read_label(name)} == {quote_kusto_string(value)}" for name, value in query.labels
        ]
        if query.namespace:
            conditions.append(f"{self._require_column('namespace')} == {quote_kusto_string(query.namespace)}")
        for workload in dict.fromkeys(filter(None, (query.workload, query.service))):
            name, prefix = quote_kusto_string(workload), quote_kusto_string(f"{workload}-")
            alternatives = [f"{columns['service']} == {name}"] if "service" in columns else []
            if "pod" in columns or not alternatives:
                pod = self._require_column("pod")
                alternatives.append(f"{pod} == {name} or {pod} startswith {prefix}")
            conditions.append(" or ".join(alternatives))
        words = sorted(dict.fromkeys(_WORD_PATTERN.findall(query.text)), key=len, reverse=True)[:_MAX_WORDS]
        conditions += [f"{message} contains {quote_kusto_string(word)}" for word in words]
        if query.whole_words:
            conditions.append(f"{message} has {quote_kusto_string(query.whole_words)}")
        if query.level and (level_regex := build_level_prefilter_regex(query.level)):
            condition = (
                f"{message} matches regex {quote_kusto_string(f'(?i){level_regex}|{TRACE_ROW_FILTER_REGEX}')}"
            )
            if "level" in columns:
                levels = [*list_level_words(query.level), "2", "3", "4"]
                condition = f"tostring({columns['level']}) in~ {format_kusto_list(levels)} or {condition}"
            conditions.append(condition)
        return conditions

    def _read_label(self, name: str) -> str:
        """Return the expression for a label: a concept such as `container`, or a column that may not exist."""
        return f'tostring(column_ifexists({quote_kusto_string(self._columns.get(name, name))}, ""))'

    def _require_column(self, concept: str) -> str:
        if concept not in self._columns:
            raise BadInput(
                f"{self._name} cannot search by {concept}: no column of {self._table} is known to hold it",
                hint=f"set logs.sources.{self._name}.names.{concept}",
            )
        return self._columns[concept]

    def _parse_row(self, row: JsonView, label_names: list[str]) -> tuple[int, LogLine]:
        at, level = row.get_time("time_"), row.get_text("level_")
        fraction_match = _FRACTION_PATTERN.search(row.get_text("time_"))
        time_ns = to_epoch_nanoseconds(at.replace(microsecond=0)) if at else 0
        time_ns += int(fraction_match[1].ljust(9, "0")) if fraction_match else 0
        labels = {name: row.get_text(f"label{index}") for index, name in enumerate(label_names)}
        if container := row.get_text("container_"):
            labels["container"] = container
        record = StoreRecord(
            at=at,
            text=stringify_json_value(row.get_value("message_") or ""),
            labels=labels,
            native_id=str(time_ns),
            namespace=row.get_text("namespace_"),
            pod=row.get_text("pod_"),
            service=row.get_text("service_"),
            level=_LEVEL_BY_SEVERITY.get(level, level),
            is_level_authoritative=level in _LEVEL_BY_SEVERITY,
        )
        return time_ns, convert_record_to_log_line(self._name, record)


open_store = LogAnalyticsStore


def _format_ticks(time_ns: int) -> str:
    """Format a time with Kusto's precision of 100 nanoseconds."""
    return f"datetime({nanoseconds_to_datetime(time_ns):%Y-%m-%dT%H:%M:%S}.{time_ns % 10**9 // 100:07d}Z)"
