"""The table of log lines: those of the log stores, or else the pods' own."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from functools import lru_cache, partial

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, UnknownName
from interlock.core.evidence.gaps import report_gap
from interlock.core.policy import AuthzRequest
from interlock.tools.logs.access import LOG_SOURCE_PREFIX
from interlock.tools.logs.backend import LogBackend, LogLine, LogPage, LogQuery
from interlock.tools.logs.fields import is_application_field
from interlock.tools.logs.match import list_line_namespaces
from interlock.tools.logs.names import read_concept_value
from interlock.tools.logs.provenance import list_incomplete_search_reasons
from interlock.tools.logs.settings import PODS_SOURCE
from interlock.tools.logs.sources import LogSources
from interlock.tools.metrics.questions.subject import strip_pod_name_suffix
from interlock.tools.sql.batches import RowWriter
from interlock.tools.sql.messages import TEXT, Scan, TableSchema
from interlock.tools.sql.tables.log_columns import FREE_TEXT_COLUMNS, LOG_TYPES, Fields, iter_log_rows
from interlock.tools.sql.tables.log_criteria import choose_level, choose_texts
from interlock.tools.sql.tables.pod_logs import read_pod_logs
from interlock.tools.sql.tables.table import Coverage, Table
from interlock.tools.tool import HIDDEN_TEXT_NOTE, Context

PAGE_LINES = 10_000
MAX_REMOTE_PAGES = 10
_ORIGIN_COLUMNS = frozenset({"namespace", "workload", "pod", "container", "fields"})
_SAMPLE_LINES = 100
_SUBSTRING_STORES = ("files", "loki", "victorialogs")
"""The kinds whose own search finds a part of a word."""
_SECOND = timedelta(seconds=1)


def open_logs(context: Context, source: str = "") -> Table:
    backend = context.get_backend(LogBackend)  # type: ignore[type-abstract]
    if source == PODS_SOURCE or (backend is None and not source):
        schema = TableSchema({**LOG_TYPES, "cluster": TEXT})
        return Table("logs", schema, partial(read_pod_logs, context), is_source=True)
    names = backend.names if isinstance(backend, LogSources) else ()
    choices = ", ".join(f"logs('{name}')" for name in (*names, PODS_SOURCE))
    if backend is None or (source and source not in names):
        raise UnknownName("log store", source, names, fallback_hint=f"there is {choices}")
    if len(names) > 1 and not source:
        raise BadInput("several log stores may hold the same lines", hint=f"read one of {choices}")
    read_rows = partial(_read_store, context, backend, source or next(iter(names), ""))
    return Table("logs", TableSchema(LOG_TYPES), read_rows, is_source=True)


def _read_store(
    context: Context, backend: LogBackend, source: str, scan: Scan, writer: RowWriter
) -> Coverage:
    page_limit = MAX_REMOTE_PAGES
    text, word_text = _choose_store_texts(context, backend, source, scan)
    if source and isinstance(backend, LogSources):
        capabilities = backend.get_or_open_store(source).capabilities
        page_limit = 1 if capabilities.is_metered else page_limit
        if scan.start is None and not capabilities.is_local:
            hint = "add `ts > now() - INTERVAL 1 HOUR` to the WHERE of logs"
            raise BadInput(f"{source} needs the start of a time window", hint=hint)
    workloads = scan.values.get("workload", ())
    end = scan.end + _SECOND if scan.end else context.clock.now()
    notes: list[str] = []
    oldest_times: list[datetime | None] = []
    for namespace in scan.values.get("namespace", ("",)):
        context.require_permission(AuthzRequest("log_search", "*", namespace=namespace))
        add_line = _build_line_writer(context, scan, writer, namespace)
        query = LogQuery(
            text=text,
            word_text=word_text if text else "",
            level=choose_level(scan),
            namespace=namespace,
            workload=workloads[0] if len(workloads) == 1 else "",
            start=scan.start,
            end=end,
            limit=PAGE_LINES,
            source=source,
            take_line=add_line,
            redacts_every_line=bool(FREE_TEXT_COLUMNS.intersection(scan.columns)),
        )
        for page in _iter_pages(backend, query, page_limit, word_text):
            _report_page_gaps(page, query)
            notes += page.remarks
            oldest_times += [page.oldest_read, *(line.at for line in page.lines[:1])]
            for line in page.lines:
                add_line(line)
        if not writer.row_count and (query.text or query.level):
            for line in _fetch_sample(backend, query):
                add_line(line)
    if not writer.row_count:
        report_gap(
            "logs",
            "cut",
            "any line: the store has none with these names and times; the pods' own are logs('pods')",
        )
    window = f"{format_time(scan.start) if scan.start else 'from the first line'} to {format_time(scan.end or end)}"
    oldest_time = min(filter(None, oldest_times), default=None)
    reach = f"; oldest line read: {format_time(oldest_time)}" if oldest_time else ""
    caution = f"; {HIDDEN_TEXT_NOTE}" if text else ""
    return Coverage(f"{source or 'the recorded files'}, {window}{reach}{caution}", notes)


def _choose_store_texts(context: Context, backend: LogBackend, source: str, scan: Scan) -> tuple[str, str]:
    """Return a text whose search loses no wanted line, and one for the lines that are out of that search's reach."""
    redactor = context.redaction.hidden_values.redactor
    text, word_text = choose_texts(scan, "message", redactor)
    if not text:  # `fields` also has the labels, which a search by text does not see
        return "", choose_texts(scan, "fields", redactor)[1]
    if source and isinstance(backend, LogSources):
        store_gets_text = context.redaction.can_search_unredacted(LOG_SOURCE_PREFIX + source)
        if store_gets_text and backend.configured[source].kind not in _SUBSTRING_STORES:
            return "", word_text
    return text, word_text


