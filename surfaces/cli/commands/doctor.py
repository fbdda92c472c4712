"""`interlock doctor`: reports which components work, which do not, and how to fix them."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import click

from interlock.core.errors import InterlockError
from interlock.surfaces.cli.options import RuntimeOptions, add_data_source_options, add_json_option

if TYPE_CHECKING:
    from interlock.agent.health import Health

_STATE_COLOURS = {"ok": "green", "warn": "yellow", "fail": "red"}


@click.command(epilog="\b\nExamples:\n  interlock doctor\n  interlock doctor --replay demo --json")
@add_data_source_options
@add_json_option
def doctor(
    source: RuntimeOptions,
    as_json: bool,
) -> None:
    """Check the settings and every connection.

    It checks the database, the audit log, the model, the clusters, each source and Slack. The exit code is 1 if a
    check fails.
    """
    health_findings = _run_health_checks(source)
    for finding in health_findings:
        if as_json:
            row = {
                "name": finding.name,
                "state": finding.state,
                "detail": finding.detail,
                "hint": finding.hint,
            }
            click.echo(json.dumps(row))
            continue
        click.secho(f"{finding.state:4} ", fg=_STATE_COLOURS[finding.state], nl=False)
        click.echo(f"{finding.name}: {finding.detail}")
        if finding.hint:
            click.echo(f"     hint: {finding.hint}")
    failed_checks = [finding.name for finding in health_findings if finding.state == "fail"]
    if failed_checks:
        raise InterlockError(f"unhealthy: {', '.join(failed_checks)}")


def _run_health_checks(runtime_options: RuntimeOptions) -> list[Health]:
    """Run the health checks and return their findings.

    If the policy bundle prevents the runtime from opening, run the checks without it and report its error.
    The checks of Slack and of shared keys are then skipped.
    """
    from interlock.agent.doctor.plan_trials import finish_plan_trials
    from interlock.surfaces.health import collect_health_findings

    try:
        with runtime_options.open_runtime() as runtime, finish_plan_trials():
            return collect_health_findings(runtime, ask_models=True)
    except InterlockError as error:
        from interlock.agent.doctor.checks import run_health_checks

        # If the policy bundle was not the cause, this attempt fails too.
        with runtime_options.open_runtime_without_policy() as runtime:
            return run_health_checks(runtime, policy_error=error)
