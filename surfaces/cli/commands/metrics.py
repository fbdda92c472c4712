"""The `interlock metrics` commands, which show the values, alerts and scrape targets of the configured metric
stores.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from functools import wraps
from math import ceil
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.cli.duration import DurationInMinutes
from interlock.surfaces.cli.options import (
    add_config_option,
    add_json_option,
    add_replay_option,
    open_cli_runtime,
)

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from pydantic import JsonValue

    from interlock.core.evidence.model import Evidence

svg_option = click.option(
    "--svg", type=click.Path(dir_okay=False, writable=True), metavar="FILE", help="Also write a chart."
)


@dataclass(frozen=True)
class MetricStoreOptions:
    """The options that select the metric store."""

    source: str
    cluster: str
    replay: str | None
    config: Path | None

    def call_tool(self, tool: str, args: dict[str, JsonValue]) -> Evidence:
        with open_cli_runtime(config=self.config, replay=self.replay) as runtime:
            return runtime.call_tool(tool, {**args, "source": self.source, "cluster": self.cluster})


def add_metric_store_options(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options `--source`, `--cluster`, `--replay`, `--config` and `--json` to a command.

    The command receives the first four as `store`.
    """

    @wraps(command)
    def call_with_store(
        source: str, cluster: str, replay: str | None, config: Path | None, **other_options: object
    ) -> None:
        command(store=MetricStoreOptions(source, cluster, replay, config), **other_options)

    source_option = click.option(
        "--source", default="", metavar="NAME", help="The metric store (see metrics.sources)."
    )
    cluster_option = click.option("--cluster", default="", metavar="NAME", help="The cluster to query.")
    decorated = source_option(cluster_option(call_with_store))
    return add_json_option(add_config_option(add_replay_option(decorated)))


class MetricsCommandGroup(click.Group):
    """A command group that adds a command for each predefined metric question, such as `error-rate`."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """List the registered commands, then the predefined metric questions."""
        from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS

        return [*super().list_commands(ctx), *QUESTIONS]

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Return the registered command or the question command with this name, or None."""
        from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS

        registered_command = super().get_command(ctx, cmd_name)
        return registered_command or (
            _build_question_command(cmd_name, QUESTIONS[cmd_name].title) if cmd_name in QUESTIONS else None
        )


@click.group(
    cls=MetricsCommandGroup,
    epilog="\b\nExamples:\n"
    "  interlock metrics error-rate checkout-api\n"
    "  interlock metrics memory --namespace shop\n"
    "  interlock metrics gpu embedding-worker --since 1d\n"
    "  interlock metrics query 'sum by (pod) (rate(http_requests_total[5m]))' --since 3h\n"
    "  interlock metrics alerts --namespace shop\n"
    "  interlock metrics find gpu memory\n"
    "  interlock metrics targets",
)
def metrics() -> None:
    """Query Prometheus, Thanos, Mimir or VictoriaMetrics."""


@metrics.command(
    epilog="\b\nExamples:\n"
    "  interlock metrics query up\n"
    "  interlock metrics query 'sum by (code) (rate(http_requests_total[5m]))' --since 1d --step 600\n"
    "  interlock metrics query up --since 1h --svg up.svg"
)
@click.argument("promql")
@click.option(
    "--since",
    type=DurationInMinutes(),
    default=0,
    metavar="TIME",
    help="Over the last 30m, 3h, 2d or 1w (default: now).",
)
@click.option(
    "--step",
    type=click.IntRange(1),
    default=None,
    metavar="SECONDS",
    help="Interval between two values (default: chosen to fit the time range).",
)
@svg_option
@add_metric_store_options
def query(
    promql: str, since: float, step: int | None, svg: str | None, store: MetricStoreOptions, as_json: bool
) -> None:
    """Run a PromQL query. An invalid query is refused with the position of the error."""
    tool_args: dict[str, JsonValue] = {"query": promql, "minutes": ceil(since), "step": step or 0}
    _print_time_series(store.call_tool("metrics_query", tool_args), svg, as_json=as_json)


