"""The command line of the evals: `python -m evals`."""

from __future__ import annotations

import difflib
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import groupby

import click

from evals.entries import ENTRIES, Entry
from evals.launch import launch, measure
from evals.places import RESULTS, cache
from evals.rows import append_row, read_rows
from evals.tables import PAGES, replace_tables
from interlock.core.errors import InterlockError

HELP = ("-h", "--help")
TITLES = {
    "suite": "Suites count right, partly right, wrong and abstained answers",
    "bench": "Benches measure times and sizes against a target",
    "proof": "Proofs are long runs that hold or fail",
    "tool": "Tools write no row",
}


@click.group(context_settings={"help_option_names": list(HELP), "max_content_width": 110})
def main() -> None:
    """Measure Interlock: suites of questions, benches and long proofs. Run it in the root of a checkout.

    \b
    Examples:
      python -m evals list
      python -m evals run incidents
      python -m evals run lab --recorded --model anthropic:claude-sonnet-5-6
      python -m evals run bench --only "log lines"
    """


@main.command("list")
def list_entries() -> None:
    """List what can be run."""
    for kind, entries in groupby(ENTRIES.values(), key=lambda entry: entry.kind):
        click.echo(f"{TITLES[kind]}:")
        for entry in entries:
            click.echo(f"  {entry.name:25}{entry.about}{' *' if entry.servers else ''}")
        click.echo()
    click.echo("* needs the programs that `make test-deps` installs")


@main.command(context_settings={"ignore_unknown_options": True}, add_help_option=False)
@click.argument("name", required=False)
@click.argument("arguments", nargs=-1, type=click.UNPROCESSED)
@click.option("--write", is_flag=True, help="Add the row to evals/results/NAME.jsonl, to be committed.")
@click.option("--unseen", is_flag=True, help="Mark the row: nobody used these cases in development.")
@click.pass_context
def run(
    context: click.Context, name: str | None, arguments: tuple[str, ...], *, write: bool, unseen: bool
) -> None:
    """Run a suite, bench or proof and write its row, by default into the cache.

    `run NAME --help` lists the options of NAME. Suites that ask questions take --model.

    \b
    Examples:
      python -m evals run logs --all
      python -m evals run lab --recorded --model ollama:qwen3
      python -m evals run safety --write
    """
    if name is None or name in HELP:
        click.echo(context.get_help())
        context.exit(0 if name else 2)
    entry = _entry(name)
    if any(word in HELP for word in arguments):
        click.echo(f"{entry.about}.\n")
        context.exit(0 if entry.target == "pytest" else launch(entry, ["--help"]))
    if write and entry.kind == "tool":
        arguments += ("--write",)
    with _advice():
        code, row = measure(entry, arguments, unseen=unseen)
    if row:
        click.echo(row.line())
        click.echo(f"row added to {append_row(row, RESULTS if write else cache() / 'results')}", err=True)
    if code and entry.servers:
        click.echo("If a program was missing: `make test-deps` installs it.", err=True)
    context.exit(code)


@main.command()
def table() -> None:
    """Write the tables in evals/RESULTS.md from the rows in evals/results."""
    for page in PAGES:
        page_text = page.read_text(encoding="utf-8")
        page.write_text(replace_tables(page_text, read_rows(RESULTS)), encoding="utf-8")


@contextmanager
def _advice() -> Iterator[None]:
    """Show an error of the product as a message with its hint."""
    try:
        yield
    except InterlockError as error:
        raise click.ClickException(error.message + (f" ({error.hint})" if error.hint else "")) from None


def _entry(name: str) -> Entry:
    if name not in ENTRIES:
        nearest = "".join(f"did you mean {near}? " for near in difflib.get_close_matches(name, ENTRIES, 1))
        raise click.UsageError(f"there is no {name}; {nearest}`python -m evals list` names all")
    return ENTRIES[name]
