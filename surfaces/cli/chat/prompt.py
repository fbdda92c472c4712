"""Builds the input line of the conversation: history, completion, paste and keys.

The history is the user's stored questions, which are redacted and expire with the conversation. No history file is
written.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

from prompt_toolkit import PromptSession
from prompt_toolkit.application import get_app
from prompt_toolkit.completion import CompleteEvent, Completer, Completion
from prompt_toolkit.document import Document
from prompt_toolkit.filters import Condition
from prompt_toolkit.history import History, ThreadedHistory
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.keys import Keys
from prompt_toolkit.output import ColorDepth
from prompt_toolkit.shortcuts import CompleteStyle

from interlock.surfaces.cli.chat.backend import ChatBackend
from interlock.surfaces.cli.chat.commands import COMMANDS, FIX_COMMAND, MODEL_COMMAND
from interlock.surfaces.cli.chat.pastes import Pastes

_WORD_PATTERN = re.compile(r"[\w.-]*")
_MAX_NAME_LENGTH = 253
_MAX_COMPLETIONS = 200


class StoredQuestionHistory(History):
    """The user's earlier questions from the database. The runtime stores them, so this class writes nothing."""

    def __init__(self, backend: ChatBackend) -> None:
        super().__init__()
        self._backend = backend

    def load_history_strings(self) -> Iterator[str]:
        """Wait for the session, then yield the questions, newest first."""
        if self._backend.session.exception() is None:
            yield from self._backend.session.result().list_earlier_questions()

    def store_string(self, string: str) -> None:
        """Do nothing: the typed text is not redacted."""


class ChatCompleter(Completer):
    """Completes commands, evidence ids, and the names of models, workloads and namespaces."""

    def __init__(self, backend: ChatBackend) -> None:
        self._backend = backend

    def get_completions(self, document: Document, complete_event: CompleteEvent) -> Iterator[Completion]:
        """Yield the entries that begin with the word before the cursor, then the names that contain it."""
        text = document.text_before_cursor
        session = self._backend.find_session()
        if text.startswith("/") and " " not in text:
            word, descriptions = text, COMMANDS
        elif text.startswith(f"{MODEL_COMMAND} "):
            word = text.removeprefix(MODEL_COMMAND).lstrip()
            descriptions = session.list_model_completions() if session else {}
        else:
            word_match = _WORD_PATTERN.match(text[: -_MAX_NAME_LENGTH - 1 : -1])
            word = word_match[0][::-1] if word_match else ""
            evidence_titles = session.list_evidence_titles() if session and word == text else {}
            descriptions = {**evidence_titles, **self._backend.object_names}
        prefixed_names = [name for name in descriptions if name.lower().startswith(word.lower())]
        names = prefixed_names or [name for name in descriptions if word.lower() in name]
        for name in names[:_MAX_COMPLETIONS]:
            yield Completion(name, -len(word), display_meta=descriptions[name])


def create_prompt_session(backend: ChatBackend, pastes: Pastes) -> PromptSession[str]:
    """Create the input line. It works before the backend has opened."""
    return PromptSession(
        [("bold", "> ")],
        placeholder=[("ansibrightblack", "Ask a question, or type help")],
        prompt_continuation="  ",
        history=ThreadedHistory(StoredQuestionHistory(backend)),
        completer=ChatCompleter(backend),
        complete_style=CompleteStyle.COLUMN,
        complete_while_typing=Condition(lambda: get_app().current_buffer.text.startswith("/")),
        key_bindings=_bind_keys(backend, pastes),
        color_depth=ColorDepth.DEPTH_1_BIT if os.environ.get("NO_COLOR") else None,
        include_default_pygments_style=False,
    )


def _bind_keys(backend: ChatBackend, pastes: Pastes) -> KeyBindings:
    bindings = KeyBindings()

    @Condition
    def can_request_fix() -> bool:
        session = backend.find_session()
        return session is not None and session.has_offers and not get_app().current_buffer.text

    @bindings.add("c-f", filter=can_request_fix)
    def request_fix(event: KeyPressEvent) -> None:
        event.current_buffer.text = FIX_COMMAND
        event.app.exit(result=FIX_COMMAND)

    @bindings.add(Keys.BracketedPaste)
    def insert_paste(event: KeyPressEvent) -> None:
        event.current_buffer.insert_text(pastes.add_paste(event.data))

    @bindings.add("escape", "enter")
    def insert_newline(event: KeyPressEvent) -> None:
        event.current_buffer.insert_text("\n")

    return bindings
