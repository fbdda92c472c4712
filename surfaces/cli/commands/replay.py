"""The `interlock replay` commands, which serve a recorded cluster, record a cluster, or compare two
recordings.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Literal

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import (
    add_config_option,
    add_json_option,
    list_shipped_replays,
    load_cli_settings,
    open_cli_runtime,
    open_replay_folder,
)

if TYPE_CHECKING:
    from interlock.replay.diff import Difference
    from interlock.replay.files.dump import Dump

MAX_VALUE_LENGTH = 160


@click.group(epilog="\b\nExamples:\n  interlock replay list\n  interlock chat --replay demo")
def replay() -> None:
    """List, record, serve and compare recordings of a cluster."""


@replay.command("list", epilog="\b\nExample:\n  interlock replay list")
def list_replays() -> None:
    """List the recorded incidents that ship with Interlock."""
    from interlock.agent.intake.alerts.alert import parse_alert
    from interlock.replay.manifest import Replay

    rows = []
    for folder in list_shipped_replays():
        alert_file = Replay.load(folder).alert
        alert = parse_alert(alert_file.read_bytes()) if alert_file else None
        rows.append(
            (
                folder.name,
                f"alert: {alert.summary or alert.name}" if alert else "no alert; ask what is broken",
            )
        )
    formatter = click.HelpFormatter(max_width=120)
    formatter.write_dl(rows)
    click.echo(formatter.getvalue())
    click.echo(
        "Ask about one: interlock chat --replay NAME\nTriage its alert: interlock triage --replay NAME"
    )


@replay.command(
    epilog="\b\nExamples:\n"
    "  interlock replay serve demo --port 8001\n"
    "  kubectl --server http://127.0.0.1:8001 get pods -A"
)
@click.argument("folder", metavar="DIR")
@click.option(
    "--port", default=0, show_default="a free one", type=click.IntRange(0, 65535), help="Port on loopback."
)
def serve(folder: str, port: int) -> None:
    """Serve a replay as a read-only Kubernetes API on loopback until interrupted."""
    import threading

    from interlock.replay.manifest import Replay
    from interlock.replay.server import create_replay_server

    try:
        with (
            open_replay_folder(folder) as replay_path,
            create_replay_server(Replay.load(replay_path), port=port) as server,
        ):
            click.echo(f"serving {folder} at {server.url} (read-only; Ctrl-C stops it)")
            for problem in server.problems:
                click.echo(f"not served: {problem}", err=True)
            threading.Event().wait()
    except OSError as error:
        raise BadInput(
            f"cannot listen on port {port}: {error.strerror}", hint="choose another --port"
        ) from None
    except KeyboardInterrupt:
        click.echo("stopped", err=True)


@replay.command(
    epilog="\b\nExamples:\n"
    "  interlock replay record ./incident-42 --namespace shop --namespace ml\n"
    "  interlock replay record ./all --cluster-url http://127.0.0.1:8001"
)
@click.argument("folder", metavar="DIR", type=click.Path(path_type=Path))
@click.option(
    "-n", "--namespace", "namespaces", multiple=True, help="A namespace to record (repeatable; default: all)."
)
@click.option(
    "--cluster",
    default="",
    help="A cluster named in interlock.yaml (default: the current kubeconfig context).",
)
@click.option(
    "--cluster-url",
    metavar="URL",
    help="URL of a cluster API that needs no credentials, such as kubectl proxy.",
)
@click.option(
    "--logs",
    type=click.Choice(["workloads", "troubled", "all", "none"]),
    default="workloads",
    show_default=True,
    help="Which pods' logs to record: unhealthy pods plus three Ready pods per workload (workloads),"
    " only unhealthy pods (troubled), all, or none.",
)
@click.option(
    "--resume",
    is_flag=True,
    help="Keep DIR.partial when interrupted, so that the next run resumes from it.",
)
@click.option(
    "--platforms",
    "with_platforms",
    is_flag=True,
    help="Also record the runs, models, endpoints and cost of the platforms that you may read.",
)
@add_config_option
def record(
    folder: Path,
    namespaces: tuple[str, ...],
    cluster: str,
    cluster_url: str | None,
    logs: Literal["workloads", "troubled", "all", "none"],
    resume: bool,
    with_platforms: bool,
    config: Path | None,
) -> None:
    """Record a live cluster into DIR, redacted: every listable resource, events, logs, alerts and the usual metrics."""
    from interlock.agent.access.clusters.connections import open_cluster
    from interlock.agent.access.source_contract.registry import plan_recording_parts
    from interlock.agent.access.source_contract.source import RecordingRequest
    from interlock.agent.setup.composition.own_secrets import collect_own_secrets
    from interlock.core.clock import SystemClock
    from interlock.core.redaction import Redactor
    from interlock.replay.recording.recorder import record_cluster

    settings = load_cli_settings(config)
    reader = open_cluster(settings, name=cluster, url=cluster_url, environment=os.environ)
    print_progress = partial(click.echo, err=True)
    optional_parts = frozenset({"platforms"} if with_platforms else ())
    request = RecordingRequest(
        settings,
        os.environ,
        reader.name,
        namespaces,
        optional_parts,
        partial(open_cli_runtime, config=config, cluster_url=cluster_url),
        print_progress,
    )
    try:
        summary = record_cluster(
            reader,
            folder,
            namespaces=namespaces,
            logs=logs,
            redactor=Redactor(own_secrets=collect_own_secrets(settings, os.environ)),
            clock=SystemClock(),
            progress=print_progress,
            resume=resume,
            parts=plan_recording_parts(request),
        )
    finally:
        reader.close()
    click.echo(f"recorded {summary.objects} objects of {summary.resources} kinds into {folder}")
    for kind, count in summary.kinds:
        if count:
            click.echo(f"{count:8} {kind}")
    empty_kinds = [kind for kind, count in summary.kinds if not count]
    if empty_kinds:
        click.echo(f"there were none of: {', '.join(empty_kinds)}")
    if summary.not_recorded:
        click.echo(f"not recorded: {len(summary.not_recorded)} resources; recorded.json says which and why")
    click.echo(f"next: interlock ask --replay {folder} 'what is wrong?'")


@replay.command(
    epilog="\b\nExamples:\n"
    "  interlock replay diff ./before ./after\n"
    "  interlock replay diff ./before ./after --json"
)
@click.argument("first", metavar="A")
@click.argument("second", metavar="B")
@add_json_option
def diff(first: str, second: str, as_json: bool) -> None:
    """Compare the clusters of two replays: objects added, removed and changed from A to B.

    Anything that only one of them recorded is reported as not comparable. Long values are truncated; --json
    prints them in full.
    """
    import json

    from interlock.core.redaction import Redactor
    from interlock.replay.diff import diff_recordings, load_recorded_resources

    redactor = Redactor()
    with open_replay_folder(first) as first_folder, open_replay_folder(second) as second_folder:
        dumps = [_open_cluster_dump(folder) for folder in (first_folder, second_folder)]
        old_recording, new_recording = (load_recorded_resources(dump) for dump in dumps)
        cluster_diff = diff_recordings(
            old_recording, new_recording, lambda document: redactor.clean_value(document)[0]
        )
    for problem in (problem for dump in dumps for problem in dump.problems):
        click.echo(f"not read: {redactor.clean_text(problem)}", err=True)
    if as_json:
        click.echo(json.dumps(asdict(cluster_diff), ensure_ascii=False))
        return
    for line in _iter_diff_lines(cluster_diff):
        click.echo(redactor.clean_text(line))


def _open_cluster_dump(folder: Path) -> Dump:
    from interlock.replay.files.dump import Dump
    from interlock.replay.manifest import Replay

    manifest = Replay.load(folder)
    if manifest.cluster is None:
        raise BadInput(f"{folder} holds no cluster to compare", hint="name one in replay.yaml: cluster: DIR")
    return Dump.open(manifest.cluster)


def _iter_diff_lines(cluster_diff: Difference) -> Iterator[str]:
    yield from (f"+ {added_object}" for added_object in cluster_diff.added)
    yield from (f"- {removed_object}" for removed_object in cluster_diff.removed)
    for object_change in cluster_diff.changed:
        yield f"~ {object_change.object}"
        yield from (
            f"    {field_change.path}: {_truncate_to_one_line(field_change.old)} -> {_truncate_to_one_line(field_change.new)}"
            for field_change in object_change.fields
        )
    yield from (f"not comparable: {description}" for description in cluster_diff.not_comparable)
    counts = f"{len(cluster_diff.added)} added, {len(cluster_diff.removed)} removed, {len(cluster_diff.changed)} changed"
    yield f"{counts}, {len(cluster_diff.not_comparable)} not comparable"


def _truncate_to_one_line(value: str | None) -> str:
    """Escape the line breaks in a value, and replace the text past `MAX_VALUE_LENGTH` with "...".

    Return '' for None.
    """
    text = (value or "").replace("\n", "\\n")
    return text if len(text) <= MAX_VALUE_LENGTH else text[:MAX_VALUE_LENGTH] + "..."