def _fetch_sample(backend: LogBackend, query: LogQuery) -> tuple[LogLine, ...]:
    """Fetch some lines of the scope. They tell a condition that no line meets from a scope without lines."""
    query = replace(query, text="", word_text="", level="", take_line=None, redacts_every_line=False)
    return backend.search(replace(query, limit=_SAMPLE_LINES, needs_total=False)).lines


def _iter_pages(backend: LogBackend, query: LogQuery, page_limit: int, word_text: str) -> Iterator[LogPage]:
    """Go back in time. Pages meet at whole seconds, because not every store can start within one.

    After the last page, only the lines with `word_text` are read, which makes the result partial.
    """
    newer_start: datetime | None = None
    has_narrower_text = word_text not in ("", query.text)
    for page_number in range(2 * page_limit if has_narrower_text else page_limit):
        if newer_start and page_number == page_limit:
            query = replace(query, text=word_text)
            report_gap(
                "logs",
                "cut",
                f"the lines before {format_time(newer_start)} that lack the query's text as whole words",
            )
        page = backend.search(replace(query, end=newer_start or query.end))
        lines = [line for line in page.lines if not (newer_start and line.at and line.at >= newer_start)]
        has_reached_cut = page.is_scan_cut and len(page.lines) < query.limit
        if has_reached_cut or not (page.has_more or page.total > len(page.lines) > 0):
            yield replace(page, lines=tuple(lines))
            return
        oldest_time = min((line.at for line in lines if line.at), default=None)
        if oldest_time is None or oldest_time.replace(microsecond=0) + _SECOND == newer_start:
            break
        newer_start = oldest_time.replace(microsecond=0) + _SECOND
        yield replace(page, lines=tuple(line for line in lines if line.at and line.at >= newer_start))
    reach = f", which reach back to {format_time(newer_start)}" if newer_start else ""
    raise BadInput(
        f"the window has more lines than the {page_limit * PAGE_LINES:,} that are read from {query.source}{reach}",
        hint="narrow namespace, workload or ts, or let the store count with log_counts(...)",
    )


def _report_page_gaps(page: LogPage, query: LogQuery) -> None:
    for reason in list_incomplete_search_reasons(page, query):
        report_gap("logs", "cut", reason)
    if page.withheld_count:
        report_gap("logs", "restricted", "the lines of namespaces that the policy keeps from you")


def _build_line_writer(
    context: Context, scan: Scan, writer: RowWriter, namespace: str
) -> Callable[[LogLine], None]:
    redact_name = lru_cache(maxsize=10_000)(context.redact_value)
    needs_origin = bool(_ORIGIN_COLUMNS.intersection(scan.columns))

    @lru_cache(maxsize=1_000)
    def parse_origin(service: str, host: str, tags: tuple[str, ...]) -> tuple[dict[str, object], Fields]:
        labels = dict(tag.partition(":")[::2] for tag in tags)
        pod = read_concept_value("pod", labels, {})
        namespaces = list_line_namespaces(LogLine(None, "", service, host, "", tags, "", 0))
        names = {
            "namespace": read_concept_value("namespace", labels, {}) or next(iter(namespaces), ""),
            "workload": strip_pod_name_suffix(pod) if pod else service,
            "pod": pod or host,
            "container": read_concept_value("container", labels, {}),
        }
        cells: dict[str, object] = {column: redact_name(name) for column, name in names.items() if name}
        return cells, {
            name: value for name, value in labels.items() if is_application_field(name) or name == "status"
        }

    def add_line(line: LogLine) -> None:
        cells, labels = (
            parse_origin(line.service, line.host, line.tags) if needs_origin or line.tags else ({}, {})
        )
        if namespace and cells.get("namespace") != namespace:
            report_gap("logs", "cut", "lines that state no namespace, or several")
            return
        cells = {**cells, "level": line.level or None}
        if "message" in scan.columns:
            cells["message"] = line.text
        writer.add_rows(
            iter_log_rows(scan.columns, [(line.at, line.message)], cells, {**labels, **line.fields})
        )

    return add_line
