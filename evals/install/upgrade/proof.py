"""The command `install-upgrade`."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.install.lab import cache_option, create_home
from evals.install.upgrade import pods
from evals.install.upgrade.incident import check_incident
from evals.install.upgrade.installation import (
    RELEASE_COMMIT,
    Installation,
    load_release_image,
    prepare_installation,
)
from evals.install.upgrade.killed_replica import check_killed_replica
from evals.install.upgrade.model import ScriptedModel
from evals.install.upgrade.released_data import check_released_data, create_released_data
from evals.install.upgrade.shop import deploy_shop, send_alerts
from evals.lab.merges.score import node
from evals.lab.scenarios import LabError, load_app
from evals.result import current_result


@click.command()
@cache_option
@click.option(
    "--log-lines",
    "log_line_count",
    type=click.IntRange(200_000),
    default=300_000,
    show_default=True,
    help="The size of a day in the log store. A search scans the newest 100,000 lines.",
)
def main(cache: Path | None, log_line_count: int) -> int:
    """Upgrade 0.7.0 with its data, end an incident twice, and kill a replica. Needs root, buildah, debootstrap and Chromium."""
    result = current_result()
    result.model = "scripted"
    result.cases = f"upgraded from {RELEASE_COMMIT}; Slack and the forge are stand-ins"
    app = load_app("shop")
    try:
        with node(app, cache) as cluster:
            lab = create_home(app, cluster)
            load_release_image(lab)
            deploy_shop(lab)
            with prepare_installation(lab, ScriptedModel(), log_line_count) as installation:
                for figure in _check_upgrade(installation):
                    report([figure])
    except LabError as error:
        raise click.ClickException(str(error)) from None
    return int(not all(figure.holds for figure in result.figures))


def _check_upgrade(installation: Installation) -> Iterator[Figure]:
    installation.install_release()
    installation.lab.load_image()
    released_data = create_released_data(installation)
    installation.upgrade_release()
    yield from pods.measure_pods(installation.lab, "after the upgrade")
    yield from pods.check_upgrade_notes(installation)
    yield from check_released_data(installation, released_data)
    yield from pods.check_audit_log(installation, "after the upgrade")
    with send_alerts(installation.lab, installation.prometheus_port):
        yield from pods.check_doctor(installation)
        yield from check_incident(installation)
    yield from pods.check_draft(installation)
    yield from check_killed_replica(installation)
    yield from pods.measure_pods(installation.lab, "after the questions")
    yield from pods.check_sql_memory_limit(installation)
    yield from pods.check_audit_log(installation, "after the kill")
    yield from pods.check_processes(installation.lab)
