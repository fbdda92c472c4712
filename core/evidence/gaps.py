"""Records what a tool call could not read (its gaps) while the call runs.

Threat: a tool catches a failed read, finds nothing in the rest, and reports good news.

Mechanism: the gate opens a `GapLog` for each call. Readers report their failures to it, and tools report what
they leave out. `good_news` decides from these gaps, and `limits` shows them to people.

Guarantee: a failure that a tool catches still reaches its evidence, and the evidence of the calling tool.
"""

from __future__ import annotations

import threading
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace
from typing import Literal

from interlock.core.context_variables import set_for_block
from interlock.core.errors import Forbidden, InterlockError, NotFound, NotServed, PolicyDenied, Unreachable
from interlock.core.source_outages import MissedDeadline

_LIMIT_PREFIX = "not looked at: "
GapReason = Literal[
    "unreachable",
    "denied",
    "restricted",
    "timeout",
    "failed",
    "unknown_shape",
    "cut",
    "not_rendered",
    "budget",
    "absent",
]
"""Why data was not read.

`cut` is the lost rest of a needed read, and `budget` is what a tool chose to leave out. `absent` is data that
the source does not hold, or a source that is not configured. `restricted` is outside the user's rights,
which is normal; a tool that needs such data reports it as `denied`.
"""
_FAILURE_DESCRIPTIONS: dict[GapReason, str] = {
    "unreachable": "it is unreachable or busy",
    "denied": "access was refused",
    "timeout": "it did not answer in time",
    "unknown_shape": "its answer has an unknown shape",
}


class TimedOut(Unreachable):
    """A source did not answer within its own time limit."""


class UnknownShape(Unreachable):
    """A source responded with success, but not with the document that its protocol defines."""


@dataclass(frozen=True)
class Gap:
    """Data that was not read.

    `source` is a kind of source, such as `cluster`, `logs`, `metrics`, `monitors`, `traces`, `platform`, `cloud`
    or `code`. A colon and a name may follow. `text` names the data for people: `logs of web (HTTP 503)`.
    """

    source: str
    reason: GapReason
    text: str
    is_needed: bool = True
    """False if the tool found that the data does not bear on its question."""

    @classmethod
    def from_error(cls, source: str, error: InterlockError, subject: str = "") -> Gap:
        """Create the gap that an error left. `subject` names the data that was asked for."""
        text = f"{subject} ({error.message})" if subject else error.message
        return cls(source, classify_read_error(error), text)

    @property
    def source_kind(self) -> str:
        """The source without its name."""
        return self.source.partition(":")[0]

    @property
    def subject(self) -> str:
        """The text for a sentence that already says that it was not read."""
        return self.limit.removeprefix(_LIMIT_PREFIX)

    @property
    def limit(self) -> str:
        """The gap as a line of `limits`."""
        return format_unread(self.text)


def format_unread(text: str) -> str:
    """Return the line that tells people that `text` was not read. The prefix is never doubled."""
    return _LIMIT_PREFIX + text.removeprefix(_LIMIT_PREFIX.rstrip(": ")).lstrip(": ")


def classify_read_error(error: InterlockError) -> GapReason:
    """Return the reason of the gap that an error leaves."""
    if isinstance(error, PolicyDenied):
        return "restricted"
    if isinstance(error, Forbidden):
        return "denied"
    if isinstance(error, NotFound | NotServed):
        return "absent"
    if isinstance(error, MissedDeadline | TimedOut):
        return "timeout"
    if isinstance(error, UnknownShape):
        return "unknown_shape"
    return "unreachable" if isinstance(error, Unreachable) else "failed"


@dataclass(frozen=True)
class _ReadFailure:
    gap: Gap
    error_message: str

    def is_quoted_in(self, texts: Iterable[str]) -> bool:
        return any(self.error_message in text for text in texts)


class GapLog:
    """Collects the gaps of one running call, or of one block in it. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._gaps: dict[Gap, None] = {}
        self._failures: dict[Hashable, _ReadFailure] = {}

    def add_gaps(self, gaps: Iterable[Gap]) -> None:
        """Add gaps that a tool describes itself."""
        with self._lock:
            self._gaps.update(dict.fromkeys(gaps))

    def waive_gaps(self, gaps: Collection[Gap]) -> None:
        """Mark gaps that a tool has described as not needed."""
        with self._lock:
            self._gaps = {replace(gap, is_needed=False) if gap in gaps else gap: None for gap in self._gaps}

    def add_failure(self, request: Hashable, gap: Gap, error_message: str) -> None:
        """Add a reader's failed request."""
        with self._lock:
            self._failures[request] = _ReadFailure(gap, error_message)

    def remove_failure(self, request: Hashable) -> None:
        """Forget that a request failed."""
        with self._lock:
            self._failures.pop(request, None)

    def remove_error(self, error: InterlockError) -> None:
        """Forget the requests that failed with this error, or with the error that it rewords."""
        messages = [error.message]
        if isinstance(error.__context__, InterlockError):
            messages.append(error.__context__.message)
        with self._lock:
            self._failures = {
                request: failure
                for request, failure in self._failures.items()
                if not failure.is_quoted_in(messages)
            }

    def copy_into(self, outer_log: GapLog) -> None:
        """Add everything to the log of the enclosing call or block."""
        with self._lock:
            outer_log.add_gaps(self._gaps)
            for request, failure in self._failures.items():
                outer_log.add_failure(request, failure.gap, failure.error_message)

    def list_gaps(self) -> tuple[Gap, ...]:
        """Return all gaps. A failure that a tool has described appears once, in the tool's words.

        The order does not depend on which of several parallel reads ended first.
        """
        with self._lock:
            described_gaps = sorted(self._gaps, key=lambda gap: (gap.source, gap.text))
        return (*described_gaps, *self.list_unmentioned_failures())

    def list_unmentioned_failures(self, limits: Sequence[str] = ()) -> tuple[Gap, ...]:
        """Return the gaps of the failed requests whose error no needed gap and none of `limits` quotes."""
        with self._lock:
            texts = [*limits, *(gap.text for gap in self._gaps if gap.is_needed)]
            gaps = {failure.gap for failure in self._failures.values() if not failure.is_quoted_in(texts)}
        return tuple(sorted(gaps, key=lambda gap: gap.text))


