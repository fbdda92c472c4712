"""Reads the lines that the user enters while a question runs."""

from __future__ import annotations

import os
import select
import sys
import threading

from prompt_toolkit.application import get_app_session
from prompt_toolkit.input import Input
from prompt_toolkit.input.typeahead import get_typeahead, store_typeahead
from prompt_toolkit.input.vt100_parser import Vt100Parser
from prompt_toolkit.key_binding import KeyPress
from prompt_toolkit.keys import Keys

from interlock.agent.intake.interruptions import can_join_message, is_stop_request
from interlock.surfaces.cli.chat.commands import EXIT_WORDS
from interlock.surfaces.cli.evidence_view import parse_evidence_request

POLL_SECONDS = 0.1
_MAX_LINE_BYTES = 4096
_ENTER_KEYS = (Keys.ControlJ, Keys.ControlM)


def drop_early_commands(terminal: Input) -> None:
    """Keep only the questions that were typed ahead. A key pressed before an offer appeared must not request it."""
    keys = get_typeahead(terminal)
    with terminal.raw_mode():
        while new_keys := terminal.read_keys():
            keys += new_keys
    keys += terminal.flush_keys()
    lines: list[list[KeyPress]] = [[]]
    for key in keys:
        if key.key in _ENTER_KEYS:
            lines[-1].append(key)
            lines.append([])
        elif key.key == Keys.BracketedPaste or not isinstance(key.key, Keys):
            lines[-1].append(key)
    for line in lines:
        text = "".join(key.data for key in line)
        if not text.lstrip().startswith("/"):
            store_typeahead(terminal, line)


class TypedInterruption:
    """Holds the message that interrupts one run. A command, and all that follows it, waits for the next prompt."""

    def __init__(self, *, can_join: bool) -> None:
        self._can_join = can_join
        self._lock = threading.Lock()
        self.message = ""

    def has_arrived(self) -> bool:
        """Read at most one line, without waiting. The terminal hands over only whole lines."""
        if not sys.stdin.isatty():
            return False
        descriptor = sys.stdin.fileno()
        with self._lock:
            if not self.message and select.select([descriptor], [], [], 0)[0]:
                line = os.read(descriptor, _MAX_LINE_BYTES).decode(errors="replace")
                if self._is_interruption(line.strip()):
                    self.message = line.strip()
                elif line.strip():
                    self._can_join = False
                    self.keep_for_next_prompt(line)
            return bool(self.message)

    def keep_for_next_prompt(self, text: str) -> None:
        Vt100Parser(lambda key: store_typeahead(get_app_session().input, [key])).feed_and_flush(text)

    def _is_interruption(self, text: str) -> bool:
        if text.startswith("/") or text.lower() in EXIT_WORDS or parse_evidence_request(text):
            return False
        return is_stop_request(text) or (self._can_join and can_join_message(text))
