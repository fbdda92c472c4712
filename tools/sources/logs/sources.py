"""Combines all configured log stores into one backend.

The stores are queried concurrently. If one fails, the result names it and still contains the lines of the
others.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from functools import cache, partial
from typing import TYPE_CHECKING, Self, cast

from cachetools import TTLCache

from interlock.core.cancellation import map_in_threads
from interlock.core.errors import BadInput, InterlockError, PolicyDenied
from interlock.core.evidence.gaps import dismiss_failed_read, report_error_gap, track_read
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest, Policy
from interlock.core.source_outages import OutageTracker
from interlock.tools.named_sources import NamedSources
from interlock.tools.sources.logs.access import (
    LOG_SOURCE_PREFIX,
    TOOL,
    can_match_hidden_namespaces,
    search_and_collect_namespaces,
)
from interlock.tools.sources.logs.budget import ScanBudget
from interlock.tools.sources.logs.names import read_concept_value
from interlock.tools.sources.logs.settings import LOG_STORE_KINDS, LogSourceSettings, LogsSettings

if TYPE_CHECKING:
    from interlock.tools.read_redaction import ReadRedaction
    from interlock.tools.sources.logs.backend import LogBackend, LogLine, LogPage, LogQuery
    from interlock.tools.sources.logs.match import MaySee
    from interlock.tools.sources.logs.sample import StoreSample
    from interlock.tools.sources.logs.store import LogStore
    from interlock.tools.sources.logs.store_counts import CountRequest, LineCount

MAX_CONCURRENT_SEARCHES = 8
_SAMPLE_CACHE_SECONDS = 300.0
_HOUR = timedelta(hours=1)
_MIN_TIME = datetime.min.replace(tzinfo=UTC)


@dataclass(frozen=True)
class _StoreResponse:
    """The page that one store returned, or the error if it failed."""

    source: str
    page: LogPage | None = None
    error: InterlockError | None = None


class LogSources(NamedSources[LogSourceSettings]):
    """The log stores that a principal may query."""

    noun = "log store"
    prefix = LOG_SOURCE_PREFIX
    tool = TOOL
    readers_rule = "log-readers"

    def __init__(self, logs_settings: LogsSettings, environment: Mapping[str, str]) -> None:
        """Set up the sources without opening any store."""
        super().__init__(logs_settings.sources)
        self._environment = environment
        self._stores: dict[str, LogStore] = {}
        self._open_lock = threading.Lock()
        self._outages = {name: OutageTracker(name, min_failure_seconds=0) for name in self.configured}
        self._samples = TTLCache[str, "StoreSample"](len(self.configured), _SAMPLE_CACHE_SECONDS)
        self._samples_lock = threading.Lock()
        self._budget: ScanBudget | None = None
        self._redaction: ReadRedaction | None = None

    def get_readers(self, name: str) -> Collection[str]:
        return self.configured[name].readers

    def _is_reader(self, name: str) -> bool:
        """Each line is filtered by its namespace, so a store without `readers` admits everybody."""
        return not self.get_readers(name) or super()._is_reader(name)

    def build_request(self, tool: str, name: str, namespace: str = "") -> AuthzRequest:
        """Build the request for a store, which policies know as a `LogIndex`."""
        return AuthzRequest(tool, name, kind="LogIndex", namespace=namespace)

    @property
    def log_source(self) -> str:
        """The names of the stores, for display."""
        return ", ".join(self.names) or "no log store"

    def seen_by(self, policy: Policy, principal: Principal) -> Self:
        """Return a view with the stores that a principal may query.

        A view serves one question, and all its searches share one scan budget.
        """
        view = super().seen_by(policy, principal)
        view._budget = ScanBudget()
        return view

    def apply_redaction(self, redaction: ReadRedaction) -> Self:
        view = copy(self)
        view._redaction = redaction
        return view

    def filter_by_namespaces(self, namespaces: Collection[str]) -> Self:
        """Return a view without the stores whose `labels` limit them to another namespace."""
        view = copy(self)
        view.names = tuple(
            name for name in self.names if _read_fixed_namespace(self.configured[name]) in ("", *namespaces)
        )
        return view

    def search(self, query: LogQuery) -> LogPage:
        """Return the newest matching lines from the named store, or from all stores that the user may query.

        Raises UnknownName if no store has the name. Raises PolicyDenied if the user may not query the named
        store or any store. Raises BadInput if a native query names no store and there are several. If every
        store fails, the first store's error is raised.
        """
        from interlock.tools.sources.logs import redacted_search

        if self._redaction is None:
            return self._search_stores(query)
        self._redaction.learn_pod_secrets(query.namespace)
        page = self._search_stores(query)
        if redacted_search.needs_redacted_lines(query, self._redaction):
            return redacted_search.redact_log_page(page, query, self._redaction)
        return redacted_search.hide_pod_secrets_in_page(page, self._redaction)

    def count_lines(self, request: CountRequest) -> list[LineCount]:
        """Have the named store count, under the rules of `search`. The caller must redact the labels."""
        from interlock.tools.sources.logs.store_counts import (
            CountingStore,
            count_visible_lines,
            require_safe_request,
        )

        name = request.query.source
        self.require_readable(name)
        store, may_see = self._open_store_for_query(name, request.query)
        if not isinstance(store, CountingStore):
            raise BadInput(
                f"{name} cannot count on its side",
                hint="count the table logs, with a level or a LIKE in WHERE, or in shorter windows",
            )
        if not (self._redaction and self._redaction.can_search_unredacted(LOG_SOURCE_PREFIX + name)):
            require_safe_request(request, self.configured[name])
        request = replace(request, query=replace(request.query, budget=self._budget or ScanBudget()))
        queries = self._split_by_own_namespaces(name, request.query)
        with track_read("logs", name):
            return self._outages[name].read_unless_down(
                partial(count_visible_lines, store, request, queries, self.configured[name].names, may_see)
            )

    def _search_stores(self, query: LogQuery) -> LogPage:
        names = self._resolve_stores_to_search(query)
        if self._budget:
            query = replace(query, budget=replace(self._budget, shortens_window=query.budget.shortens_window))
        if len(names) == 1:
            return self._search_single_store(names[0], query)
        responses = map_in_threads(
            lambda name: self._search_store_capturing_error(name, query), names, MAX_CONCURRENT_SEARCHES
        )
        if all(response.error for response in responses):
            raise next(response.error for response in responses if response.error)
        return _merge_store_responses(responses, query.limit)

    def close(self) -> None:
        """Close the connections."""
        for store in self._stores.values():
            store.close()

    def check_store_connection(self, name: str) -> str:
        """Check the connection to a store and return its status text. Errors from the store are raised."""
        return self.get_or_open_store(name).check()

    def fetch_sample_lines(self, name: str, end: datetime, budget: ScanBudget | None = None) -> StoreSample:
        """Fetch a store's newest lines from the hour before `end`, to see which fields they have.

        Errors from the store are raised.
        """
        from interlock.tools.sources.logs.backend import LogQuery
        from interlock.tools.sources.logs.sample import SAMPLE_SIZE, StoreSample
        from interlock.tools.sources.logs.store import MappedStore

        store = self.get_or_open_store(name)
        # If the store charges for the bytes in the window, five minutes are enough.
        window_length = (
            _HOUR / 12 if store.capabilities.estimates_scan_size and store.capabilities.is_metered else _HOUR
        )
        query = LogQuery(
            start=end - window_length,
            end=end,
            limit=SAMPLE_SIZE,
            needs_total=False,
            budget=budget or ScanBudget(shortens_window=True),
        )
        configured_fields = {
            **self.configured[name].names,
            **(store.map_concepts_to_fields() if isinstance(store, MappedStore) else {}),
        }
        return StoreSample(
            name, store.search(query).lines, configured_fields, store.capabilities.holds_machine_logs
        )

    def is_metered(self, name: str) -> bool:
        """Return whether each search of a store costs money or counts against a low rate limit.

        Return False if the store cannot be opened.
        """
        try:
            return self.get_or_open_store(name).capabilities.is_metered
        except InterlockError:  # the search will report the error
            return False

    def get_or_open_store(self, name: str) -> LogStore:
        """Return the store with this name, and open it on first use.

        Raises BadInput if its settings are invalid.
        """
        from interlock.tools.sources.logs.plugin_store import PluginLogStore
        from interlock.tools.sources.logs.store import LogStore

        # queries run concurrently, and a duplicate store of the same name would never be closed.
        with self._open_lock:
            if name not in self._stores:
                settings = self.configured[name]
                loaded_factory = LOG_STORE_KINDS.load_implementation(settings.kind)
                store_factory = cast(
                    Callable[[str, LogSourceSettings, Mapping[str, str]], LogStore], loaded_factory
                )
                is_built_in = settings.kind in LOG_STORE_KINDS.built_in_kinds
                open_store = partial(store_factory, name, settings, self._environment)
                self._stores[name] = open_store() if is_built_in else PluginLogStore(name, open_store)
            return self._stores[name]

    def _resolve_stores_to_search(self, query: LogQuery) -> Sequence[str]:
        requested_name = query.source
        if not requested_name and query.native_query and len(self.names) > 1:
            raise BadInput("which store is the query for?", hint=f"name one as source: {self.log_source}")
        if not requested_name:
            if not self.names:
                raise PolicyDenied("you may not ask any of the log stores", rule=self.readers_rule)
            return self.names
        self.require_readable(requested_name)
        return (requested_name,)

    def _search_store_capturing_error(self, name: str, query: LogQuery) -> _StoreResponse:
        try:
            return _StoreResponse(name, self._search_single_store(name, query))
        except InterlockError as error:
            report_error_gap("logs", error, name)
            return _StoreResponse(name, error=error)

    def _open_store_for_query(self, name: str, query: LogQuery) -> tuple[LogStore, MaySee | None]:
        may_see = cache(partial(self.can_read_namespace, name)) if self.has_namespace_rules else None
        if may_see and query.namespace and not may_see(query.namespace):
            raise PolicyDenied(
                f"the policy keeps the lines of namespace {query.namespace} in {name} from you",
                rule=self.readers_rule,
            )
        store = self.get_or_open_store(name)
        if query.native_query and not store.capabilities.query_language:
            raise BadInput(f"{name} takes no query of its own", hint="ask by text, regex, level and workload")
        return store, may_see

    def _search_single_store(self, name: str, query: LogQuery) -> LogPage:
        store, may_see = self._open_store_for_query(name, query)
        with track_read("logs", name):
            page, namespaces = self._outages[name].read_unless_down(
                lambda: search_and_collect_namespaces(
                    partial(self._search_own_namespaces, name, query), query, may_see
                )
            )
        report_source_reads(SourceRead(LOG_SOURCE_PREFIX + name, namespace) for namespace in namespaces)
        if store.capabilities.holds_machine_logs and not page.total and _names_only_source(query, name):
            # These lines are named after their files or units, so the name means the whole source.
            return self._search_single_store(name, replace(query, workload="", service=""))
        is_narrowed = query.namespace or query.workload or query.level
        if page.lines or not (is_narrowed and query.needs_total):
            return page
        from interlock.tools.sources.logs.store import add_notes_to_page

        if query.level and not (page.total or store.capabilities.is_metered):
            page = add_notes_to_page(page, self._name_unknown_levels(name, query))
        if page.withheld_count or store.capabilities.holds_machine_logs:
            return page
        return add_notes_to_page(page, self._explain_empty_result(name, query))

    def _name_unknown_levels(self, name: str, query: LogQuery) -> list[str]:
        """Look at the newest lines that the asker may read. The cached sample is not theirs to see."""
        from interlock.tools.sources.logs.backend import LogQuery
        from interlock.tools.sources.logs.sample import LEVEL_SAMPLE_SIZE, describe_unknown_levels

        sample_query = LogQuery(
            service=query.service,
            namespace=query.namespace,
            workload=query.workload,
            labels=query.labels,
            start=query.start,
            end=query.end,
            limit=LEVEL_SAMPLE_SIZE,
            needs_total=False,
            budget=query.budget,
        )
        try:
            return describe_unknown_levels(self._search_single_store(name, sample_query).lines)
        except InterlockError as error:  # the search itself succeeded
            dismiss_failed_read(error)
            return []

    def _split_by_own_namespaces(self, name: str, query: LogQuery) -> list[LogQuery]:
        """Ask a remote store only for a group's own namespaces, so that no other line counts toward a limit."""
        if query.namespace or self.get_or_open_store(name).capabilities.is_local:
            return [query]
        return [replace(query, namespace=namespace) for namespace in self.find_own_namespaces() or [""]]

    def _search_own_namespaces(self, name: str, query: LogQuery, may_see: MaySee | None) -> LogPage:
        queries = self._split_by_own_namespaces(name, query)
        pages = [self._search_store(name, scoped_query, may_see) for scoped_query in queries]
        if len(pages) == 1:
            return pages[0]
        page = _merge_store_responses([_StoreResponse(name, page) for page in pages], query.limit)
        return replace(page, searched_stores=(name,), notes=tuple(dict.fromkeys(page.notes)))

    def _search_store(self, name: str, query: LogQuery, may_see: MaySee | None) -> LogPage:
        from interlock.tools.sources.logs import redacted_search
        from interlock.tools.sources.logs.word_search import WordSearch

        store = self.get_or_open_store(name)
        search = partial(store.search, may_see=may_see)
        if not store.capabilities.is_local:
            query = replace(query, max_scanned=self.configured[name].scan_lines)
        redaction = self._redaction
        if redaction is None or not redacted_search.needs_redacted_lines(query, redaction):
            return search(query)
        capabilities = store.capabilities
        source_label = LOG_SOURCE_PREFIX + name
        # Hidden matches would count toward the scan limit. Only the store can run a native query.
        can_send_text = bool(query.native_query) or not can_match_hidden_namespaces(query, may_see)
        if can_send_text and not capabilities.is_local and redaction.can_search_unredacted(source_label):
            return redacted_search.search_with_store_filter(
                search, query, redaction, supports_regex=capabilities.supports_regex
            )
        word_search = WordSearch(name, store, may_see, query, redaction)
        return redacted_search.search_with_local_filter(
            word_search.search_store, query, redaction, source_label, capabilities.query_language
        )

    def _explain_empty_result(self, name: str, query: LogQuery) -> list[str]:
        """Return notes on the queried fields that a sample of the store lacks.

        A search by a missing field finds nothing and gives no error. The sample is cached for five minutes.
        """
        with self._samples_lock:
            sample = self._samples.get(name)
        if sample is None:
            try:
                sample = self.fetch_sample_lines(name, query.end or datetime.now(UTC), query.budget)
            except InterlockError as error:  # the search itself succeeded
                dismiss_failed_read(error)
                return []
            with self._samples_lock:
                self._samples[name] = sample
        return [*sample.explain_empty_result(query)]


