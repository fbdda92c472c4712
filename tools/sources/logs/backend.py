"""Defines the log backend interface: a search over lines that have a time, a level and an origin."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from itertools import starmap
from typing import Protocol, runtime_checkable

from pydantic import JsonValue

from interlock.tools.sources.logs.budget import ScanBudget
from interlock.tools.sources.logs.fields import REASON_FIELDS, stringify_json_value


@dataclass(frozen=True)
class LogQuery:
    """The criteria of a log search.

    Empty fields do not filter. `level` means this level or worse, and `text` is literal.
    """

    text: str = ""
    service: str = ""
    namespace: str = ""
    workload: str = ""
    level: str = ""
    start: datetime | None = None
    end: datetime | None = None
    limit: int = 100
    needs_total: bool = True
    """Whether the number of matching lines is needed.

    If false, a store may stop once it has the newest lines.
    """
    regex: str = ""
    """An RE2 pattern that must match in the message."""
    source: str = ""
    """The name of the only store to query, or '' for all stores."""
    labels: tuple[tuple[str, str], ...] = ()
    """Stream labels, by the store's names for them, each with its exact value."""
    native_query: str = ""
    """A query in the store's query language. The other criteria narrow it further."""
    max_message_length: int = 0
    """Number of characters needed from each message, or 0 for all.

    A limit saves memory when many long lines are read from files.
    """
    searches_fields: bool = True
    """Whether `text` is also searched for in the line's fields. If false, only the message is searched."""
    budget: ScanBudget = field(default_factory=ScanBudget, compare=False)
    """The scan budget that all searches for one question share."""
    confirm_match: Callable[[LogLine], bool] | None = field(default=None, compare=False)
    """A last test, which a line must pass before it is returned or counted."""
    line_filter: LineFilter | None = field(default=None, compare=False)
    """Redacts the lines and then matches the asker's criteria. `text` and `regex` only hold what the store may see."""
    has_fixed_text: bool = False
    """Whether a fixed check took `text` from the name of an existing object, so that it is nobody's guess."""
    take_line: Callable[[LogLine], None] | None = field(default=None, compare=False)
    """A store of files hands every matching line to this, in place of returning the newest."""
    redacts_every_line: bool = False
    """Whether lines are redacted as for a search by text. Otherwise `take_line` gets real values."""
    word_text: str = ""
    """A longer literal around `text`, to search for as whole words where the scan ends."""
    is_only_counted: bool = False
    """Whether the lines become counts and are not shown."""
    whole_words: str = ""
    """A literal that the store must find between word boundaries; see `word_search`."""
    returns_raw_lines: bool = False
    """Whether a remote store returns lines with all their fields, and without testing their level."""
    max_scanned: int | None = None
    """A lower limit on the lines to read than the store's own."""
    take_plain_lines: Callable[[Sequence[LogLine]], None] | None = field(default=None, compare=False)
    """In place of `take_line`, this may get many lines that hide only e-mail addresses. It must hide those itself."""
    max_counted: int = 0
    """At least `limit`, or 0 for all. If more lines match, a store of files only says that older ones may match."""

    @property
    def criteria(self) -> LogQuery:
        """The query with the asker's `text` and `regex`, whether or not the store may see them."""
        return self.line_filter.criteria if self.line_filter else self

    @property
    def merges_traces(self) -> bool:
        """Whether a record of several lines is one line. Other searches show single lines, as grep does."""
        return bool(self.level or self.take_line)

    @property
    def has_content_filter(self) -> bool:
        """Whether lines that a store returns may be dropped here because of what they say."""
        return bool(self.text or self.regex or (self.line_filter and self.line_filter.has_criteria))

    @property
    def hides_criteria(self) -> bool:
        """Whether the store must not compare anything of the asker's with a part of a line."""
        line_filter = self.line_filter
        return line_filter is not None and line_filter.has_criteria and not line_filter.store_gets_criteria


@dataclass(frozen=True)
class LogLine:
    """One log record and its location: line `line_no` (1-based) of `path`, which is relative to the store.

    A store without files puts its name in both `source` and `path`. It also supplies `native_id` and `tags`,
    the stream labels. `line_no` is then derived from its id, never from its text, so the same line has
    the same number in every search. Lines with one id are counted up within a page.
    """

    at: datetime | None
    level: str
    service: str
    host: str
    message: str
    tags: tuple[str, ...]
    path: str
    line_no: int
    source: str = ""
    native_id: str = ""
    fields: Mapping[str, JsonValue] = field(default_factory=dict, compare=False)
    """The fields of a structured line other than its message, time, level and origin."""
    trace_row_count: int = 0
    """Number of rows that follow this line in the log and are included in `message`."""
    is_structured_record: bool = field(default=False, compare=False)
    """Whether a program wrote the line as JSON with its own level. It then continues no other record."""

    @property
    def text(self) -> str:
        """The message followed by the fields as `name=value` pairs."""
        if not self.fields:
            return self.message
        return " ".join([self.message, *starmap(format_logfmt_pair, self.fields.items())])

    @property
    def message_with_reason(self) -> str:
        """The message, followed by the error reason from a field if there is one."""
        reasons = (self.fields.get(name) for name in REASON_FIELDS) if self.fields else ()
        first_reason = (
            next((candidate for candidate in reasons if candidate and isinstance(candidate, str)), "")
            .strip()
            .partition("\n")[0]
        )
        return self.message if first_reason in self.message else f"{self.message}: {first_reason}"


