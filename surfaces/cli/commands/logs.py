"""`interlock logs`: prints the lines of several pods as one log, from the log stores or from the pods
themselves.
"""

from __future__ import annotations

import glob
import json
import os
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput, Unreachable
from interlock.surfaces.cli.duration import DurationInMinutes
from interlock.surfaces.cli.options import RuntimeOptions, add_json_option, add_source_and_demo_options
from interlock.surfaces.cli.workload_names import print_name_suggestions

if TYPE_CHECKING:
    from pydantic import JsonValue

    from interlock.agent.runtime import Runtime
    from interlock.core.evidence.model import Evidence

_POD_COLOURS = ("cyan", "green", "magenta", "yellow", "blue", "bright_cyan", "bright_green", "bright_magenta")
_POLL_INTERVAL_SECONDS = 2.0
_POLL_OVERLAP_MINUTES = 1.0
"""Minutes that each poll of --follow looks back, because a store returns lines some seconds after they were
written.
"""
_MAX_REMEMBERED_LINES = 20_000
_EXIT_INCOMPLETE = 6
_DEFAULT_WINDOW_MINUTES = 60.0
_FILE_STORE_NAME = "named-files"


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock logs checkout                       every pod of the workload, the last hour\n"
    "  interlock logs checkout -n shop --since 10m --grep 'timeout|refused'\n"
    "  interlock logs app.log app.log.1.gz --patterns  files, however old they are\n"
    "  interlock logs -n shop --level error --follow\n"
    "  interlock logs -n shop --level warn --patterns  what the lines say, how often, and what is new\n"
    "  interlock logs checkout --source prod-loki --since 2d --limit 500\n"
    "  interlock logs checkout --source pods         the pods' own logs, also where there is a store\n"
    "  interlock logs -l app=checkout -l tier=web --json | jq .message\n\n"
    "\b\nExit codes: 0 searched, also where no line matches; 6 incomplete: the first line says why."
)
@click.argument("workload", default="", metavar="[WORKLOAD|FILE]")
@click.argument("more_files", nargs=-1, metavar="[FILE]...")
@click.option("-n", "--namespace", default="", metavar="NAME", help="Only lines from this namespace.")
@click.option(
    "--source",
    "store",
    default="",
    metavar="NAME",
    help="Query only this log store; `pods` reads the pods' own logs.",
)
@click.option(
    "--since", type=DurationInMinutes(), help="How far back to search (default: 1h, or the whole of a FILE)."
)
@click.option("--end", default="", metavar="TIME", help="Search back from a time, as 2026-03-02T10:00:00Z.")
@click.option(
    "--grep", default="", metavar="REGEX", help="Only lines that match this regular expression (RE2)."
)
@click.option(
    "--level", default="", metavar="LEVEL", help="Minimum level: debug, info, warn, error, critical."
)
@click.option(
    "-l",
    "--label",
    "labels",
    multiple=True,
    metavar="KEY=VALUE",
    help="Filter by a label, using the store's name for it (repeatable).",
)
@click.option(
    "--query",
    default="",
    metavar="LOGQL",
    help="A filter in the store's query language, such as LogQL for Loki.",
)
@click.option(
    "--limit",
    type=click.IntRange(1, 1000),
    default=100,
    show_default=True,
    help="Maximum number of lines; the newest are printed.",
)
@click.option(
    "--patterns",
    is_flag=True,
    help="Group lines into patterns and compare their counts with the preceding period of the same "
    "length; --limit counts patterns.",
)
@click.option("-f", "--follow", is_flag=True, help="Print new lines until Ctrl-C.")
@click.option("-t", "--timestamps", is_flag=True, help="Print the time of each line.")
@add_source_and_demo_options
@add_json_option
def logs(
    workload: str,
    namespace: str,
    store: str,
    since: float | None,
    grep: str,
    level: str,
    labels: tuple[str, ...],
    query: str,
    limit: int,
    patterns: bool,
    follow: bool,
    timestamps: bool,
    source: RuntimeOptions,
    as_json: bool,
    more_files: tuple[str, ...] = (),
    end: str = "",
) -> None:
    """Print the logs of a workload, a namespace or files.

    The newest lines are printed, oldest first, each after its pod's name. All configured log stores are queried in parallel. If none is configured, the pods' own logs are read.
    """
    names_source = any((namespace, store, source.replay, source.demo_role, source.cluster_url))
    paths = [] if names_source else _resolve_log_files([workload, *more_files])
    flags: dict[str, JsonValue] = {}
    if paths:
        workload = ""
        store = _FILE_STORE_NAME
        flags["logs"] = {"sources": {store: {"kind": "files", "paths": [*paths]}}}
    elif more_files:
        raise click.UsageError("Name one workload, or name files without a namespace or another source.")
    else:
        since = since or _DEFAULT_WINDOW_MINUTES
    filters = {
        "workload": workload,
        "namespace": namespace,
        "source": store,
        "regex": grep,
        "level": level,
        "end": end,
    }
    filters["query"] = query
    args: dict[str, JsonValue] = {key: value for key, value in filters.items() if value}
    args |= (
        {"limit": limit, "labels": dict(map(_parse_label_argument, labels))} if labels else {"limit": limit}
    )
    if follow and (patterns or end):
        option = "--patterns" if patterns else "--end"
        raise click.UsageError(f"{option} and --follow cannot be combined: use one of them")
    with source.open_runtime(flags) as runtime:
        if patterns:
            from interlock.surfaces.cli.log_patterns import print_log_patterns

            pattern_evidence = runtime.call_tool(
                "log_search", {**args, "since_minutes": since, "patterns": True}
            )
            _print_incomplete_search_warning(pattern_evidence)
            print_log_patterns(pattern_evidence, as_json=as_json)
            _print_new_search_limits(pattern_evidence)
            if isinstance(pattern_evidence.data, dict) and "nothing" in pattern_evidence.data:
                print_name_suggestions(runtime, [workload, namespace])
            if _is_search_incomplete(pattern_evidence):
                raise click.exceptions.Exit(_EXIT_INCOMPLETE)
            return
        reported_limits: tuple[str, ...] = ()
        for evidence, lines in _poll_new_log_lines(runtime, args, since, follow=follow):
            if evidence.limits != reported_limits:
                _print_incomplete_search_warning(evidence)
            has_file_times = bool(paths) and any(line.get("at") for line in lines)
            _print_log_lines(lines, as_json=as_json, timestamps=timestamps or has_file_times)
            _print_new_search_limits(evidence, reported_limits)
            reported_limits = evidence.limits
        if _is_search_incomplete(evidence):
            raise click.exceptions.Exit(_EXIT_INCOMPLETE)


