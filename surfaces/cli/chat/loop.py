"""Runs the conversation: reads a line, has the session answer it, and repeats until the user leaves."""

from __future__ import annotations

import sys
import termios
from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING

import click
from prompt_toolkit import PromptSession
from prompt_toolkit.application import run_in_terminal

from interlock import __version__
from interlock.core.errors import InterlockError
from interlock.surfaces.cli.chat.backend import ChatBackend
from interlock.surfaces.cli.chat.commands import EXIT_WORDS
from interlock.surfaces.cli.chat.interruptions import drop_early_commands
from interlock.surfaces.cli.chat.pastes import Pastes
from interlock.surfaces.cli.chat.prompt import create_prompt_session

if TYPE_CHECKING:
    from interlock.surfaces.cli.options import RuntimeOptions

_LOCAL_MODES = 3
"""The index of the echo flag's field in the list of `termios.tcgetattr`."""


def run_chat(source: RuntimeOptions, cluster: str, *, continued: bool) -> None:
    """Hold a conversation until the user leaves. Raises InterlockError if the runtime cannot be opened."""
    click.echo(f"Interlock {__version__}. Type help for examples and keys. Ctrl-D leaves.")
    pastes = Pastes()
    with closing(ChatBackend(source, cluster, continued=continued)) as backend:
        prompt = create_prompt_session(backend, pastes)
        greeter = _Greeter(backend, prompt)
        while (line := _read_line(prompt)) is not None:
            if not line:
                continue
            try:
                with _hide_typed_keys():
                    backend.start()
                    session = backend.session.result()
                    greeter.print_greeting_once()
                    session.handle_line(*pastes.split_input(line))
            except KeyboardInterrupt:
                click.echo("Stopped.")
            except InterlockError as error:
                if backend.find_session() is None:
                    raise
                session.print_error(error)
            click.echo()
            if (open_session := backend.find_session()) and open_session.has_offers:
                drop_early_commands(prompt.input)


class _Greeter:
    """Starts the backend once the prompt is on the screen, and prints its greeting above the prompt."""

    def __init__(self, backend: ChatBackend, prompt: PromptSession[str]) -> None:
        self._backend, self._application = backend, prompt.app
        self._has_greeted = False
        self._application.after_render += lambda _: backend.start()
        backend.session.add_done_callback(lambda _: self._schedule_greeting())

    def print_greeting_once(self) -> None:
        """Print what the session is connected to, unless that was printed."""
        if not self._has_greeted:
            self._has_greeted = True
            self._backend.session.result().print_greeting()

    def _schedule_greeting(self) -> None:
        loop = self._application.loop
        if loop and not loop.is_closed():
            loop.call_soon_threadsafe(self._greet_or_fail, context=self._application.context)

    def _greet_or_fail(self) -> None:
        if not self._application.is_running or self._application.is_done:
            return
        if error := self._backend.session.exception():
            self._application.exit(exception=error)
        else:
            run_in_terminal(self.print_greeting_once)


def _read_line(prompt: PromptSession[str]) -> str | None:
    """Return the next line, '' after Ctrl-C, or None if the user leaves."""
    try:
        line = prompt.prompt().strip()
    except KeyboardInterrupt:
        if not prompt.default_buffer.text:
            click.echo("Press Ctrl-D or type exit to leave.")
        return ""
    except EOFError:
        return None
    return None if line.lower() in EXIT_WORDS else line


@contextmanager
def _hide_typed_keys() -> Iterator[None]:
    """Turn off the terminal's echo, which would move the status line. The keys still reach the next prompt."""
    descriptor = sys.stdin.fileno()
    saved_attributes, attributes = termios.tcgetattr(descriptor), termios.tcgetattr(descriptor)
    attributes[_LOCAL_MODES] &= ~termios.ECHO
    termios.tcsetattr(descriptor, termios.TCSANOW, attributes)
    try:
        yield
    finally:
        termios.tcsetattr(descriptor, termios.TCSANOW, saved_attributes)