@dataclass(slots=True, eq=False)
class UnparsedLine:
    """A store's record, which is parsed only if it can match or is the neighbour of a line that can."""

    record_json: bytes
    """Has every text that the parsed line can have."""
    parse_record: Callable[[], LogLine]
    text: str = ""
    """The record's `text`, if that is known without parsing."""
    parsed_line: LogLine | None = None


StoreLine = LogLine | UnparsedLine


def parse_store_line(line: StoreLine) -> LogLine:
    if isinstance(line, LogLine):
        return line
    line.parsed_line = line.parsed_line or line.parse_record()
    return line.parsed_line


class LineFilter(Protocol):
    """Decides on redacted lines which of them match."""

    criteria: LogQuery
    has_criteria: bool
    learns_from_skipped_lines: bool
    store_gets_criteria: bool
    prefilter_regex: str
    """A pattern that the raw bytes of every matching line have in some letter case, or ''."""
    mask_markers: Callable[[str], str]
    learn_secrets: Callable[[str], set[str]]
    """See `Redactor.learn_secrets`."""
    has_plain_secret: Callable[[str], bool]
    learns_without_hit: bool
    """Whether the call learns the secrets of all skipped lines, and not only of those near a hit."""

    def hide_seen_secrets(self) -> None:
        """From now on, also hide the copies of the secrets that the call has found so far."""

    def hides_only_addresses(self, raw_lines: Sequence[LogLine]) -> bool:
        """Return whether `select_lines` would change nothing but e-mail addresses, if it got no `secrets`."""

    def is_decided_by_plain_words(self, raw_line: LogLine) -> bool:
        """Return whether the message matches even without its long words of mixed characters."""

    def may_match(self, raw_line: LogLine) -> bool:
        """Return False if the line cannot match, without redacting it."""

    def may_match_record(self, record_json: bytes) -> bool:
        """Return False only if `may_match` would, without parsing the line."""

    def select_lines(
        self,
        raw_lines: Sequence[LogLine],
        indexes: Sequence[int],
        gap: int = ...,
        secrets: Collection[str] = ...,
    ) -> dict[int, LogLine]:
        """Return the redacted lines at those `indexes` that match. `raw_lines` are in the order of their source.

        `gap` is explained in `neighbours`. The copies of `secrets` are hidden too.
        """


@dataclass(frozen=True)
class LogPage:
    """The newest matching lines in time order, with statistics about the search.

    `total` counts all matching lines, and `scanned` counts all lines read. `complete` is false if not
    everything was read. `unparsed_count` lines could not be parsed. `outside_window_count` lines match but
    are outside the time window, and `newest_outside_window` is the time of the newest of them.
    `no_namespace_count` lines match but do not state their namespace. `withheld_count` lines are hidden from
    the user by the policy.
    """

    lines: tuple[LogLine, ...]
    total: int
    scanned: int
    complete: bool = True
    unparsed_count: int = 0
    outside_window_count: int = 0
    no_namespace_count: int = 0
    withheld_count: int = 0
    newest_outside_window: datetime | None = None
    notes: tuple[str, ...] = ()
    invalid_utf8_count: int = 0
    """Number of lines with bytes that are not UTF-8, which are shown as U+FFFD.

    The cause is a legacy code page or a damaged file.
    """
    has_more: bool = False
    """Whether the search stopped at the newest lines, so that older lines may also match."""
    searched_stores: tuple[str, ...] = ()
    """The names of the stores that responded. Only stores without files are listed."""
    pods_read: tuple[str, ...] = ()
    """The pods whose logs were read directly from the cluster."""
    undated_count: int = 0
    """Number of matching lines without a time. It is not known whether they are in the window."""
    logs_without_levels: tuple[str, ...] = ()
    """In a search by level, the logs in which most lines have no level."""
    remarks: tuple[str, ...] = ()
    """Messages for the user that, unlike `notes`, do not make the search incomplete."""
    oldest_read: datetime | None = None
    """The time of the oldest line that the scan read, matching or not."""
    is_scan_cut: bool = False
    """Whether the scan stopped at its limit, at `oldest_read`."""
    has_all_whole_words: bool = False
    """Interlock never sets it, because the value would depend on hidden hits."""


@runtime_checkable
class LogBackend(Protocol):
    """A log store that can be searched."""

    log_source: str
    """The name that people use for the store, such as a folder or an index. Locators include it."""

    def search(self, query: LogQuery) -> LogPage:
        """Return the newest lines that match the query."""


def format_logfmt_pair(name: str, value: JsonValue) -> str:
    """Format a field as a logfmt `name=value` pair."""
    if not isinstance(value, str):
        return f"{name}={stringify_json_value(value)}"
    if value and " " not in value and value.isprintable():
        return f"{name}={value}"
    return f"{name}={json.dumps(value, ensure_ascii=False)}"