def _read_fixed_namespace(settings: LogSourceSettings) -> str:
    """Return the one namespace that a store's `labels` allow, or ''. Some stores take `*` as a wildcard."""
    namespace = read_concept_value("namespace", settings.labels, settings.names)
    return "" if "*" in namespace else namespace


def _names_only_source(query: LogQuery, source_name: str) -> bool:
    names = {query.workload.casefold(), query.service.casefold()} - {""}
    return names == {source_name.casefold()} and not query.namespace


def run_log_queries(backend: LogBackend, queries: Sequence[LogQuery]) -> Iterator[LogPage | InterlockError]:
    """Yield the page or the error for each query. The queries run concurrently for a `LogSources` backend."""

    def search_capturing_error(query: LogQuery) -> LogPage | InterlockError:
        try:
            return backend.search(query)
        except InterlockError as error:
            return error

    if not isinstance(backend, LogSources):
        yield from map(search_capturing_error, queries)
        return
    yield from map_in_threads(search_capturing_error, queries, MAX_CONCURRENT_SEARCHES)


def _merge_store_responses(responses: Sequence[_StoreResponse], limit: int) -> LogPage:
    """Merge the newest lines of all pages into one page. A note names each store that failed."""
    pages = [response.page for response in responses if response.page]
    lines = sorted((line for page in pages for line in page.lines), key=_get_line_time_or_min)
    failure_notes = [
        f"{response.source} did not answer: {_format_error_with_hint(response.error)}"
        for response in responses
        if response.error
    ]
    notes = (*failure_notes, *(note for page in pages for note in page.notes))
    cut_pages = [page for page in pages if page.is_scan_cut]
    cut_times = [page.oldest_read for page in cut_pages if page.oldest_read]
    oldest_times = [page.oldest_read for page in pages if page.oldest_read]
    base_page = max(pages, key=lambda page: page.newest_outside_window or _MIN_TIME)
    return replace(
        base_page,
        lines=tuple(lines[-limit:]),
        total=sum(page.total for page in pages),
        scanned=sum(page.scanned for page in pages),
        complete=not notes and all(page.complete for page in pages),
        unparsed_count=sum(page.unparsed_count for page in pages),
        outside_window_count=sum(page.outside_window_count for page in pages),
        no_namespace_count=sum(page.no_namespace_count for page in pages),
        withheld_count=sum(page.withheld_count for page in pages),
        invalid_utf8_count=sum(page.invalid_utf8_count for page in pages),
        undated_count=sum(page.undated_count for page in pages),
        logs_without_levels=tuple(name for page in pages for name in page.logs_without_levels),
        remarks=tuple(remark for page in pages for remark in page.remarks),
        notes=notes,
        has_more=any(page.has_more for page in pages),
        searched_stores=tuple(name for page in pages for name in page.searched_stores),
        oldest_read=max(cut_times, default=None) or min(oldest_times, default=None),
        is_scan_cut=bool(cut_pages),
    )


def _get_line_time_or_min(line: LogLine) -> datetime:
    return line.at or _MIN_TIME


def _format_error_with_hint(error: InterlockError) -> str:
    return f"{error.message} ({error.hint})" if isinstance(error, BadInput) and error.hint else error.message
