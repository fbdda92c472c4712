"""`interlock sql`: runs one query, and prints its table."""

from __future__ import annotations

import json
import sys
from dataclasses import replace
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options

if TYPE_CHECKING:
    from interlock.agent.intake.quotes import Quote
    from interlock.core.redaction import Redactor
    from interlock.tools.analysis.sql.result import SqlResult

_EXIT_INCOMPLETE = 6


@click.command(
    epilog="\b\nExamples:\n"
    '  interlock sql "SELECT namespace, sum(gpus) FROM pods WHERE NOT finished GROUP BY 1"\n'
    "  interlock sql \"SELECT status, count(*) FROM logs WHERE workload = 'web' GROUP BY 1\"\n"
    '  interlock sql "SELECT action, count(*) FROM plan GROUP BY 1" --input plan.json\n'
    '  interlock sql "DESCRIBE nodes"\n\n'
    "\b\nExit codes: 0 computed; 6 partial, because some input was not read."
)
@click.argument("query", required=False, default="")
@click.option(
    "--input",
    "paths",
    multiple=True,
    metavar="FILE",
    help="A CSV, JSON, Excel, gzip, plan or log for file('FILE'); - is standard input (repeatable).",
)
@click.option("--csv", "as_csv", is_flag=True, help="Print CSV.")
@add_source_and_demo_options
@add_json_option
def sql(query: str, paths: tuple[str, ...], as_csv: bool, source: RuntimeOptions, as_json: bool) -> None:
    """Compute with SQL over objects, logs, metrics and files.

    QUERY is one SELECT in DuckDB's SQL. Without it, the tables are listed.
    """
    from interlock.agent.intake.quotes import list_attachments
    from interlock.core.progress import listen_to_progress
    from interlock.surfaces.cli.piped_input import read_question_input
    from interlock.tools.analysis.sql.inputs import QueryInputs
    from interlock.tools.analysis.sql.query import TABLE_GUIDE
    from interlock.tools.analysis.sql.result import TOOL_NAME, SqlResult
    from interlock.tools.sources.traces.digest import SPANS_GUIDE

    if as_csv and as_json:
        raise BadInput("use either --csv or --json")
    if not query.strip():
        click.echo(f"{TABLE_GUIDE}\nWith a trace store, {SPANS_GUIDE}")
        return
    quotes = [quote for path in paths for quote in read_question_input(path)]
    with source.open_runtime() as runtime, listen_to_progress(_print_progress):
        runner = runtime.calls(runtime.principal, "")
        quotes = [_decode_upload(quote, runtime.redactor) for quote in quotes]
        runner.add_backend(QueryInputs(list_attachments(quotes), question_text=query))
        evidence = runner.call_tool(TOOL_NAME, {"query": query})
    result = evidence.parse_data(SqlResult)
    if as_json:
        click.echo(json.dumps(evidence.data))
    else:
        _print_result(result, query, as_csv=as_csv)
    if result.missing:
        raise click.exceptions.Exit(_EXIT_INCOMPLETE)


def _decode_upload(quote: Quote, redactor: Redactor) -> Quote:
    """A query has no follow-up, so its files are not stored."""
    from interlock.tools.analysis.sql.files.decoding import decode_file

    if not (quote.upload and quote.upload.load_content):
        return quote
    try:
        file = decode_file(quote.upload.name, quote.upload.load_content(), redactor)
    except BadInput as error:
        raise BadInput(f"cannot read {quote.source}: {error.message}", hint=error.hint) from None
    return replace(quote, text=file.text, upload=None, load_file=lambda: file)


def _print_result(result: SqlResult, query: str, *, as_csv: bool) -> None:
    """Print the rows. The remarks go to standard error, so that a pipe gets only the table."""
    from interlock.agent.answers.tables import build_result_table
    from interlock.core.text.invisible_chars import escape_invisible_chars
    from interlock.surfaces.result_tables import format_table_heading, render_aligned_rows, render_csv

    table = build_result_table(result, query)
    if as_csv:
        click.echo(render_csv(table).encode(), nl=False)
    else:
        click.echo(escape_invisible_chars("\n".join(render_aligned_rows(table))))
    for caution in table.cautions:
        click.secho(escape_invisible_chars(caution), fg="yellow", err=True)
    footer = f"{format_table_heading(table, len(table.rows))}. {table.reads}"
    click.secho(escape_invisible_chars(footer), dim=True, err=True)


def _print_progress(text: str) -> None:
    if sys.stderr.isatty():
        click.echo(text, err=True)
