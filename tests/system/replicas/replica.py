"""A replica in a process of its own. It uses only interfaces that version 0.3.0 has too."""

from __future__ import annotations

import multiprocessing
import os
import traceback
from dataclasses import dataclass
from pathlib import Path

from evals.scripted import Says, ScriptedModel
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.agent.team.notes.confirmation import confirm_note
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.tools.knowledge.background_embedding import BackgroundEmbedding

REPLY_TIMEOUT_SECONDS = 120


@dataclass(frozen=True)
class Configuration:
    sections: dict
    environment: dict
    home: Path


class Replica:
    """The operations of a running service. The test decides when its background work runs."""

    def __init__(self):
        self.runtime = None
        self.pending_calls = []
        self.messages = []

    def serve_requests(self, configuration, connection):
        with open_runtime(
            Settings(configuration.sections),
            principal=Principal("local:service"),
            state_dir=configuration.home / "state",
            cache_dir=configuration.home / "cache",
            environment=configuration.environment,
            model=lambda: ScriptedModel(script=self.write_reply),
        ) as self.runtime:
            while True:
                operation, arguments = connection.recv()
                try:
                    connection.send((operation(self, *arguments), ""))
                except Exception:
                    connection.send((None, traceback.format_exc()))

    def write_reply(self, messages, tools):
        if tools:
            self.messages = messages
        return Says(calls=(self.pending_calls.pop(0),)) if self.pending_calls else Says("Anything else?")

    def ask_question(self, person, text, *calls):
        self.pending_calls = list(calls)
        events = list(self.runtime.ask(Question(text, person)))
        return events[-1].answer

    def read_model_input(self, person, text, *calls):
        """Return what the model got: the question, the team's notes and the results of its calls."""
        self.ask_question(person, text, *calls)
        return "\n".join(str(message.text) for message in self.messages[1:])

    def draft_patch(self, person, text, edit):
        marked_edit = {name: self.runtime.redactor.clean_text(value) for name, value in edit.items()}
        answer = self.ask_question(person, text, ("iac_draft", {"title": "Change", "edits": [marked_edit]}))
        return answer.draft.patch if answer.draft else ""

    def save_note(self, person, text):
        answer = self.ask_question(person, f"remember that {text}")
        confirm_note(self.runtime, person, self.find_last_turn(person), answer.note.digest)

    def find_last_turn(self, person):
        return self.runtime.continue_last(person)[-1].number

    def can_see_turn(self, person, turn_number):
        turn = self.runtime.conversations.find_turn_by_number(turn_number)
        return can_see_answer(self.runtime, person, turn.answer)

    def call_tool(self, person, name, arguments):
        try:
            evidence = self.runtime.calls(person, "").call_tool(name, arguments)
        except InterlockError as error:
            return f"{type(error).__name__}: {error.message}"
        return "\n".join([evidence.text, *evidence.limits])

    def fetch_sources(self):
        self.runtime.knowledge.fetch()

    def update_indexes(self):
        BackgroundEmbedding(self.runtime.knowledge).embed_pending_sections()

    def end_index_lease(self):
        """Stand for the 30 seconds after which a killed replica's lease expires."""
        if shared_indexes := self.runtime.knowledge.means.team:
            shared_indexes.close()


class ReplicaProcess:
    """Forks from the caller, which must have imported Interlock without running it."""

    def __init__(self, configuration):
        self.configuration = configuration
        context = multiprocessing.get_context("fork")
        self.connection, child_connection = context.Pipe()
        self.process = context.Process(target=self.run_replica, args=(child_connection,), daemon=True)
        self.process.start()
        child_connection.close()

    def run_replica(self, connection):
        self.connection.close()
        os.environ.update(self.configuration.environment)
        Replica().serve_requests(self.configuration, connection)

    def run_operation(self, operation, *arguments):
        self.connection.send((operation, arguments))
        assert self.connection.poll(REPLY_TIMEOUT_SECONDS), f"{operation.__name__} did not end"
        reply, failure = self.connection.recv()
        assert not failure, failure
        return reply

    def close(self):
        self.process.kill()
        self.process.join()
        self.connection.close()
