"""`interlock index`: builds, shows, verifies and rebuilds the search index of the knowledge sources."""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import InterlockError, NeedsDecision
from interlock.surfaces.cli.options import RuntimeOptions as Where
from interlock.surfaces.cli.options import add_data_source_options, add_json_option

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.index.library import IndexOptions, Source
    from interlock.index.store.vectors import EmbeddingEstimate
    from interlock.index.store.writer import BuildSummary

MAX_UNCONFIRMED_TOKENS = 100_000
"""Maximum estimated tokens per knowledge source that go to a hosted embedding model without --yes."""
_TERMINAL_PROGRESS_SECONDS = 0.2
_LOG_PROGRESS_SECONDS = 5.0
_LOCK_WAIT_SECONDS = 600.0
_EXIT_INTERRUPTED = 130

Row = dict[str, "JsonValue"]


@click.group()
def index() -> None:
    """Build, inspect, rebuild and verify the search index of runbooks and code."""


@index.command(
    epilog="\b\nExamples:\n"
    "  interlock index build\n"
    "  interlock index build --knowledge ./runbooks --yes --json"
)
@click.option("--yes", is_flag=True, help="Do not ask before sending text to a paid hosted embedding model.")
@add_data_source_options
@add_json_option
def build(
    yes: bool,
    source: Where,
    as_json: bool,
) -> None:
    """Fetch Git sources, then index and embed what changed. Safe to interrupt and run again."""
    with source.open_runtime() as runtime:
        _build_all_indexes(runtime, yes=yes, from_scratch=False, as_json=as_json)


@index.command(epilog="\b\nExamples:\n  interlock index rebuild")
@click.option("--yes", is_flag=True, help="Do not ask before sending text to a paid hosted embedding model.")
@add_data_source_options
@add_json_option
def rebuild(
    yes: bool,
    source: Where,
    as_json: bool,
) -> None:
    """Rebuild the index from scratch. The old index stays in use until the new one is complete."""
    with source.open_runtime() as runtime:
        _build_all_indexes(runtime, yes=yes, from_scratch=True, as_json=as_json)


@index.command(epilog="\b\nExamples:\n  interlock index status --json")
@add_data_source_options
@add_json_option
def status(
    source: Where,
    as_json: bool,
) -> None:
    """Show what is indexed, with which model, and what is missing."""
    from interlock.surfaces.knowledge import read_index_states

    with source.open_runtime() as runtime:
        states, no_embedder_reason = read_index_states(runtime.knowledge)
        for problem in runtime.knowledge.unread():
            click.echo(problem, err=True)
    rows: list[Row] = [
        {
            **_build_source_identity_fields(source_state.source),
            "files": source_state.files,
            "sections": source_state.chunks,
            "vectors": source_state.vectors,
            "model": source_state.embedder,
            "bytes": source_state.size_bytes,
            "writer": source_state.writer,
            "problem": source_state.problem,
        }
        for source_state in states
    ]
    _print_index_report(rows, no_embedder_reason, as_json=as_json)


@index.command(epilog="\b\nExamples:\n  interlock index verify")
@add_data_source_options
@add_json_option
def verify(
    source: Where,
    as_json: bool,
) -> None:
    """Check every page of every index file and every content id; exit code 1 when one is damaged."""
    from interlock.index.maintenance import verify_source_index

    with source.open_runtime() as runtime:
        index_options, no_embedder_reason = runtime.knowledge.ways()
        problems = [
            (index_source, verify_source_index(index_source, index_options))
            for index_source in runtime.knowledge.sources()
        ]
    _print_index_report(
        [
            {**_build_source_identity_fields(index_source), "problem": "; ".join(source_problems)}
            for index_source, source_problems in problems
        ],
        no_embedder_reason,
        as_json=as_json,
    )
    if any(source_problems for _, source_problems in problems):
        raise InterlockError("an index is damaged", hint="run `interlock index rebuild`")


@index.command(
    "fetch-model",
    epilog="\b\nExamples:\n"
    "  interlock index fetch-model\n"
    "  HF_ENDPOINT=https://mirror.example.com interlock index fetch-model\n"
    "  interlock index fetch-model --folder ./all-MiniLM-L6-v2",
)
@click.option(
    "--cache-dir",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Install into this cache folder instead of the default one.",
)
@click.option(
    "--folder",
    type=click.Path(path_type=Path, exists=True, file_okay=False),
    metavar="DIR",
    help="Install from a folder that holds onnx/model_quantized.onnx and tokenizer.json, without a download.",
)
def fetch_model(cache_dir: Path | None, folder: Path | None) -> None:
    """Download the local embedding model (24 MB, once) for semantic search.

    The model is Xenova/all-MiniLM-L6-v2 from Hugging Face, and its hashes are verified.
    Without it, search matches keywords only.
    """
    from interlock.core.settings.load import resolve_cache_dir
    from interlock.index.embedding.install import install_local_embedding_model

    install_local_embedding_model(
        cache_dir or resolve_cache_dir(os.environ), lambda message: click.echo(message, err=True), folder
    )