_CURRENT_GAP_LOG: ContextVar[GapLog | None] = ContextVar("gap_log", default=None)


@contextmanager
def capture_gaps() -> Iterator[GapLog]:
    """Collect the gaps of the block, and pass them on to the enclosing call or block when it ends.

    Threads started by `map_in_threads` inherit the log.
    """
    gap_log = GapLog()
    token = _CURRENT_GAP_LOG.set(gap_log)
    try:
        yield gap_log
    finally:
        _CURRENT_GAP_LOG.reset(token)
        if outer_log := _CURRENT_GAP_LOG.get():
            gap_log.copy_into(outer_log)


def discard_gaps() -> AbstractContextManager[None]:
    """Record no gap in the block. The caller must say itself what was not read."""
    return set_for_block(_CURRENT_GAP_LOG, None)


def list_current_gaps() -> tuple[Gap, ...]:
    """Return the gaps of the running call or of the innermost `capture_gaps` block, so far."""
    gap_log = _CURRENT_GAP_LOG.get()
    return gap_log.list_gaps() if gap_log else ()


def report_gap(source: str, reason: GapReason, text: str) -> str:
    """Add a gap to the running call, and return its line for `limits`."""
    gap = Gap(source, reason, text)
    if gap_log := _CURRENT_GAP_LOG.get():
        gap_log.add_gaps([gap])
    return gap.limit


def report_skipped_read(source: str, text: str, reason: GapReason = "cut") -> None:
    """Record data that a reader left out without the tool's knowledge. The runner adds it to the limits."""
    if gap_log := _CURRENT_GAP_LOG.get():
        gap_log.add_failure((source, text), Gap(source, reason, text), text)


def waive_gaps(gaps: Collection[Gap]) -> None:
    """Declare that these gaps of the running call do not bear on its question, so they prevent no good news."""
    if gap_log := _CURRENT_GAP_LOG.get():
        gap_log.waive_gaps(gaps)


def report_partial_read(source: str, note: str) -> str:
    """Add to the running call that a source answered only in part, and return the note that says so."""
    report_gap(source, "cut", note)
    return note


def report_error_gap(source: str, error: InterlockError, subject: str = "") -> str:
    """Add the gap that an error left to the running call, and return its line for `limits`."""
    dismiss_failed_read(error)
    gap = Gap.from_error(source, error, subject)
    return report_gap(gap.source, gap.reason, gap.text)


def report_failed_read(source: str, title: str, error: InterlockError, request: Hashable = None) -> None:
    """Record a reader's failure. An answer that the object or its kind does not exist is no failure.

    The gap names only `title`, because the error can quote data that the tool keeps from the user.
    """
    reason = classify_read_error(error)
    gap_log = _CURRENT_GAP_LOG.get()
    if gap_log is None or reason == "absent":
        return
    cause = error.__context__
    if isinstance(cause, InterlockError) and cause.message != error.message:
        gap_log.remove_error(cause)
    description = _FAILURE_DESCRIPTIONS.get(reason, "a read failed")
    gap = Gap(source, reason, f"a part of {title} ({description})")
    gap_log.add_failure((source, title, request or error.message), gap, error.message)


@contextmanager
def track_read(source: str, title: str, request: Hashable = None) -> Iterator[None]:
    """Record a request that gets no usable answer or is denied, until the same request succeeds."""
    try:
        yield
    except (Unreachable, Forbidden) as error:
        report_failed_read(source, title, error, request)
        raise
    report_successful_read(source, title, request)


def report_successful_read(source: str, title: str, request: Hashable) -> None:
    """Remove the record of an earlier failure of the same request."""
    if gap_log := _CURRENT_GAP_LOG.get():
        gap_log.remove_failure((source, title, request))


def dismiss_failed_read(error: InterlockError) -> None:
    """Declare that a failed read leaves no gap, because it was a probe or another read replaces it."""
    if gap_log := _CURRENT_GAP_LOG.get():
        gap_log.remove_error(error)
