"""Calls the tools on real MLflow, Airflow and Feast, and follows a change back through real Gitea.

INSTALLED holds an environment for each server: `mlflow`, `airflow`, `feast` (pip) and `gitea` (conda-forge).
The REST registry of Feast runs with FastAPI 0.129, installed with `--no-deps`.
"""

from __future__ import annotations

import re
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import click
from pydantic import JsonValue

from evals.bench.report import Figure, report
from evals.platforms import servers
from interlock.agent.access.backends.model_aliases import poll_model_aliases
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.tools.analysis.changes.git_entries import GitJoiner
from interlock.tools.analysis.changes.model import Change, FieldChange
from interlock.tools.analysis.changes.time_budget import PlatformTimeBudget
from interlock.tools.sources.platforms.gitops import parse_argo_application

Outcomes = Iterator[bool]


def _connected(folder: Path, secret: str = "", **platform: JsonValue) -> AbstractContextManager[Runtime]:
    settings = Settings({"platforms": {"sources": {str(platform["kind"]): platform}}})
    return open_runtime(
        settings, principal=Principal("local:tester"), state_dir=folder / "state", cache_dir=folder / "cache", environment={"SECRET": secret}
    )  # fmt: skip


def _check_tool(runtime: Runtime, tool: str, name: str, pattern: str) -> bool:
    evidence = runtime.call_tool(tool, {"name": name})
    text = "\n".join([evidence.text, *evidence.limits])
    is_right = re.search(pattern, text, re.DOTALL) is not None
    click.echo(f"{'right' if is_right else 'WRONG'}  {tool} {name}\n{text}")
    return is_right


def _mlflow(installed: Path, folder: Path) -> Outcomes:
    with servers.mlflow(installed, folder) as client:
        url = str(client.base_url).partition("/api/")[0]
        with _connected(folder, kind="mlflow", url=url) as runtime:
            assert runtime.platforms
            registry, now = runtime.platforms.readable[0], datetime.now(UTC)
            check_versions = partial(_check_tool, runtime, "platform_versions", "fraud-scorer")
            yield check_versions(r"version 1, aliases champion")
            poll_model_aliases(runtime.store, registry, now - timedelta(minutes=2))
            client.post(
                "/registered-models/alias", json={"name": "fraud-scorer", "alias": "champion", "version": "2"}
            )
            poll_model_aliases(runtime.store, registry, now)
            yield check_versions(r"moved from version 1 to version 2 between")
            yield check_versions(r"version 2, aliases champion[^\n]*run \w{32}")
            yield check_versions(r"fraud-scorer version 3")
            yield _check_tool(runtime, "platform_runs", "fraud-tuning", r"fraud-tuning[^\n]*failed")


def _airflow(installed: Path, folder: Path) -> Outcomes:
    with (
        servers.airflow(installed, folder) as url,
        _connected(
            folder, servers.PASSWORD, kind="airflow", url=url, user="reader", secret_variable="SECRET"
        ) as runtime,
    ):
        check_runs = partial(_check_tool, runtime, "platform_runs")
        yield check_runs("fraud_nightly_training", r"failed.*fit.*merchant_risk has 100% nulls")
        yield check_runs("ledger_export", r"ledger_export is paused")


def _feast(installed: Path, folder: Path) -> Outcomes:
    with servers.feast(installed, folder) as url, _connected(folder, kind="feast", url=url) as runtime:
        for name in ("merchant_risk", "card_velocity"):
            yield _check_tool(runtime, "platform_runs", name, rf"{name}[^\n]*materialized until")


def _gitea(installed: Path, folder: Path) -> Outcomes:
    """For each way to merge: one sync brings the culprit, a later commit to the same application and two to others."""
    with servers.gitea(installed, folder) as client:
        token = client.post(
            "/users/release/tokens", json={"name": "reads", "scopes": ["read:repository"]}
        ).json()["sha1"]
        url = str(client.base_url).partition("/api/")[0]
        with _connected(
            folder, token, kind="gitea", url=url, repositories=["release/gitops"], secret_variable="SECRET"
        ) as runtime:
            assert runtime.platforms
            previous = servers.commit(client, "apps/fraud/deployment.yaml", "memory: 512Mi\n")
            for style, limit in (("squash", "64Mi"), ("merge", "48Mi"), ("rebase", "32Mi")):
                servers.commit(client, "apps/other/deployment.yaml", f"memory: {limit}\n")
                servers.commit(client, "apps/fraud/deployment.yaml", f"memory: {limit}\n", branch=style)
                number = servers.merge(client, style, style)
                servers.commit(client, "apps/fraud/README.md", style)
                revision = servers.commit(client, "apps/other/README.md", style)
                limits: list[str] = []
                joiner = GitJoiner(PlatformTimeBudget(runtime.platforms, limits), limits)
                field = FieldChange(path="memory", new=limit)
                change = Change(
                    kind="rollout", subject=_FRAUD, at=_SYNCED, fields=(field,), lines=("a rollout",)
                )
                application = parse_argo_application(_application(url, previous, revision), ())
                [entry], _ = joiner.link_changes_to_syncs(application, [change], [_FRAUD], _SYNCED, _SYNCED)
                named = (
                    [(each.pull_request, each.merged_by) for each in entry.origin.commits]
                    if entry.origin
                    else []
                )
                click.echo(
                    f"{'right' if named == [(number, 'release')] else 'WRONG'}  {style}: {entry.lines} {limits}"
                )
                yield named == [(number, "release")]
                previous = revision


_FRAUD, _SYNCED = ObjectRef("Deployment", "ml", "fraud"), datetime(2026, 1, 5, 10, tzinfo=UTC)


def _application(url: str, *revisions: str) -> KubeObject:
    source: JsonValue = {"repoURL": f"{url}/release/gitops.git", "path": "apps/fraud"}
    times = ("2026-01-04T10:00:00Z", "2026-01-05T10:00:00Z")
    history: JsonValue = [
        {"revision": each, "source": source, "deployStartedAt": at, "deployedAt": at}
        for each, at in zip(revisions, times, strict=True)
    ]
    kept: JsonValue = [{"kind": _FRAUD.kind, "namespace": _FRAUD.namespace, "name": _FRAUD.name}]
    return KubeObject(
        {
            "kind": "Application",
            "metadata": {"name": "fraud"},
            "status": {"history": history, "resources": kept},
        }
    )


_SERVERS: Mapping[str, Callable[[Path, Path], Outcomes]] = {
    "gitea": _gitea,
    "mlflow": _mlflow,
    "feast": _feast,
    "airflow": _airflow,
}


@click.command(help=__doc__)
@click.argument("installed", type=click.Path(exists=True, file_okay=False, path_type=Path, resolve_path=True))
@click.option(
    "--only", multiple=True, type=click.Choice(list(_SERVERS)), help="Only this server (repeatable)."
)
def main(installed: Path, only: tuple[str, ...]) -> None:
    """Run them one after the other."""
    figures = []
    for name in only or _SERVERS:
        with tempfile.TemporaryDirectory() as folder:
            outcomes = list(_SERVERS[name](installed, Path(folder)))
        figures.append(
            Figure(name, sum(outcomes), f"of {len(outcomes)} right", "all", "", holds=all(outcomes))
        )
    report(figures)
