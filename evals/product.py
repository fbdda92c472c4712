"""The Interlock that a suite asks: this checkout in this process, or an installed `interlock` program."""

from __future__ import annotations

import json
import os
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import wraps
from pathlib import Path

import click
from pydantic import JsonValue

from evals.commits import UNKNOWN, commit_of_program
from evals.result import current_result
from evals.rows import BUILT_IN
from evals.runner import ASKER, answered, opened
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.process import run
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from interlock.core.store.conversations import generate_conversation_id

Answer = Mapping[str, JsonValue]
"""What `interlock ask --json` prints."""
Asker = Callable[[Sequence[str]], list[Answer]]
"""Asks the questions of one conversation."""
FIRST_CHARACTERS = 400
MAX_SECONDS = 1800
"""A busy machine must not cut an answer short."""


def brief(answer: Answer) -> str:
    """The part of an answer that is judged: what a person reads first."""
    return str(answer["brief"])[:FIRST_CHARACTERS]


@dataclass(frozen=True)
class Product:
    """Which program answers, with which model. It sees neither the caller's settings nor state."""

    program: Path | None = None
    model: str = ""
    base_url: str = ""
    more_settings: Mapping[str, JsonValue] = field(default_factory=dict)

    @property
    def settings(self) -> dict[str, JsonValue]:
        """The whole settings file."""
        named: dict[str, JsonValue] = {"model": self.model, "base_url": self.base_url}
        agent: dict[str, JsonValue] = {key: value for key, value in named.items() if value}
        return {"agent": {**agent, "max_seconds": MAX_SECONDS}, **self.more_settings}

    def ask(
        self,
        *questions: str,
        replay: Path | None = None,
        knowledge: Sequence[Path] = (),
        kubeconfig: Path | None = None,
    ) -> list[Answer]:
        """Ask the questions as one conversation."""
        with self.asker(replay=replay, knowledge=knowledge, kubeconfig=kubeconfig) as ask:
            return ask(questions)

    @contextmanager
    def asker(
        self, *, replay: Path | None = None, knowledge: Sequence[Path] = (), kubeconfig: Path | None = None
    ) -> Iterator[Asker]:
        """Open the sources once for many conversations. A live cluster is always asked through the program.

        The asker raises `BadInput` when the program gives no answer or the language model fails.
        """
        if self.program or kubeconfig:
            options = [f"--knowledge={path.resolve()}" for path in knowledge]
            options += [f"--replay={replay.resolve()}"] if replay else []

            def ask(questions: Sequence[str]) -> list[Answer]:
                with tempfile.TemporaryDirectory(prefix="interlock-eval-") as scratch:
                    return self._checked(self._ask_program(questions, options, Path(scratch), kubeconfig))

            yield ask
            return
        with (
            tempfile.TemporaryDirectory(prefix="interlock-eval-") as folder,
            opened(
                Path(folder),
                replay,
                knowledge=knowledge,
                cache=resolve_cache_dir(os.environ),
                environment=self._environment(Path(folder), None),
                settings=Settings(self.settings),
            ) as runtime,
        ):
            yield lambda questions: self._checked(_ask_runtime(runtime, questions))

    def _checked(self, answers: Iterable[Answer]) -> list[Answer]:
        """Refuse to count the fixed report for a language model that failed."""
        checked = list(answers)
        for answer in checked:
            if self.model not in ("", BUILT_IN) and answer["mode"] == BUILT_IN:
                notices = "; ".join(JsonView(answer).get_string_list("notices"))
                raise BadInput(
                    f"the fixed report answered in place of {self.model}: {notices}",
                    hint="check the model's name, key and package with `interlock doctor`",
                )
        return checked

    def _ask_program(
        self, questions: Sequence[str], options: Sequence[str], scratch: Path, kubeconfig: Path | None
    ) -> Iterator[Answer]:
        program = (self.program or Path(sys.executable).with_name("interlock")).absolute()
        config = scratch / "interlock.yaml"
        config.write_text(json.dumps(self.settings), encoding="utf-8")
        for number, text in enumerate(questions):
            follows = ["--continue"] if number else []
            done = run(
                [str(program), "ask", "--json", f"--config={config}", *options, *follows, "--", text],
                cwd=scratch,
                environment=self._environment(scratch, kubeconfig),
                seconds=2 * MAX_SECONDS,
                limit=2**27,
            )
            answer = json.loads(done.out) if done.out.startswith(b"{") else {}
            if "brief" not in answer:
                raise BadInput(
                    f"{program} gave no answer and ended with {done.code}: {(done.err or done.out).decode()[-400:]}",
                    hint="--program takes the `interlock` in the bin folder of a virtual environment",
                )
            yield answer

    def _environment(self, scratch: Path, kubeconfig: Path | None) -> dict[str, str]:
        """The caller's variables, for a model's key, but neither the caller's settings nor clusters."""
        inherited = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("INTERLOCK_", "KUBERNETES_")) and name != "PYTHONPATH"
        }
        return inherited | {
            "INTERLOCK_STATE_DIR": str(scratch / "state"),
            "INTERLOCK_CACHE_DIR": str(resolve_cache_dir(os.environ)),
            "KUBECONFIG": str(kubeconfig.resolve() if kubeconfig else scratch / "no-kubeconfig"),
        }


def _ask_runtime(runtime: Runtime, questions: Sequence[str]) -> Iterator[Answer]:
    conversation = generate_conversation_id()
    return (answered(runtime, Question(text, ASKER, conversation=conversation)) for text in questions)


def asks_product[Returned](suite: Callable[..., Returned]) -> Callable[..., Returned]:
    """Give a suite the options `--model`, `--base-url`, `--program` and `--commit`, as its argument `product`."""

    @click.option(
        "--model", default="", help="A language model, as in agent.model (default: the fixed report)."
    )
    @click.option("--base-url", default="", help="The address of your own OpenAI-compatible server.")
    @click.option(
        "--program",
        type=click.Path(exists=True, dir_okay=False, executable=True, path_type=Path),
        help="Ask this installed `interlock` in place of the checkout.",
    )
    @click.option("--commit", default="", help="The commit of --program, if it was installed from a wheel.")
    @wraps(suite)
    def with_product(
        model: str, base_url: str, program: Path | None, commit: str, **options: object
    ) -> Returned:
        if commit and not program:
            raise click.UsageError("--commit names the commit of --program; give both or leave it out")
        result = current_result()
        result.model = model or BUILT_IN
        result.commit = commit or (commit_of_program(program) if program else "")
        if result.commit == UNKNOWN:
            raise click.UsageError(f"{program} does not record its commit; name it with --commit")
        return suite(product=Product(program, model, base_url), **options)

    return with_product