def _build_all_indexes(runtime: Runtime, *, yes: bool, from_scratch: bool, as_json: bool) -> None:
    library = runtime.knowledge
    fetch_problems = library.fetch()
    index_options, no_embedder_reason = library.ways()
    price = _get_embedding_pricing(runtime)
    build_index = partial(
        _build_source_index, confirm_cost=partial(_confirm_embedding_cost, price=price, yes=yes)
    )
    word_options = replace(index_options, embedder=None)
    try:
        builds = {
            source: [build_index(source, word_options, from_scratch=from_scratch)]
            for source in library.sources()
        }
        if builds and index_options.embedder and not as_json:
            click.echo("search by words is ready; embedding what changed", err=True)
        for source in filter(index_options.get_allowed_embedder, builds):
            builds[source].append(build_index(source, index_options, from_scratch=False))
    except KeyboardInterrupt:
        click.echo(
            "\nstopped; what was indexed so far is kept, and the next run resumes from there", err=True
        )
        sys.exit(_EXIT_INTERRUPTED)
    for problem in fetch_problems:
        click.echo(problem, err=True)
    rows = [_summarize_builds(source, passes) for source, passes in builds.items()]
    _print_index_report(rows, no_embedder_reason, as_json=as_json)


def _build_source_index(
    source: Source,
    index_options: IndexOptions,
    *,
    from_scratch: bool,
    confirm_cost: Callable[[EmbeddingEstimate], bool],
) -> tuple[BuildSummary, float]:
    from interlock.index.maintenance import build_source_index

    start = time.monotonic()
    with _open_progress_reporter(str(source.path)) as progress:
        build_result = build_source_index(
            source,
            index_options,
            from_scratch=from_scratch,
            wait_seconds=_LOCK_WAIT_SECONDS,
            on_wait=lambda holder: click.echo(
                f"{source.path}: waiting for {holder}, which indexes it", err=True
            ),
            progress=progress,
            confirm_embedding=lambda _, estimate: confirm_cost(estimate),
        )
    if build_result is None:
        raise NeedsDecision(
            "embedding this much on a hosted model costs money; words are indexed, meaning is not",
            hint="run it again with --yes",
        )
    return build_result, time.monotonic() - start


def _summarize_builds(source: Source, passes: list[tuple[BuildSummary, float]]) -> Row:
    """Combine the summaries and seconds of the pass for words and the pass for meaning."""
    counts = passes[0][0].sync_counts
    return {
        **_build_source_identity_fields(source),
        "read": counts.read,
        "removed": counts.removed,
        "unchanged": counts.unchanged + counts.touched,
        "embedded": sum(summary.embedded_count for summary, _ in passes),
        "switched": any(summary.switched for summary, _ in passes),
        "seconds": round(sum(seconds for _, seconds in passes), 2),
        "problem": "",
    }


def _get_embedding_pricing(runtime: Runtime) -> tuple[bool, float]:
    """Return whether the embedding model is hosted elsewhere, and its price per million tokens.

    The price is 0 if none is configured.
    """
    from interlock.agent.settings import AgentSettings
    from interlock.tools.knowledge.settings import KnowledgeSettings

    settings = runtime.settings
    embedder = settings.get_section(KnowledgeSettings).embedder
    price = settings.get_section(AgentSettings).prices.get(f"{embedder.provider}:{embedder.model}")
    per_million = embedder.price_per_million_tokens or (price.input if price else 0.0)
    return embedder.provider not in ("local", "none", "ollama"), per_million


def _confirm_embedding_cost(estimate: EmbeddingEstimate, price: tuple[bool, float], *, yes: bool) -> bool:
    is_hosted, per_million = price
    if not is_hosted:
        return True
    cost = (
        f", about {estimate.compute_cost(per_million):.2f} at {per_million:g} a million"
        if per_million
        else ""
    )
    click.echo(f"to embed: {estimate.chunks} sections, about {estimate.tokens} tokens{cost}", err=True)
    return yes or estimate.tokens <= MAX_UNCONFIRMED_TOKENS


@contextmanager
def _open_progress_reporter(name: str) -> Iterator[Callable[[str, int, int], None]]:
    """Yield a function that reports progress.

    It overwrites one line on a terminal, and writes an occasional line to a log.
    """
    from interlock.index.progress import ProgressReporter

    is_terminal = sys.stderr.isatty()
    interval_seconds = _TERMINAL_PROGRESS_SECONDS if is_terminal else _LOG_PROGRESS_SECONDS

    def write_line(line: str) -> None:
        click.echo(
            f"\r{name}: {line} \033[K" if is_terminal else f"{name}: {line}",
            nl=not is_terminal,
            err=True,
        )

    yield ProgressReporter(write_line, interval_seconds).report_progress
    if is_terminal:
        click.echo("\r\033[K", nl=False, err=True)


def _format_index_statistic(key: str, value: object) -> str:
    if key == "switched":
        return "the new index serves"
    return f"{key} {value}" if key in ("commit", "model", "writer") else f"{value} {key}"


def _build_source_identity_fields(source: Source) -> Row:
    return {"source": str(source.path), "commit": source.commit}


def _print_index_report(rows: list[Row], no_embedder_reason: str, *, as_json: bool) -> None:
    if as_json:
        click.echo(
            json.dumps({"sources": rows, "limits": [no_embedder_reason] if no_embedder_reason else []})
        )
        return
    if not rows:
        click.echo("no knowledge is configured; add a folder with --knowledge DIR or in interlock.yaml")
    for row in rows:
        statistics = [
            _format_index_statistic(key, value)
            for key, value in row.items()
            if key not in ("source", "problem") and value
        ]
        # A row from `verify` holds only a problem. Any other row without numbers means that no file was
        # found.
        fallback_text = "no file to index" if "unchanged" in row else "fine"
        click.echo(
            f"{row['source']}: {', '.join(filter(None, [*statistics, str(row['problem'])])) or fallback_text}"
        )
    if no_embedder_reason:
        click.echo(f"keyword search only: {no_embedder_reason}", err=True)