@metrics.command(epilog="\b\nExample:\n  interlock metrics alerts --namespace shop")
@click.option("-n", "--namespace", default="", help="Only alerts about this namespace.")
@click.option("--contains", default="", metavar="TEXT", help="Only alerts that contain this text.")
@add_metric_store_options
def alerts(namespace: str, contains: str, store: MetricStoreOptions, as_json: bool) -> None:
    """List the active alerts, and who silenced each silenced one."""
    tool_args: dict[str, JsonValue] = {"namespace": namespace, "contains": contains}
    _print_table_evidence(store.call_tool("alerts_list", tool_args), as_json=as_json)


@metrics.command(epilog="\b\nExample:\n  interlock metrics find http duration")
@click.argument("words", nargs=-1)
@add_metric_store_options
def find(words: tuple[str, ...], store: MetricStoreOptions, as_json: bool) -> None:
    """Find metrics by keywords in their name or help text."""
    _print_table_evidence(store.call_tool("metrics_find", {"words": " ".join(words)}), as_json=as_json)


@metrics.command(epilog="\b\nExample:\n  interlock metrics targets --all")
@click.option("--all", "everything", is_flag=True, help="Also list healthy targets.")
@add_metric_store_options
def targets(everything: bool, store: MetricStoreOptions, as_json: bool) -> None:
    """List the targets that the metric store cannot scrape."""
    _print_table_evidence(store.call_tool("metrics_targets", {"everything": everything}), as_json=as_json)


def _build_question_command(name: str, title: str) -> click.Command:
    """Build the command that measures one predefined metric question, such as `error-rate`."""

    @click.command(
        name,
        help=f"Measure: {title}. Without NAME all are compared, the highest first.",
        short_help=f"{capitalize_sentence(title)}.",
        epilog=f"\b\nExamples:\n  interlock metrics {name} checkout-api --namespace shop\n  interlock metrics {name} --since 1d",
    )
    @click.argument("workload", metavar="[NAME]", default="")
    @click.option("-n", "--namespace", default="", help="The object's namespace (default: any).")
    @click.option(
        "--since",
        type=DurationInMinutes(),
        default="3h",
        show_default=True,
        metavar="TIME",
        help="How far back the values go.",
    )
    @svg_option
    @add_metric_store_options
    def measure(
        workload: str, namespace: str, since: float, svg: str | None, store: MetricStoreOptions, as_json: bool
    ) -> None:
        tool_args: dict[str, JsonValue] = {
            "question": name,
            "name": workload,
            "namespace": namespace,
            "minutes": ceil(since),
        }
        _print_time_series(store.call_tool("metrics_measure", tool_args), svg, as_json=as_json)

    return measure


def _print_table_evidence(evidence: Evidence, *, as_json: bool) -> None:
    if as_json:
        click.echo(json.dumps({"data": evidence.data, "limits": list(evidence.limits)}))
        return
    click.echo(evidence.text)
    _print_evidence_limits(evidence)


def _print_time_series(evidence: Evidence, svg_path: str | None, *, as_json: bool) -> None:
    """Print the text of a metrics result, with a sparkline before each series that has several points.

    With `as_json`, print JSON instead. If `svg_path` is given and the result has values over time, also write
    a chart to that file.
    """

    from interlock.core.formats.json_view import view_json
    from interlock.tools.sources.metrics.chart import parse_series_points, render_chart_svg, render_sparkline

    result_view = view_json(evidence.data)
    if svg_path:
        svg_markup = render_chart_svg(result_view)
        if svg_markup:
            Path(svg_path).write_text(svg_markup)
        click.echo(
            f"wrote {svg_path}" if svg_markup else "no chart: it takes values over a time, see --since",
            err=True,
        )
    if as_json:
        _print_table_evidence(evidence, as_json=True)
        return
    start, end = result_view.get_time("start"), result_view.get_time("end")
    rows = result_view.get_children("series")
    for line in evidence.text.split("\n"):
        row = next((series for series in rows if line.startswith(f"{series.get_text('name')}: ")), None)
        points = parse_series_points(row) if row else ()
        if start and end and len(points) > 1:
            click.secho(render_sparkline(points, start.timestamp(), end.timestamp()), fg="cyan", nl=False)
            click.echo("  ", nl=False)
        click.echo(line)
    _print_evidence_limits(evidence)


def _print_evidence_limits(evidence: Evidence) -> None:
    for limit in evidence.limits:
        click.echo(f"limit: {limit}", err=True)
