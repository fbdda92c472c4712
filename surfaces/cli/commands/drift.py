"""`interlock drift`: reports differences between code and cluster without using a model."""

from __future__ import annotations

import json
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import format_unread
from interlock.surfaces.cli.options import add_config_option, add_json_option, open_cli_runtime

if TYPE_CHECKING:
    from pydantic import JsonValue


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock drift ./deploy/prod\n"
    "  interlock drift -f deploy/api.yaml -n shop\n"
    "  interlock drift ./charts/api --release ledger --values values-prod.yaml -n shop\n"
    "  interlock drift ./deploy --beside --exit-code"
)
@click.argument("folder", metavar="DIR", required=False, type=click.Path(path_type=Path))
@click.option(
    "-f", "--file", type=click.Path(path_type=Path), metavar="FILE", help="Compare a single manifest."
)
@click.option(
    "-n",
    "--namespace",
    default="",
    help="Only this namespace; it also applies to manifests that have no namespace.",
)
@click.option(
    "--beside", is_flag=True, help="Also list objects that have the code's labels but are not in the code."
)
@click.option("--release", default="", metavar="NAME", help="The chart's release name.")
@click.option(
    "--values",
    multiple=True,
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    metavar="FILE",
    help="A values file for the chart, as for helm (repeatable).",
)
@click.option("--exit-code", is_flag=True, help="Exit with 1 when anything differs or could not be compared.")
@click.option("--replay", metavar="DIR", help="Compare with a recorded cluster.")
@click.option("--cluster", default="", help="Name of a configured cluster (default: the default cluster).")
@click.option(
    "--cluster-url",
    metavar="URL",
    help="URL of a cluster API that needs no credentials, such as kubectl proxy.",
)
@add_config_option
@add_json_option
def drift(
    folder: Path | None,
    file: Path | None,
    namespace: str,
    beside: bool,
    release: str,
    values: tuple[Path, ...],
    exit_code: bool,
    replay: str | None,
    cluster: str,
    cluster_url: str | None,
    config: Path | None,
    as_json: bool,
) -> None:
    """Compare manifests, a kustomization or a chart with the cluster.

    Argo CD's, Flux's and Helmfile's settings apply, unless --values or --release is given. Only fields that the code sets and fields that were set by hand are compared.
    """
    from interlock.surfaces.cli.live_status import show_work_progress
    from interlock.tools.iac.drift.iac_drift import TypedPaths

    root, path = _resolve_drift_root_and_path(folder, file, values)
    chart_arguments: dict[str, JsonValue] = {
        "release": release,
        "values": [str(values_file.resolve().relative_to(root.resolve())) for values_file in values],
    }
    click.echo("comparing with the cluster", err=True)
    with (
        open_cli_runtime(config=config, replay=replay, cluster_url=cluster_url, knowledge=(root,)) as runtime,
        show_work_progress(),
    ):
        runner = runtime.calls(runtime.principal, "")
        runner.add_backend(TypedPaths())
        evidence = runner.call_tool(
            "iac_drift",
            {"path": path, "namespace": namespace, "beside": beside, "cluster": cluster, **chart_arguments},
        )
    if as_json:
        click.echo(json.dumps({"report": evidence.data, "limits": list(evidence.limits), "ref": evidence.id}))
    else:
        for line in evidence.text.splitlines():
            click.echo(line)
        for limit in evidence.limits:
            click.echo(format_unread(limit))
    report = evidence.data if isinstance(evidence.data, dict) else {}
    if exit_code and (report.get("objects") or report.get("not_compared")):
        raise click.exceptions.Exit(1)


def _resolve_drift_root_and_path(
    folder: Path | None, file: Path | None, values_files: tuple[Path, ...]
) -> tuple[Path, str]:
    """Return the root folder to read, and the path inside it to compare.

    Raises BadInput unless exactly one of `folder` and `file` is given and exists as such.
    """
    from interlock.tools.iac.drift.code.folder_files import find_drift_root

    if (folder is None) == (file is None):
        raise BadInput("give a folder, or -f FILE", hint="interlock drift ./deploy")
    target = folder or file or Path()
    if not target.exists() or target.is_dir() != (folder is not None):
        raise BadInput(f"{target} is no {'folder' if folder else 'file'}")
    absolute_target = target.resolve()
    root = find_drift_root(absolute_target if folder else absolute_target.parent, values_files)
    return (target, ".") if root == absolute_target else (root, absolute_target.relative_to(root).as_posix())
