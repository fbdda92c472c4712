"""Answers the lines of one conversation: questions, evidence ids and commands.

A fix is only requested here. People approve it elsewhere, after signing in.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import replace

import click

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.events import TurnEvent
from interlock.agent.changes.offers.runbook_update import RUNBOOK_CORRECTION_QUESTION
from interlock.agent.intake.interruptions import can_join_message, is_stop_request, join_messages
from interlock.agent.intake.model import Question, parse_question_prompt
from interlock.agent.intake.quotes import DEFAULT_QUESTION, Quote
from interlock.agent.runtime import Runtime
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.turn.capabilities import is_help_request
from interlock.agent.turn.progress_feed import stream_events_from_thread
from interlock.core.cancellation import Stopped, raise_if_stopped, stop_when
from interlock.core.errors import BadInput, InterlockError, NotServed, StoreFailed, find_similar_names
from interlock.core.store.conversations import generate_conversation_id
from interlock.surfaces.change_json import CHANGES_OFF_MESSAGE, ENABLE_CHANGES_HINT
from interlock.surfaces.cli.answer_layout import has_hidden_details, lay_out_answer, lay_out_evidence_list
from interlock.surfaces.cli.chat.commands import COMMANDS, CORRECT_COMMAND, FIX_COMMAND, KEYS, MODEL_COMMAND
from interlock.surfaces.cli.chat.interruptions import POLL_SECONDS, TypedInterruption
from interlock.surfaces.cli.chat.model_choice import (
    describe_model_completions,
    list_model_names,
    require_working_model,
    validate_model_name,
)
from interlock.surfaces.cli.evidence_view import parse_evidence_request, print_evidence
from interlock.surfaces.cli.interrupts import stop_work_on_interrupt
from interlock.surfaces.cli.notes import prompt_for_note
from interlock.surfaces.cli.offers import list_step_lines, request_and_print_offer
from interlock.surfaces.cli.piped_input import MAX_INPUT_BYTES
from interlock.surfaces.cli.terminal_text import print_wrapped, style_line, wrap_line
from interlock.surfaces.cli.view import show_progress_until_answer
from interlock.surfaces.evidence_excerpts import format_evidence_title, list_evidence_by_relevance

_MAX_KEPT_ANSWERS = 10


class ChatSession:
    """One user's conversation with an open runtime."""

    def __init__(self, runtime: Runtime, cluster: str = "", *, continued: bool = False) -> None:
        """Start a conversation or continue the last one. Raises BadInput if there is none to continue."""
        self._runtime, self._cluster = runtime, cluster
        turns = runtime.continue_last() if continued else []
        if continued and not turns:
            raise BadInput(
                "there is no conversation to continue", hint="run `interlock chat` without --continue"
            )
        self._conversation = turns[-1].conversation if turns else generate_conversation_id()
        self._answers: list[Answer] = [turn.answer for turn in turns]
        self._last_turn_reference = turns[-1].reference if turns else ""
        self._is_offer_shown = False
        self._chosen_model = ""

    @property
    def has_offers(self) -> bool:
        """Whether the screen shows a fix that the user can request."""
        return self._is_offer_shown

    def print_greeting(self) -> None:
        """Say which cluster and model are used, and repeat the last answer of a continued conversation."""
        runtime = self._runtime
        model = (
            f"model {runtime.limits.model}" if runtime.limits.model else "fixed reports (no language model)"
        )
        if runtime.recording:
            print_wrapped(f"Recorded cluster · {model}", dim=True)
        elif cluster := self._cluster or runtime.clusters.default:
            print_wrapped(f"Cluster {cluster} · {model}", dim=True)
        elif runtime.clusters.names:
            print_wrapped(f"{len(runtime.clusters.names)} clusters · {model}", dim=True)
        else:
            print_wrapped(
                "No cluster is configured. Leave and run `interlock init`, or try `interlock chat --replay demo`.",
                colour="yellow",
            )
        click.echo()
        if self._answers:
            self._print_last_answer(full=False)
            click.echo()

    def handle_line(self, text: str, pasted_texts: Sequence[str] = ()) -> None:
        """Run a command, open evidence, or ask a question. Raises InterlockError with a message for the user."""
        first_word, _, argument = text.partition(" ")
        if pasted_texts:
            self._ask_question(text or DEFAULT_QUESTION, pasted_texts)
        elif evidence_request := parse_evidence_request(text):
            print_evidence(self._runtime, self._answers, evidence_request)
        elif text == "/help" or is_help_request(text):
            self._print_help()
        elif first_word.startswith("/") and (first_word in COMMANDS or (not argument and text[1:].isalpha())):
            self._run_command(first_word, argument.strip())
        else:
            self._ask_question(text)

    def print_error(self, error: InterlockError) -> None:
        """Print an error and its hint."""
        print_wrapped(f"error: {error.message}", colour="red")
        if error.hint:
            print_wrapped(f"hint: {error.hint}")

    def list_earlier_questions(self) -> list[str]:
        """Return the user's stored questions, which are redacted, newest first and without repeats."""
        prompts: list[str] = []
        with suppress(StoreFailed):
            prompts = self._runtime.conversations.list_recent_questions(self._runtime.principal)
        return list(
            dict.fromkeys(text for text, alert in map(parse_question_prompt, prompts) if alert is None)
        )

    def list_evidence_titles(self) -> dict[str, str]:
        """Return the titles of the last answer's evidence by id."""
        evidence_list = self._answers[-1].evidence if self._answers else []
        return {evidence.id: format_evidence_title(evidence) for evidence in evidence_list}

    def list_model_completions(self) -> dict[str, str]:
        """Return what can follow `/model`, with descriptions."""
        return describe_model_completions(self._runtime.limits) | {self._get_model_name(): "answers now"}

    def _run_command(self, command: str, argument: str) -> None:
        if command == "/new":
            self._conversation, self._answers, self._is_offer_shown = generate_conversation_id(), [], False
            click.echo("Started a new conversation.")
        elif command == MODEL_COMMAND and argument:
            self._switch_model(argument)
        elif command == MODEL_COMMAND:
            print_wrapped(f"Model: {self._get_model_name()}")
            choices = ", ".join(list_model_names(self._runtime.limits))
            print_wrapped(f"To switch, type /model and one of: {choices}, or any PROVIDER:NAME.")
        elif command == "/full":
            self._print_last_answer(full=True)
        elif command == "/evidence":
            answer = self._get_last_answer()
            click.echo(
                "\n".join(lay_out_evidence_list(answer, answer.evidence))
                or "The last answer cites no evidence."
            )
        elif command == CORRECT_COMMAND:
            if not self._get_last_answer().outdated_runbook:
                raise BadInput(
                    "the last answer found no outdated runbook", hint="ask for the change in your own words"
                )
            self._ask_question(RUNBOOK_CORRECTION_QUESTION)
        elif command == FIX_COMMAND:
            self._request_fix(argument or "1")
        else:
            known_commands = find_similar_names(command, COMMANDS, limit=1) or COMMANDS
            raise BadInput(f"there is no command {command}", hint=f"try {', '.join(known_commands)}")

    def _get_model_name(self) -> str:
        return self._chosen_model or self._runtime.limits.model or BUILT_IN_MODEL

    def _switch_model(self, name: str) -> None:
        try:
            if name != BUILT_IN_MODEL:
                self._test_model(name)
        except InterlockError as error:
            message = f"{error.message}; the model is still {self._get_model_name()}"
            raise BadInput(message, hint=error.hint) from error
        self._chosen_model = name
        print_wrapped(f"Switched to {name} until you leave. The conversation continues.")

    def _test_model(self, name: str) -> None:
        """Test the model in another thread, so that Ctrl-C never lands inside a transaction or an import."""

        def run_test(_emit: Callable[[TurnEvent], None]) -> None:
            require_working_model(self._runtime, name, conversation=self._conversation, cluster=self._cluster)

        validate_model_name(self._runtime, name)
        print_wrapped(f"Testing {name} with two short calls…", dim=True)
        with stop_work_on_interrupt():
            list(stream_events_from_thread(run_test))

    def _ask_question(self, text: str, pasted_texts: Sequence[str] = ()) -> None:
        if sum(map(len, pasted_texts)) > MAX_INPUT_BYTES:
            raise BadInput(
                f"the pasted text has more than {MAX_INPUT_BYTES:,} characters", hint="paste a part of it"
            )
        quotes = tuple(Quote("question", "pasted text", pasted_text) for pasted_text in pasted_texts)
        question = Question(
            text,
            self._runtime.principal,
            self._conversation,
            cluster=self._cluster,
            quotes=quotes,
            model=self._chosen_model,
        )
        answer = self._answer_with_later_lines(question)
        self._answers = [*self._answers[-_MAX_KEPT_ANSWERS:], answer]
        self._last_turn_reference = self._find_turn_of_offers(answer)
        self._print_last_answer(full=False)
        if answer.note:
            prompt_for_note(self._runtime, answer.note, self._conversation)

    def _answer_with_later_lines(self, question: Question) -> Answer:
        """Start again with each line that the user enters meanwhile. "Stop" acts like Ctrl-C."""
        can_join = self._get_model_name() != BUILT_IN_MODEL and can_join_message(question.text)
        while True:
            interruption = TypedInterruption(can_join=can_join)
            try:
                answer = show_progress_until_answer(self._stream_events(question, interruption.has_arrived))
            except Stopped:
                if not interruption.message or is_stop_request(interruption.message):
                    raise KeyboardInterrupt from None
                print_wrapped(f"> {interruption.message}")
                question = replace(question, text=join_messages([question.text, interruption.message]))
                continue
            if interruption.message:  # it came just after the answer
                interruption.keep_for_next_prompt(f"{interruption.message}\n")
            return answer

    def _stream_events(
        self, question: Question, is_interrupted: Callable[[], bool] = lambda: False
    ) -> Iterator[TurnEvent]:
        """Answer in another thread, so that Ctrl-C never lands inside a transaction or an import."""

        def forward_events(emit: Callable[[TurnEvent], None]) -> None:
            with stop_when(is_interrupted, poll_seconds=POLL_SECONDS):
                for event in self._runtime.ask(question):
                    raise_if_stopped()
                    emit(event)

        with closing(stream_events_from_thread(forward_events)) as events:
            yield from events

    def _find_turn_of_offers(self, answer: Answer) -> str:
        """Return the reference of the stored turn that has this answer's offers, or '' if there is none."""
        with suppress(StoreFailed):
            turn = self._runtime.conversations.find_latest_turn(self._conversation) if answer.offers else None
            if turn and turn.answer.offers == answer.offers:
                return turn.reference
        return ""

    def _print_last_answer(self, *, full: bool) -> None:
        answer = self._get_last_answer()
        hints = [
            f"Type {evidence.id} to open evidence" for evidence in list_evidence_by_relevance(answer)[:1]
        ]
        if not full and has_hidden_details(answer):
            hints.append("/full shows the rest")
        if answer.outdated_runbook:
            hints.append(f"{CORRECT_COMMAND} drafts the runbook's correction")
        click.echo(
            "\n".join(lay_out_answer(answer, full=full, hints=hints, shows_author=not answer.is_built_in))
        )
        self._is_offer_shown = bool(answer.offers and self._last_turn_reference)
        if self._is_offer_shown:
            click.echo()
            for number, offer in enumerate(answer.offers, 1):
                key = "Ctrl-F" if number == 1 else f"{FIX_COMMAND} {number}"
                click.echo(
                    "\n".join(wrap_line(f"{key}  Request: {offer.label}", indent=" " * 8, colour="green"))
                )
                for line in list_step_lines(answer, offer):
                    click.echo(line)
            print_wrapped("Nothing changes until the request is approved.", dim=True)

    def _request_fix(self, number: str) -> None:
        if self._runtime.approvals is None:
            raise NotServed(CHANGES_OFF_MESSAGE, hint=ENABLE_CHANGES_HINT)
        offer_count = len(self._get_last_answer().offers)
        if not self._is_offer_shown:
            raise BadInput("the last answer offers no fix", hint="ask for one, for example: roll back NAME")
        if number not in map(str, range(1, offer_count + 1)):
            raise BadInput(f"there is no offer {number}", hint=f"the last answer has {offer_count}")
        request_and_print_offer(self._runtime, self._last_turn_reference, int(number) - 1)

    def _print_help(self) -> None:
        """Print what can be asked and the keys. The last answer stays the one that commands refer to."""
        question = Question(
            "help",
            self._runtime.principal,
            self._conversation,
            cluster=self._cluster,
            model=self._chosen_model,
        )
        answer = show_progress_until_answer(self._stream_events(question))
        click.echo(
            "\n".join([*lay_out_answer(answer, full=False), "", style_line("Commands and keys", bold=True)])
        )
        for name, description in {**COMMANDS, **KEYS}.items():
            click.echo("\n".join(wrap_line(f"{name:<12}{description}", indent=" " * 12)))

    def _get_last_answer(self) -> Answer:
        if not self._answers:
            raise BadInput(
                "there is no answer yet", hint="ask a question first, for example: what is broken?"
            )
        return self._answers[-1]
