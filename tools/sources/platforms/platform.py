"""The base class of all platforms.

It defines which kinds of data (shapes) a platform has and which requests may be sent to it.

Threat: a request that changes something, including through a name that an attacker chose. Mechanism: each
platform lists its read requests, and the reader sends no others. A name enters a path only as one quoted
segment.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, date, datetime
from functools import cached_property
from typing import ClassVar, Literal
from urllib.parse import quote

from pydantic import JsonValue

from interlock.core.cancellation import map_in_threads
from interlock.core.clock import format_time, parse_epoch_time
from interlock.core.formats.json_view import JsonView
from interlock.core.http.pagination import Listing, Paging, fetch_paginated_list
from interlock.core.http.service_reader import Service, ServiceReader
from interlock.tools.sources.platforms.name_matching import match_names
from interlock.tools.sources.platforms.run_filter import RunFilter
from interlock.tools.sources.platforms.settings import PlatformSettings
from interlock.tools.sources.platforms.shapes import (
    CloudEvent,
    ComputeCluster,
    Cost,
    Endpoint,
    Found,
    Job,
    Run,
    Version,
)
from interlock.tools.sources.platforms.table_shapes import Table
from interlock.tools.sources.platforms.unread_notes import UnreadNote

Shape = Literal["runs", "versions", "endpoints", "costs", "commits", "events", "clusters", "tables"]
CostKey = Literal["namespace", "team", "service"]
MAX_NAMES, MAX_DETAILED_ITEMS = 1_000, 20
SCHEDULED_NOTE = "a schedule started it"
PATH_SEGMENT_PATTERN = "[^/?#]+"
_MAX_PAGES = 20


class Platform:
    """Base class of a read-only platform client.

    A subclass implements the methods for its `shapes`. These methods raise the same errors as a
    `ServiceReader` request.
    """

    title: str
    shapes: frozenset[Shape]
    allowed_get_paths: ClassVar[Sequence[str]] = ()
    """Patterns of the paths that may be read with GET. `*` matches one path segment."""
    allowed_post_paths: ClassVar[Sequence[str]] = ()
    default_url: ClassVar[str] = ""
    entra_scope: ClassVar[str] = ""
    """The scope of an `azure` login, if it is not the origin of the URL."""
    may_send_empty_object: ClassVar[bool] = True
    """Whether `{}` can stand for an empty list. Set it to False if the API always sends the field."""
    filters_by_start_time: ClassVar[bool] = False
    """Whether `search_runs` misses the runs that started before `RunFilter.earliest_start`."""

    def __init__(self, name: str, settings: PlatformSettings, environment: Mapping[str, str]) -> None:
        self.name, self.settings, self.environment = name, settings, environment

    def list_jobs(self) -> Found[Job]:
        """Return the jobs, such as DAGs or experiments, that can have runs."""
        return Found()

    def list_runs(self, job: Job | None) -> Found[Run]:
        """Return the newest runs of a job, or of all jobs if `job` is None."""
        return Found()

    def search_runs(self, job: Job | None, run_filter: RunFilter) -> Found[Run]:
        """Return the newest runs that the filter selects, of a job or of all jobs.

        A platform whose API can filter overrides this method instead of `list_runs`, and passes the filter
        to the API.
        """
        listing = self.list_runs(job)
        selection = self.select_runs(
            listing.items, run_filter, is_truncated=bool(listing.limits and listing.items)
        )
        gaps = (limit for limit in selection.limits if isinstance(limit, UnreadNote))
        return Found(selection.items, (*listing.limits, *gaps))

    def select_runs(
        self, runs: Iterable[Run], run_filter: RunFilter, *, is_truncated: bool, noun: str = "runs"
    ) -> Found[Run]:
        """Apply a filter to the runs that were read, and say how far back a truncated list reaches.

        The note begins with `not read` if the missing runs could change the answer: the list ends within the
        period, or none of its runs is selected.
        """
        read_runs = list(runs)
        selected_runs = tuple(filter(run_filter.is_match, read_runs))
        if not is_truncated:
            return Found(selected_runs)
        oldest = min((run.started for run in read_runs if run.started), default=None)
        gap = f"{noun} before {format_time(oldest)}" if oldest else f"older {noun}"
        ends_within_period = run_filter.since and (oldest is None or oldest > run_filter.since)
        if ends_within_period or not (run_filter.since or selected_runs):
            return Found(selected_runs, (UnreadNote.from_text(f"{self.name}: {gap}"),))
        note = f"{self.name} has more {noun} than the {len(read_runs)} that were read: {gap} are left out"
        return Found(selected_runs, (note,))

    def list_compute_clusters(self, name: str) -> Found[ComputeCluster]:
        """Return the compute clusters. Events are read only for the first few that match `name`."""
        return Found()

    @property
    def has_table_history(self) -> bool:
        """Whether `fetch_table` can return versions."""
        return "tables" in self.shapes

    def list_table_names(self) -> Found[str]:
        """Return the names of the tables."""
        return Found()

    def resolve_table_references(self, references: Collection[str]) -> list[str]:
        """Return the names of the tables that any of these names or locations refers to."""
        return [name for name in self.list_table_names().items if name in references]

    def fetch_table(self, name: str) -> Found[Table]:
        """Return the metadata of one table. It must hold no row value."""
        return Found()

    def fetch_training_run(self, run_id: str) -> Run | None:
        """Return the run that produced a model version, or None if the platform cannot look it up."""
        return None

    def fetch_failure_details(self, run: Run) -> Run:
        """Return the failed run with its step, reason and log added, as far as the platform provides them."""
        return run

    def list_model_versions(self, model: str) -> Found[Version]:
        """Return the newest versions of a model and the versions that have an alias.

        If `model` is empty, return at least one version of every model.
        """
        return Found()

    def list_endpoints(self, name: str) -> Found[Endpoint]:
        """Return the endpoints.

        The served versions are guaranteed only for the first few endpoints that match `name`.
        """
        return Found()

    def fetch_costs(self, group_by: CostKey, start: date, end: date) -> Found[Cost]:
        """Return the cost per namespace, team or service, from `start` up to the day before `end`."""
        return Found()

    def list_change_events(self, resource: str, since: datetime, now: datetime) -> Found[CloudEvent]:
        """Return the API calls that changed a cloud resource, newest first."""
        return Found()

    def build_auth_headers(self) -> Mapping[str, str]:
        """Return the HTTP headers that authenticate Interlock to the platform."""
        return self.settings.build_auth_header(self.environment)

    def build_service_config(self) -> Service:
        """Return the connection settings for the platform, restricted to the allowed paths."""
        service = self.settings.build_service(
            self.name,
            self.environment,
            self.build_auth_headers,
            default_url=self.default_url,
            entra_scope=self.entra_scope,
        )
        return replace(
            service,
            get_path_pattern=_build_paths_regex(self.allowed_get_paths),
            post_path_pattern=_build_paths_regex(self.allowed_post_paths),
            may_send_empty_object=self.may_send_empty_object,
        )

    @cached_property
    def reader(self) -> ServiceReader:
        """The HTTP client for the platform, created at the first read."""
        return ServiceReader(self.build_service_config())

    def close(self) -> None:
        """Close the connections."""
        if "reader" in self.__dict__:
            self.reader.close()

    def fetch_json(self, path: str, **params: str) -> JsonView:
        """Send a GET request and return the JSON object of the response."""
        return JsonView(self.reader.get_json(path, params))

    def fetch_paged_list(
        self, path: str, key: str, paging: Paging, max_items: int, params: Mapping[str, str] | None = None
    ) -> Listing:
        """Read a paginated list with GET and return at most `max_items` items."""
        return fetch_paginated_list(self.reader, path, params or {}, key, paging, max_items)

    def fetch_paged_list_by_post(
        self,
        path: str,
        body: Mapping[str, JsonValue],
        key: str,
        token_fields: tuple[str, str],
        max_items: int,
    ) -> Listing:
        """Read a paginated list with POST and return at most `max_items` items.

        `token_fields` holds the name of the page token in the request and its name in the response.
        """
        items: list[JsonView] = []
        next_page_params: dict[str, JsonValue] = {}
        for _ in range(_MAX_PAGES):
            page = self.post_json_query(path, {**body, **next_page_params})
            items += page.get_children(key)
            next_page_params = (
                {token_fields[0]: page.get_text(token_fields[1])} if page.get_text(token_fields[1]) else {}
            )
            if not next_page_params or len(items) >= max_items:
                break
        return Listing(tuple(items[:max_items]), bool(next_page_params) or len(items) > max_items)

    def post_json_query(self, path: str, body: Mapping[str, JsonValue]) -> JsonView:
        """Send a read query as a JSON POST request and return the JSON object of the response."""
        return JsonView(self.reader.post_json(path, body))

    def describe_truncation(self, listing: Listing, item_noun: str) -> tuple[str, ...]:
        """Return a note that the listing is truncated, or an empty tuple if it is complete."""
        return (
            (f"{self.name} has more {item_noun} than the {len(listing.items)} that were read",)
            if listing.is_truncated
            else ()
        )

    def fetch_endpoint_details[T](
        self, name: str, names: Sequence[str], read: Callable[[str], T]
    ) -> Found[tuple[str, T]]:
        """Call `read` for each of `names` that matches `name`, and return pairs of name and result.

        At most `MAX_DETAILED_ITEMS` names are read. A note in `limits` counts the rest.
        """
        matched_names = match_names(name, names)
        details = map_in_threads(read, matched_names[:MAX_DETAILED_ITEMS], 4)
        omitted_count = len(matched_names) - MAX_DETAILED_ITEMS
        omitted_note = f"what {omitted_count} more endpoints of {self.name} serve was not read: ask by name"
        return Found(
            tuple(zip(matched_names, details, strict=False)), (omitted_note,) if omitted_count > 0 else ()
        )


def quote_path_segment(name: str) -> str:
    """Percent-encode a name so that it is exactly one segment of a URL path."""
    return quote(name, safe="")


def parse_time_field(node: JsonView, *path: str) -> datetime | None:
    """Parse a time given as text, or as seconds or milliseconds since 1970, and return it in UTC.

    Return None for a missing or invalid time. Also return None for a time before 1972, because platforms
    write 0 or 1970 when there is no time.
    """
    value = node.get_value(*path)
    number = float(value) if isinstance(value, str) and value.isdigit() else value
    try:
        timestamp = parse_epoch_time(number) if isinstance(number, int | float) else node.get_time(*path)
    except ValueError, OverflowError:
        return None
    return timestamp.astimezone(UTC) if timestamp and timestamp.year > 1971 else None


def parse_number_field(node: JsonView, *path: str) -> float:
    """Parse a number that may be given as text. Return 0 if it is missing or invalid."""
    try:
        return float(node.get_text(*path) or 0)
    except ValueError:
        return 0.0


def format_traffic_shares(weights: Sequence[tuple[str, float]]) -> tuple[str, ...]:
    """Return the versions that receive traffic. If there are several, add the percentage to each."""
    served = [(name, weight) for name, weight in weights if weight > 0]
    total = sum(weight for _, weight in served)
    return tuple(f"{name} ({weight / total:.0%})" if len(served) > 1 else name for name, weight in served)


def _build_paths_regex(paths: Sequence[str]) -> str:
    return "|".join(path.replace("*", PATH_SEGMENT_PATTERN) for path in paths) or "(?!)"