def _resolve_log_files(names: Sequence[str]) -> list[str]:
    """Return a path pattern for each file, or none for a workload. A plain word is always a workload."""
    if len(names) == 1 and not names[0].startswith((".", "/")) and not names[0].endswith((".log", ".gz")):
        if not os.path.isfile(names[0]):  # noqa: PTH113 - Path raises for a very long name
            return []
        if {".", "/"}.isdisjoint(names[0]):
            click.echo(f"note: {names[0]} is taken as a workload; for the file, write ./{names[0]}", err=True)
            return []
    for name in names:
        if not os.path.exists(name):  # noqa: PTH110
            raise BadInput(
                f"there is no file {name}", hint="name log files, or one workload with -n NAMESPACE"
            )
        if name.endswith((".bz2", ".xz", ".zst", ".zip", ".tar", ".tgz", ".tar.gz")):
            raise BadInput(f"{name} is an archive", hint="unpack it first; only a plain .gz is read as it is")
    return [glob.escape(str(Path(name).resolve())) for name in names]


def _poll_new_log_lines(
    runtime: Runtime, args: dict[str, JsonValue], since_minutes: float | None, *, follow: bool
) -> Iterator[tuple[Evidence, list[dict[str, JsonValue]]]]:
    """Search the logs and yield the evidence with its lines.

    With `follow`, keep polling and yield only the new lines.
    """
    poll_args: dict[str, JsonValue] = {**args, "limit": 1000, "since_minutes": _POLL_OVERLAP_MINUTES}
    # Each poll looks back a little and may return lines that --limit omits from the first search. They are
    # not new.
    known_keys = (
        dict.fromkeys(
            map(_build_line_dedup_key, _extract_log_lines(runtime.call_tool("log_search", poll_args)))
        )
        if follow
        else {}
    )
    initial_evidence = runtime.call_tool("log_search", {**args, "since_minutes": since_minutes})
    lines = _extract_log_lines(initial_evidence)
    known_keys.update(dict.fromkeys(map(_build_line_dedup_key, lines)))
    if not lines and (not follow or _is_search_incomplete(initial_evidence)):
        click.echo(initial_evidence.text, err=True)
    if not lines:
        print_name_suggestions(runtime, [str(args.get("workload", "")), str(args.get("namespace", ""))])
    yield initial_evidence, lines
    while follow:
        time.sleep(_POLL_INTERVAL_SECONDS)
        try:
            evidence = runtime.call_tool("log_search", poll_args)
        except Unreachable as error:  # the store may recover
            click.echo(f"note: {error.message}", err=True)
            continue
        new_lines = [
            line for line in _extract_log_lines(evidence) if _build_line_dedup_key(line) not in known_keys
        ]
        known_keys.update(dict.fromkeys(map(_build_line_dedup_key, new_lines)))
        for oldest_key in [*known_keys][: max(0, len(known_keys) - _MAX_REMEMBERED_LINES)]:
            del known_keys[oldest_key]
        yield evidence, new_lines


