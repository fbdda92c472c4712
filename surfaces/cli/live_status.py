"""Shows one status line and a model's draft on a terminal while a question runs, and erases them afterwards."""

from __future__ import annotations

import os
import shutil
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from types import TracebackType

import click

from interlock.agent.answers.events import TurnEvent
from interlock.core.messaging.events import ProposalEvent, StatusEvent, TextEvent, ToolStarted
from interlock.core.progress import listen_to_progress
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.activities import describe_tool_activity
from interlock.surfaces.cli.startup.first_status import can_show_live_status

_DISABLE_LINE_WRAP, _ENABLE_LINE_WRAP = "\x1b[?7l", "\x1b[?7h"
"""Wide characters must not take more rows than are counted."""
_SPINNER_FRAMES = "-\\|/"
_FRAME_SECONDS = 0.12
_LOG_SECONDS = 10


@contextmanager
def show_work_progress() -> Iterator[None]:
    """Show what `report_progress` says: in a status line on a terminal, and every few seconds in a log."""
    if can_show_live_status():
        with (
            LiveStatus() as status,
            listen_to_progress(lambda text: status.show_event(StatusEvent(text=text))),
        ):
            yield
        return
    last_time = time.monotonic()

    def print_line(text: str) -> None:
        nonlocal last_time
        if time.monotonic() - last_time >= _LOG_SECONDS:
            last_time = time.monotonic()
            click.echo(text, err=True)

    with listen_to_progress(print_line):
        yield


class LiveStatus:
    """A context in which the last rows of standard error show progress.

    A timer redraws them, so a fast stream of text costs one layout a frame and not one a token.
    """

    def __init__(self) -> None:
        self._activity, self._plan, self._draft = "Starting", "", ""
        self._is_writing = False
        self._laid_out_draft: tuple[str, int] = ("", 0)
        self._draft_rows: list[str] = []
        self._drawn_row_count = 0
        self._is_styled = not os.environ.get("NO_COLOR")
        self._started_at = time.monotonic()
        self._lock, self._finished = threading.RLock(), threading.Event()

    def __enter__(self) -> LiveStatus:
        threading.Thread(target=self._redraw_until_finished, name="status", daemon=True).start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._finished.set()
        with self._lock:
            click.echo(self._take_erase_sequence(), err=True, nl=False)

    def show_event(self, event: TurnEvent) -> None:
        """Update the status line or the draft. News about a requested change is printed above them and stays."""
        with self._lock:
            if isinstance(event, TextEvent):
                self._activity = "Writing"
                self._draft = (self._draft if self._is_writing else "") + event.text
            elif isinstance(event, ToolStarted):
                self._activity, self._draft = describe_tool_activity(event.tool, event.args), ""
            elif isinstance(event, StatusEvent):
                if event.by_model:
                    self._plan = event.text
                else:
                    self._activity = capitalize_sentence(event.text)
                self._draw()
            elif isinstance(event, ProposalEvent):
                news = escape_invisible_chars(f"Change {event.change} is {event.state}.", multiline=False)
                click.echo(self._take_erase_sequence() + news, err=True)
            self._is_writing = isinstance(event, TextEvent)

    def _redraw_until_finished(self) -> None:
        while not self._finished.wait(_FRAME_SECONDS):
            with self._lock:
                if not self._finished.is_set():
                    self._draw()

    def _draw(self) -> None:
        """Draw as much as fits on the screen, because rows that scroll away cannot be erased."""
        size = shutil.get_terminal_size()
        rows = []
        if self._draft:
            from interlock.surfaces.answers import DRAFT_HEADING

            draft_rows, max_rows = self._lay_out_draft(size.columns - 1), max(size.lines - 4, 4)
            if len(draft_rows) > max_rows:  # the first rows hold the conclusion, so they stay
                draft_rows = [*draft_rows[:2], "…", *draft_rows[3 - max_rows :]]
            rows = [self._dim(DRAFT_HEADING), *draft_rows]
        rows.append(self._dim(self._format_status_line()[: max(size.columns - 1, 1)]))
        text = "\n".join(rows)
        click.echo(
            f"{self._take_erase_sequence()}{_DISABLE_LINE_WRAP}{text}{_ENABLE_LINE_WRAP}", err=True, nl=False
        )
        self._drawn_row_count = len(rows)

    def _format_status_line(self) -> str:
        seconds = time.monotonic() - self._started_at
        frame = _SPINNER_FRAMES[int(seconds / _FRAME_SECONDS) % len(_SPINNER_FRAMES)]
        activity = " · ".join(filter(None, [self._activity, self._plan]))
        return escape_invisible_chars(f"{frame} {activity} ({seconds:.0f}s, Ctrl-C stops)", multiline=False)

    def _lay_out_draft(self, width: int) -> list[str]:
        if self._laid_out_draft != (self._draft, width):
            from interlock.surfaces.markdown import close_unfinished_markdown
            from interlock.surfaces.terminal_markdown import render_terminal_markdown

            self._laid_out_draft = (self._draft, width)
            self._draft_rows = render_terminal_markdown(
                close_unfinished_markdown(self._draft), width=width, styled=self._is_styled
            )
        return self._draft_rows

    def _take_erase_sequence(self) -> str:
        """Return the escape sequence that erases what is drawn. The caller must write it."""
        row_count, self._drawn_row_count = self._drawn_row_count, 0
        if not row_count:
            return ""
        move_up = f"\x1b[{row_count - 1}A" if row_count > 1 else ""
        return f"{move_up}\r\x1b[J"

    def _dim(self, text: str) -> str:
        return click.style(text, dim=True) if self._is_styled else text
