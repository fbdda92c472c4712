"""The `interlock search` command, which finds matching pages and lines. It uses no language model."""

from __future__ import annotations

import json
import shutil
import sys
from pathlib import Path
from posixpath import join
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.core.text.invisible_chars import escape_control_chars
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options
from interlock.surfaces.cli.runbook_hint import print_runbook_hint

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.index.search import Hit

MAX_BATCH_BYTES = 200_000_000


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock search KubePodCrashLooping\n"
    "  interlock search --knowledge ./runbooks 'quota exceeded' -k 3 --json\n"
    "  interlock search --knowledge ./runbooks --batch queries.jsonl --json"
)
@click.argument("query", required=False)
@click.option(
    "-k", "count", default=10, show_default=True, type=click.IntRange(1, 100), help="Maximum number of hits."
)
@click.option(
    "--batch",
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    help="Read JSON lines {id, query}; write {id, hits}.",
)
@add_source_and_demo_options
@add_json_option
def search(
    query: str | None,
    count: int,
    batch: Path | None,
    source: RuntimeOptions,
    as_json: bool,
) -> None:
    """Search runbooks and infrastructure code. Every hit names its file and lines."""
    if (query is None) == (batch is None):
        raise BadInput("give a query, or --batch FILE", hint="interlock search 'pod crash looping'")
    with source.add_current_clone().open_runtime() as runtime:
        if batch is not None:
            for row in _read_batch_queries(batch):
                click.echo(
                    json.dumps({"id": row["id"], "hits": _search_as_json_rows(runtime, row["query"], count)})
                )
            return
        hits, limits = runtime.find(query or "", count)
        prefixes = {hit.meta.folder: runtime.knowledge.get_path_prefix(hit.meta.folder) for hit in hits}
        has_knowledge_folders = bool(runtime.knowledge.folders)
    if as_json:
        click.echo(json.dumps({"hits": [_convert_hit_to_json(hit) for hit in hits], "limits": list(limits)}))
        return
    for hit in hits:
        _print_search_hit(_convert_hit_to_json(hit), query or "", prefixes[hit.meta.folder], weak=hit.is_weak)
    if not hits:
        hint = "" if has_knowledge_folders else "; add a folder with --knowledge DIR or in interlock.yaml"
        click.echo(f"nothing found{hint}")
    elif not has_knowledge_folders:
        print_runbook_hint()
    for limit in limits:
        click.echo(f"limit: {limit}", err=True)


def _search_as_json_rows(runtime: Runtime, query: str, count: int) -> list[dict[str, JsonValue]]:
    return [_convert_hit_to_json(hit) for hit in runtime.search(query, count)]


def _convert_hit_to_json(hit: Hit) -> dict[str, JsonValue]:
    return {
        "path": hit.path,
        "start_line": hit.start_line,
        "end_line": hit.end_line,
        "title": hit.title,
        "score": round(hit.score, 4),
        "text": hit.text,
    }


def _read_batch_queries(batch_file: Path) -> list[dict[str, str]]:
    rows = []
    # Not splitlines, which also splits at U+2028. A JSON string may contain that character.
    for line_number, line in enumerate(
        read_text_file(batch_file, "query batch", max_bytes=MAX_BATCH_BYTES).split("\n"), start=1
    ):
        if not line.strip():
            continue
        try:
            row = json.loads(line)
            rows.append({"id": row["id"], "query": str(row["query"])})
        except ValueError, KeyError, TypeError, RecursionError:
            raise BadInput(
                f"{batch_file} line {line_number} is not a JSON object with id and query"
            ) from None
    return rows


def _select_preview_lines(text: str, query: str) -> list[str]:
    """Return the first line and the two others that contain most of the query, in their order."""
    lines = [line for line in text.splitlines() if line.strip()]
    words = set(query.lower().split())
    scores = [sum(len(word) for word in words if word in line.lower()) for line in lines]
    best_indexes = sorted(range(1, len(lines)), key=lambda index: -scores[index])[:2]
    return lines[:1] + [lines[index] for index in sorted(best_indexes)]


def _print_search_hit(hit: dict[str, JsonValue], query: str, repository: str, *, weak: bool) -> None:
    max_line_length = shutil.get_terminal_size().columns - 5 if sys.stdout.isatty() else 100
    click.secho(
        f"{join(repository, str(hit['path']))}:{hit['start_line']}-{hit['end_line']}", bold=True, nl=False
    )
    click.echo(f"  {hit['title']}  ({hit['score']}{', weak' if weak else ''})")
    for line in _select_preview_lines(str(hit["text"]), query):
        click.echo(escape_control_chars(f"    {shorten_with_ellipsis(line.rstrip(), max_line_length)}"))
