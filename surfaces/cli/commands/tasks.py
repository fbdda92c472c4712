"""The `interlock tasks` commands, which show the enabled tasks and generate what a cluster needs for them."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import BadInput
from interlock.surfaces.cli.options import add_config_option

if TYPE_CHECKING:
    from interlock.approvals.tasks.catalogue import Task


@click.group()
def tasks() -> None:
    """Show and set up the reviewed Jobs that people may request."""


@tasks.command("list", epilog="\b\nExamples:\n  interlock tasks list")
@add_config_option
def list_tasks(config: Path | None) -> None:
    """Check the enabled tasks, and list them with their parameters."""
    from interlock.agent.access.backends.request_reads import list_source_rules
    from interlock.core.settings import load_settings

    enabled_tasks = _load_tasks(config)
    for task in enabled_tasks:
        if task.request:
            list_source_rules(load_settings(config), task.request.settings.source)
    click.echo("\n\n".join(task.render_text() for task in enabled_tasks))


@tasks.command("manifests", epilog="\b\nExamples:\n  interlock tasks manifests | kubectl apply -f -")
@add_config_option
@click.option("--cluster", default="", metavar="NAME", help="Only the tasks of this cluster.")
@click.option("--namespace", default="interlock", show_default=True, help="The namespace of --account.")
@click.option(
    "--account",
    default="interlock-approvals",
    show_default=True,
    help="The ServiceAccount that executes changes.",
)
def print_manifests(config: Path | None, cluster: str, namespace: str, account: str) -> None:
    """Print the tasks' accounts, the role that starts them, and their admission policy.

    Apply them again when a task's image, command, request or Secret changes. The policy needs Kubernetes 1.30.
    """
    import yaml

    from interlock.approvals.tasks.manifests import build_task_manifests

    manifests = build_task_manifests(_load_tasks(config, cluster), namespace=namespace, account=account)
    click.echo(yaml.safe_dump_all(manifests, sort_keys=False), nl=False)


def _load_tasks(config: Path | None, cluster: str = "") -> list[Task]:
    from interlock.approvals.settings import ApprovalsSettings
    from interlock.core.settings import load_settings

    catalogue = load_settings(config).get_section(ApprovalsSettings).task_catalogue
    enabled_tasks = [task for task in catalogue.load_all_tasks() if not cluster or task.can_run_in(cluster)]
    if not enabled_tasks:
        raise BadInput(
            "no task is enabled",
            hint="run `interlock init --tasks IMAGE`, or see `interlock manual guides/tasks`",
        )
    return enabled_tasks
