"""Turns redacted log lines into samples: a topic, labels and numbers that can be counted."""

from __future__ import annotations

import re
import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from interlock.core.clusters.objects import ObjectRef
from interlock.core.content_cache import ContentCache, compute_content_key
from interlock.core.formats.mappings import group_items
from interlock.core.processor_turn import take_processor_turn
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.sources.logs.access_lines import parse_access_log_line
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.counts import parse_duration_ms
from interlock.tools.sources.logs.grouping import merge_stack_trace_lines
from interlock.tools.sources.logs.multiline import EXCEPTION_LINE_PATTERN
from interlock.tools.sources.logs.patterns.fingerprint import MASK, Fingerprints
from interlock.tools.sources.logs.records import LogRecord, format_compact_record, parse_log_record

OTHER_REQUESTS = "other requests"
DURATION_FIELD = "duration_ms"
MIN_TOPIC_LINES = 10
MIN_SUBJECT_WEIGHT = 0.8
"""Only a difference in a stream with this weight is significant for the subject. Others are context."""
MIN_CLOSE_WEIGHT = 0.5
"""A difference in a more distant stream, such as another client's lines, is shown only if it is at the onset."""
_MAX_FIELDS, _MAX_LABEL_LENGTH, _MAX_TOPIC_LENGTH, _MAX_PARSED_LENGTH = 40, 80, 110, 2_000
_MESSAGE_FIELDS = ("msg", "message", "event")
_IGNORED_FIELDS = frozenset(
    {*_MESSAGE_FIELDS, "ts", "time", "timestamp", "level", "lvl", "severity", "caller"}
)
_PAIR_PATTERN = re.compile(r'(?<!\S)[A-Za-z_][\w.-]{0,60}=(?:"[^"]{0,2000}"|\S*)')
_NUMBER_PATTERN = re.compile(r"(-?\d{1,12}(?:\.\d{1,9})?)(?:[KMG]i?B?|ms|us|s|%)?")
_NAMED_NUMBER_PATTERN = re.compile(
    r"(?<![\w.-])([A-Za-z][A-Za-z_]{1,40})(?:: ?| )(\d{1,12}(?:\.\d{1,9})?(?:[KMG]i?B?|ms|us|s|%)?)(?![\w.:/-])"
)
_ID_FIELD_PATTERN = re.compile(
    r"(?:^|[_.-])(?:id|pid|uuid|port|offset|seq|version|status|code)$|[a-z](?:Id|ID|Code)$"
)
_DURATION_FIELD_PATTERN = re.compile(
    r"(?:^|[_.-])(?:ms|millis|duration|latency|elapsed|took|time)(?:$|[_.-])|[a-z]Ms$"
)
_PROBLEM_LEVELS = ("warn", "error", "critical")
_MESSAGE_BYTES = 600
_FIELD_BYTES = 80
_MESSAGE_CACHE: ContentCache[_ParsedMessage] = ContentCache(max_bytes=48 << 20)
"""Follow-up questions read mostly the same lines again."""


@dataclass(frozen=True, slots=True)
class _ParsedMessage:
    """The parts of a sample that depend only on the redacted text of its line."""

    text: str
    message: str
    fields: Mapping[str, str]
    topic: str
    is_request: bool
    is_exception: bool
    labels: Mapping[str, str]
    numbers: Mapping[str, float]

    def estimate_bytes(self) -> int:
        field_count = len(self.fields) + len(self.labels) + len(self.numbers)
        return _MESSAGE_BYTES + 2 * sys.getsizeof(self.text) + _FIELD_BYTES * field_count


@dataclass(slots=True)
class Sample:
    """One log line. Lines of one `topic` differ only in their fields, numbers and ids."""

    time: float
    pod: str
    topic: str
    record: LogRecord
    is_request: bool
    is_problem: bool
    is_start_up: bool = False
    labels: Mapping[str, str] = field(default_factory=dict)
    numbers: Mapping[str, float] = field(default_factory=dict)

    def format_line(self, max_length: int = 200) -> str:
        """Format the line without its time, on one row."""
        return truncate_words_with_ellipsis(format_compact_record(self.record), max_length)


@dataclass
class Stream:
    """The samples of one workload in time order.

    Lines between `continuous_from` and `end` are complete. Earlier ones are excerpts, which show shares but no
    rates. `weight`, from 0 to 1, is the closeness to the subject.
    """

    workload: ObjectRef
    samples: list[Sample]
    continuous_from: float
    end: float
    weight: float = 1.0
    qualifier: str = ""
    """Which of the workload's lines these are, if they are not all."""

    @cached_property
    def regular_samples(self) -> list[Sample]:
        """The samples that are not start-up lines."""
        return [sample for sample in self.samples if not sample.is_start_up]

    def group_by_topic(self) -> dict[str, list[Sample]]:
        """Group the regular samples by their topic."""
        return group_items(self.regular_samples, lambda sample: sample.topic)