def _extract_log_lines(evidence: Evidence) -> list[dict[str, JsonValue]]:
    """Return the redacted lines of a log search, each with its message."""
    search_result = evidence.data if isinstance(evidence.data, dict) else {}
    line_metadata = search_result.get("lines")
    messages = str(search_result.get("text") or "").split("\n")
    line_metadata = line_metadata if isinstance(line_metadata, list) else []
    return [
        {**metadata, "message": message}
        for metadata, message in zip(line_metadata, messages, strict=False)
        if isinstance(metadata, dict)
    ]


def _build_line_dedup_key(line: dict[str, JsonValue]) -> tuple[str, ...]:
    """Return the key that distinguishes a log line from others.

    The key uses the line's id if it has one, because line numbers change while a log grows.
    """
    line_id = str(line.get("id") or line.get("line"))
    return str(line.get("path")), line_id, str(line.get("message"))


def _print_log_lines(lines: Sequence[dict[str, JsonValue]], *, as_json: bool, timestamps: bool) -> None:
    colour = False if "NO_COLOR" in os.environ else None
    for line in lines:
        if as_json:
            click.echo(json.dumps(line, ensure_ascii=False))
            continue
        origin = _get_log_line_origin(line)
        timestamp = f"{line.get('at') or '-'} " if timestamps else ""
        styled_origin = click.style(origin, fg=_POD_COLOURS[sum(origin.encode()) % len(_POD_COLOURS)])
        is_error = line.get("level") in ("error", "critical")
        text = str(line["message"])
        for row in text.split("\\n") if line.get("rows") else [text]:
            click.echo(
                f"{timestamp}{styled_origin} {click.style(row, fg='red') if is_error else row}", color=colour
            )


def _is_search_incomplete(evidence: Evidence) -> bool:
    return isinstance(evidence.data, dict) and "incomplete" in evidence.data


def _print_incomplete_search_warning(evidence: Evidence) -> None:
    """Print the first line of an incomplete result, which goes before its log lines.

    An empty result is skipped, because it is printed in full elsewhere.
    """
    if _is_search_incomplete(evidence) and isinstance(evidence.data, dict) and "nothing" not in evidence.data:
        click.echo(evidence.text.partition("\n")[0], err=True)


def _print_new_search_limits(evidence: Evidence, reported_limits: Sequence[str] = ()) -> None:
    """Print the notes about omitted data, except those that the previous poll already reported."""
    warning_line = evidence.text.partition("\n")[0] if _is_search_incomplete(evidence) else ""
    for limit in evidence.limits:
        if limit not in reported_limits and limit not in warning_line:
            click.echo(f"note: {limit}", err=True)


def _get_log_line_origin(line: dict[str, JsonValue]) -> str:
    """Return the pod that wrote a log line, or else the line's host, service or path."""
    tags = line.get("tags")
    tag_values = (
        dict(str(tag).split(":", 1) for tag in tags if ":" in str(tag)) if isinstance(tags, list) else {}
    )
    pod = next((tag_values[key] for key in ("pod", "pod_name", "kube_pod") if key in tag_values), "")
    return pod or str(line.get("host") or line.get("service") or line.get("path"))


def _parse_label_argument(label: str) -> tuple[str, str]:
    key, separator, value = label.partition("=")
    if not (separator and key):
        raise click.BadParameter(f"{label!r} is not KEY=VALUE", param_hint="--label")
    return key, value
