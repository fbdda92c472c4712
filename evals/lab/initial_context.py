"""The bench `initial-context`: whether the first model request about a recorded incident holds its deciding fact."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from statistics import median
from typing import Any

import click
import yaml

from evals.bench.report import Figure, report
from evals.commits import commit_of_program
from evals.lab.scenarios import LabError, Scenario, load_app
from evals.product import Product
from evals.result import current_result
from evals.runner import ASKER, opened
from interlock.core.settings import Settings
from interlock.core.settings.load import resolve_cache_dir
from interlock.replay.replay_input import unpack_archive

MAX_BYTES, MIN_FACT_PERCENT, HEALTHY_CASES_PER_ALARM = 12_000, 85, 6
_MODEL, _COMPARE_TOOL = "openai:stub", "compare"


@dataclass(frozen=True)
class InitialContext:
    """The facts that the model got with a question, and whether each comparison among them was significant."""

    scenario: Scenario
    text: str
    comparisons: tuple[bool, ...] = ()

    @property
    def size(self) -> int:
        """The size in bytes."""
        return len(self.text.encode())

    @property
    def has_deciding_fact(self) -> bool:
        """Whether the text matches the scenario's deciding fact."""
        fact = self.scenario.deciding_fact
        return fact is not None and not fact.list_missing_patterns(self.text)


def extract_context_text(request: dict[str, Any], question: str) -> str:
    """Return the messages of a chat request without the system prompt and the question."""
    texts = []
    for message in request["messages"]:
        if message["role"] in ("system", "developer"):
            continue
        content = message.get("content") or ""
        texts += [content] if isinstance(content, str) else [part.get("text", "") for part in content]
    return "\n".join(texts).replace(question, "").strip()


def remove_history(replay: Path) -> bool:
    """Take the history out of an unpacked recording, and return whether it had one."""
    index = replay / "replay.yaml"
    manifest = yaml.safe_load(index.read_text(encoding="utf-8"))
    if "history" not in manifest:
        return False
    (replay / manifest.pop("history")).unlink()
    index.write_text(yaml.safe_dump(manifest), encoding="utf-8")
    return True


def capture_contexts(
    scenarios: Sequence[Scenario], replay: Path, program: Path | None, scratch: Path
) -> Iterator[InitialContext]:
    """Ask each scenario's first question of a stub model on loopback, and yield what its investigation gave."""
    models = import_module("tests.fakes.openai_server")
    investigating = import_module("tests.support.investigating")
    with (
        investigating.serve_investigating_model(lambda _: models.Reply("Note: I found nothing.")) as stub,
        _open_product(Product(program, _MODEL, stub.url), replay, scratch) as ask_question,
    ):
        for scenario in scenarios:
            stub.requests.clear()
            comparisons = ask_question(scenario.questions[0])
            if not stub.requests:
                raise LabError("a question did not reach the model: check that `openai` is installed")
            text = extract_context_text(stub.requests[0], scenario.questions[0])
            yield InitialContext(scenario, text, comparisons)


@contextmanager
def _open_product(
    product: Product, replay: Path, scratch: Path
) -> Iterator[Callable[[str], tuple[bool, ...]]]:
    """Yield a function that asks a question and returns the comparisons. An installed program does not show them."""

    seen_ids = set[str]()

    def ask_program(question: str) -> tuple[bool, ...]:
        product.ask(question, replay=replay)
        return ()

    def ask_checkout(question: str) -> tuple[bool, ...]:
        list(runtime.ask(question))
        new_ids = {
            name
            for name, tool in runtime.evidence.list_recent_evidence(ASKER, limit=100_000)
            if tool == _COMPARE_TOOL
        } - seen_ids
        seen_ids.update(new_ids)
        results = [runtime.evidence.get(name, ASKER).data for name in sorted(new_ids)]
        return tuple(data.get("is_significant") is True for data in results if isinstance(data, dict))

    if product.program:
        yield ask_program
        return
    settings, cache = Settings(product.settings), resolve_cache_dir(os.environ)
    with opened(scratch, replay, cache=cache, settings=settings) as runtime:
        yield ask_checkout