@take_processor_turn()
def build_samples(redacted_lines: Sequence[LogLine]) -> list[Sample]:
    """Parse lines into samples, in time order. Lines without a time are left out."""
    fingerprints = Fingerprints()
    samples = [
        _build_sample(line, line.at.timestamp(), fingerprints)
        for line in merge_stack_trace_lines(redacted_lines)
        if line.at
    ]
    samples = [sample for sample in samples if sample.record.text.strip()]
    requests_by_topic: dict[str, list[Sample]] = defaultdict(list)
    for sample in samples:
        if sample.is_request:
            requests_by_topic[sample.topic].append(sample)
    for topic, requests in requests_by_topic.items():
        routes = {sample.labels["path"] for sample in requests}
        name = f"{topic.partition('/')[0]}{routes.pop()}" if len(routes) == 1 else topic
        for sample in requests:
            sample.topic = name if len(requests) >= MIN_TOPIC_LINES else OTHER_REQUESTS
    return sorted(samples, key=lambda sample: sample.time)


def is_duration_field(name: str) -> bool:
    return _DURATION_FIELD_PATTERN.search(name) is not None


def is_failure(sample: Sample) -> bool:
    """Return whether a line reports a failed request or has the level of a problem."""
    return sample.is_problem or (sample.is_request and sample.labels["status"] >= "400")


def _build_sample(line: LogLine, time: float, fingerprints: Fingerprints) -> Sample:
    cache_key = compute_content_key(line.message)
    parsed_message = _MESSAGE_CACHE.get_value(cache_key)
    if parsed_message is None:
        parsed_message = _parse_message(parse_log_record(line), fingerprints)
        _MESSAGE_CACHE.store_value(cache_key, parsed_message, parsed_message.estimate_bytes())
    return Sample(
        time=time,
        pod=line.host,
        topic=parsed_message.topic,
        record=LogRecord(line, parsed_message.text, parsed_message.message, parsed_message.fields),
        is_request=parsed_message.is_request,
        is_problem=line.level in _PROBLEM_LEVELS or parsed_message.is_exception,
        labels=parsed_message.labels,
        numbers=parsed_message.numbers,
    )


def _parse_message(record: LogRecord, fingerprints: Fingerprints) -> _ParsedMessage:
    message = record.message[:_MAX_PARSED_LENGTH]
    free_text = _PAIR_PATTERN.sub("", message) if "=" in message else message
    status = record.get_field("status")
    method, path = record.fields.get("method", ""), record.fields.get("path", "")
    if not (status and path) and "/" in message and (request := parse_access_log_line(message)):
        method, path, status = request.method, request.path, request.status
    is_request = bool(path) and len(status) == 3 and status.isdigit()
    if is_request:
        topic = f"{method} {path.partition('?')[0]}".strip()
    else:
        topic = next((record.fields[name] for name in _MESSAGE_FIELDS if name in record.fields), free_text)
    labels: dict[str, str] = {}
    numbers: dict[str, float] = {}
    for name, value in _iter_fields(record, "" if is_request else free_text):
        number = None if _ID_FIELD_PATTERN.search(name) else _NUMBER_PATTERN.fullmatch(value)
        if number:
            numbers[name] = float(number[1])
        elif " " in value:
            labels[name] = fingerprints.fingerprint_text(value)[:_MAX_LABEL_LENGTH]
        else:
            labels[name] = value[:_MAX_LABEL_LENGTH]
    if is_request:
        labels.update(status=status, path=path.partition("?")[0][:_MAX_LABEL_LENGTH])
    if not any(map(is_duration_field, numbers)) and (duration := parse_duration_ms(message)) is not None:
        numbers[DURATION_FIELD] = duration
    return _ParsedMessage(
        text=record.text,
        message=record.message,
        fields=record.fields,
        topic=_shorten_topic(fingerprints.fingerprint_text(topic or " ".join(record.fields))),
        is_request=is_request,
        is_exception=bool(EXCEPTION_LINE_PATTERN.match(message)),
        labels=labels,
        numbers=numbers,
    )


def _iter_fields(record: LogRecord, free_text: str) -> Iterator[tuple[str, str]]:
    """Yield the line's fields, and the numbers in its text under the word before them."""
    for name, value in list(record.fields.items())[:_MAX_FIELDS]:
        if name not in _IGNORED_FIELDS and value:
            yield name, value
    yield from _NAMED_NUMBER_PATTERN.findall(free_text)[:_MAX_FIELDS]


def _shorten_topic(fingerprint: str) -> str:
    """Drop the masked times and process ids at the start of a line, and cut the rest."""
    words = fingerprint.split(" ")
    first_word = next((index for index, word in enumerate(words) if MASK not in word and word != "UTC"), 0)
    return " ".join(words[first_word:]).replace(MASK, "#")[:_MAX_TOPIC_LENGTH]
