"""`interlock doctor`: reports which components work, which do not, and how to fix them."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

import click

from interlock.core.errors import InterlockError
from interlock.surfaces.cli.options import RuntimeOptions, add_data_source_options, add_json_option

if TYPE_CHECKING:
    from interlock.agent.health import Health
    from interlock.agent.runtime import Runtime

_STATE_COLOURS = {"ok": "green", "warn": "yellow", "fail": "red"}


@click.command(epilog="\b\nExamples:\n  interlock doctor\n  interlock doctor --replay demo --json")
@add_data_source_options
@click.option(
    "--investigate",
    is_flag=True,
    help="Also let your model investigate the demo and answer a follow-up about its code. This costs up to 20 model calls.",
)
@add_json_option
def doctor(
    source: RuntimeOptions,
    as_json: bool,
    investigate: bool,
) -> None:
    """Check the settings and every connection.

    It checks the database, the audit log, the model, the clusters, each source and Slack. The exit code is 1 if a
    check fails.
    """
    health_findings = _run_health_checks(source)
    if investigate:
        health_findings += _run_demo_investigation(source, health_findings)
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


def _run_demo_investigation(runtime_options: RuntimeOptions, earlier_findings: list[Health]) -> list[Health]:
    """Investigate the demo, if the first model has passed its probe and so the policy allows it."""
    from interlock.agent.health import Health
    from interlock.surfaces.cli.demo_investigation import CHECK_NAME, investigate_demo

    try:
        with runtime_options.open_runtime() as runtime:
            probe_states = [finding.state for finding in earlier_findings if finding.name == "model"]
            if not runtime.limits.model or probe_states[:1] != ["ok"]:
                return [
                    Health(CHECK_NAME, "fail", "not run: it needs a language model that passes its check")
                ]
            with _open_temporary_demo(runtime) as demo_runtime:
                return investigate_demo(runtime, demo_runtime)
    except InterlockError as error:
        return [Health(CHECK_NAME, "fail", error.message, error.hint or "")]


@contextmanager
def _open_temporary_demo(runtime: Runtime) -> Iterator[Runtime]:
    from tempfile import TemporaryDirectory

    from interlock.surfaces.cli.demo_investigation import build_trial_agent_section
    from interlock.surfaces.demo.runtime import open_demo_runtime

    flags = {"agent": build_trial_agent_section(runtime.limits)}
    with TemporaryDirectory(prefix="interlock-doctor-") as state_dir:
        environment = {**os.environ, "INTERLOCK_STATE_DIR": state_dir}
        with open_demo_runtime(flags, environment=environment) as demo_runtime:
            yield demo_runtime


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