def compute_figures(contexts: Sequence[InitialContext]) -> Iterator[Figure]:
    """Yield the share of faults with their deciding fact, the sizes, and the false alarms."""
    faults = [context for context in contexts if context.scenario.cause]
    healthy = [context for context in contexts if not context.scenario.cause]
    with_fact = [context for context in faults if context.has_deciding_fact]
    within_size = [context for context in with_fact if context.size <= MAX_BYTES]
    for name, count in (("deciding fact", len(with_fact)), ("deciding fact within 12 kB", len(within_size))):
        if faults:
            percent, counts = 100 * count / len(faults), f"{name}: {count} of {len(faults)} faults"
            yield Figure(name, percent, "%", str(MIN_FACT_PERCENT), counts, percent >= MIN_FACT_PERCENT)
    sizes = [context.size for context in contexts]
    for name, size in (("median size", median(sizes)), ("largest size", max(sizes))):
        yield Figure(name, size, "bytes", str(MAX_BYTES), "", size <= MAX_BYTES)
    if healthy and any(context.comparisons for context in contexts):
        alarms = sum(any(context.comparisons) for context in healthy)
        compared = sum(bool(context.comparisons) for context in healthy)
        counts = f"a significant difference: {alarms} of {len(healthy)} healthy cases, {compared} compared"
        is_rare = alarms * HEALTHY_CASES_PER_ALARM <= len(healthy)
        yield Figure("healthy with a difference", 100 * alarms / len(healthy), "%", "16.7", counts, is_rare)


def _describe_context(context: InitialContext) -> str:
    scenario, fact = context.scenario, context.scenario.deciding_fact
    lines = [f"=== {scenario.name}: {scenario.questions[0]}", f"{context.size} bytes"]
    lines.append(f"significant comparisons: {sum(context.comparisons)} of {len(context.comparisons)}")
    if scenario.cause and fact:
        missing = fact.list_missing_patterns(context.text)
        lines += [f"deciding fact: {fact.sentence}", f"missing: {', '.join(missing) or 'nothing'}"]
    return "\n".join([*lines, context.text, ""])


@click.command()
@click.argument("names", metavar="[SCENARIO]...", nargs=-1)
@click.option("--app", "app_name", default="payments", show_default=True, help="A folder of evals/lab/apps.")
@click.option("--part", required=True, help="A recorded part of the application, such as develop.")
@click.option(
    "--program",
    type=click.Path(exists=True, dir_okay=False, executable=True, path_type=Path),
    help="Measure this installed `interlock` in place of the checkout.",
)
@click.option(
    "--history/--no-history",
    "keeps_history",
    default=None,
    help="Keep the recording's history. The default leaves it out for --program: older versions refuse it.",
)
@click.option("--all", "prints_cases", is_flag=True, help="Print each case; never for a held-out part.")
def main(
    names: Sequence[str],
    app_name: str,
    part: str,
    program: Path | None,
    *,
    keeps_history: bool | None,
    prints_cases: bool,
) -> None:
    """Measure the facts that a model gets with the question. SCENARIO limits the run to some cases of the part."""
    contexts = []
    if keeps_history is None:
        keeps_history = program is None
    try:
        app = load_app(app_name)
        scenarios = [scenario for scenario in app.select_part(part) if scenario.name in names or not names]
        if len(scenarios) < len(set(names)):
            raise LabError(f"name only scenarios of the part {part}")
        archive = app.recording(scenarios[0])
        if not archive.exists():
            raise LabError(f"there is no recording {archive.name}: choose another part")
        current_result().cases = f"{app_name}, part {part}, recorded: {len(scenarios)} first questions"
        current_result().commit = commit_of_program(program) if program else ""
        with tempfile.TemporaryDirectory(prefix="lab-") as folder:
            unpack_archive(archive, Path(folder))
            replay = Path(folder, archive.name.removesuffix(".tar.xz"))
            if not keeps_history and remove_history(replay):
                current_result().cases += ", without the history"
            for context in capture_contexts(scenarios, replay, program, Path(folder)):
                contexts.append(context)
                if prints_cases:
                    click.echo(_describe_context(context))
    except LabError as error:
        raise click.ClickException(str(error)) from None
    report(list(compute_figures(contexts)))
    if not any(context.comparisons for context in contexts):
        click.echo("no comparison was seen, so differences in healthy cases are not counted")
