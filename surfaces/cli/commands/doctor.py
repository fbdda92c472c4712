"""`interlock doctor`: reports which components work, which do not, and how to fix them."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.agent.health import Health
from interlock.core.errors import BadInput, InterlockError
from interlock.surfaces.cli.options import RuntimeOptions, add_data_source_options, add_json_option

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.agent.setup.doctor.upgrade_notes import ReleaseNotes
    from interlock.core.settings import Settings

_STATE_COLOURS = {"ok": "green", "warn": "yellow", "fail": "red"}


@click.command(
    epilog="\b\nExamples:\n  interlock doctor\n  interlock doctor --replay demo --json\n"
    "  interlock doctor --test-alert\n  interlock doctor --since 0.3.0\n  interlock doctor --report report.md"
)
@add_data_source_options
@click.option(
    "--investigate",
    is_flag=True,
    help="Also let your model investigate the demo and answer a follow-up about its code. This costs up to 20 model calls.",
)
@click.option(
    "--test-alert",
    "sends_test_alert",
    is_flag=True,
    help="Also triage a marked test alert, post it to alerts.channel, and check the model's cache and closing call."
    " It opens no incident.",
)
@click.option(
    "--report",
    "report_path",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Also write a report for a bug ticket. It has no secrets, people, addresses or values of settings.",
)
@click.option(
    "--since",
    metavar="VERSION",
    help="Show the notes for an upgrade from this version. By default, the database tells the version.",
)
@click.option("--dismiss-notes", is_flag=True, help="Show the upgrade notes for the last time.")
@add_json_option
def doctor(
    source: RuntimeOptions,
    as_json: bool,
    investigate: bool,
    report_path: Path | None,
    since: str | None,
    dismiss_notes: bool,
    sends_test_alert: bool = False,
) -> None:
    """Check the settings and every connection.

    It checks the database, the audit log, the model, Slack and the sandbox, and reads from each cluster and source.
    After an upgrade, it shows the notes that apply to your settings. The exit code is 1 if a check fails.
    """
    from interlock.agent.setup.doctor.upgrade_notes import list_releases_after_version
    from interlock.core.settings import Settings

    releases = list_releases_after_version(since) if since else None
    try:
        health_findings, settings = _run_health_checks(source, releases, dismiss_notes=dismiss_notes)
    except InterlockError as error:
        _write_report(report_path, [Health("start", "fail", "", cause=type(error).__name__)], Settings({}))
        raise
    if investigate:
        health_findings += _run_demo_investigation(source, health_findings)
    if sends_test_alert:
        health_findings += _run_alert_trial(source)
    _print_findings(health_findings, as_json=as_json)
    _write_report(report_path, health_findings, settings)
    failed_checks = [finding.name for finding in health_findings if finding.state == "fail"]
    if failed_checks:
        raise InterlockError(f"unhealthy: {', '.join(dict.fromkeys(failed_checks))}")


def _print_findings(findings: list[Health], *, as_json: bool) -> None:
    for finding in findings:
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


def _write_report(path: Path | None, findings: list[Health], settings: Settings) -> None:
    if path is None:
        return
    from interlock.agent.setup.doctor.report import render_bug_report

    report = render_bug_report(findings, settings)
    try:
        path.write_text(report, encoding="utf-8")
    except OSError as error:
        hint = "name a file in a folder that can be written; in a pod, that is /tmp"
        raise BadInput(f"cannot write {path}: {error.strerror}", hint=hint) from None
    click.echo(f"wrote the report to {path}", err=True)


def _list_upgrade_notes(runtime: Runtime, releases: list[ReleaseNotes] | None) -> list[Health]:
    """Without `releases`, take those whose notes the database records as unread."""
    from interlock.agent.setup.doctor.upgrade_notes import list_unread_releases, select_upgrade_notes
    from interlock.core.store.earlier_revision import read_dismissed_version, read_earlier_revision

    if releases is not None:
        return select_upgrade_notes(releases, runtime.settings)
    if runtime.store_problem or runtime.demo:
        return []
    with runtime.store.read() as connection:
        releases = list_unread_releases(read_earlier_revision(connection), read_dismissed_version(connection))
    notes = select_upgrade_notes(releases, runtime.settings)
    if notes:
        hint = "when you have acted on them, run `interlock doctor --dismiss-notes`"
        notes.append(Health("upgrade", "ok", "these notes were chosen by your settings", hint))
    return notes


def _describe_missing_database(runtime: Runtime, config: Path | None, findings: list[Health]) -> list[Health]:
    """Do not name the temporary database on which the checks run until a real one exists."""
    from interlock.core.settings import load_settings
    from interlock.core.settings.load import resolve_state_dir
    from interlock.surfaces.cli.state_folder import find_database_file

    if runtime.demo or runtime.state_dir == resolve_state_dir(os.environ):
        return findings
    database_file = find_database_file(load_settings(config))
    detail_by_name = {
        "store": f"no database yet; the first question creates {database_file}",
        "record": "no records yet",
    }
    return [
        Health(finding.name, "ok", detail_by_name[finding.name])
        if finding.name in detail_by_name and finding.state == "ok"
        else finding
        for finding in findings
    ]


def _run_demo_investigation(runtime_options: RuntimeOptions, earlier_findings: list[Health]) -> list[Health]:
    """Investigate the demo, if the first model has passed its probe and so the policy allows it."""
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


def _run_alert_trial(runtime_options: RuntimeOptions) -> list[Health]:
    from interlock.surfaces.cli.alert_trial import CHECK_NAME, run_alert_trial

    click.echo("Triaging a test alert. With a language model, this can take a minute.", err=True)
    findings = []
    try:
        with runtime_options.open_runtime() as runtime:
            for finding in run_alert_trial(runtime):
                findings.append(finding)
    except InterlockError as error:
        findings.append(Health(CHECK_NAME, "fail", error.message, error.hint or ""))
    return findings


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


def _run_health_checks(
    runtime_options: RuntimeOptions, releases: list[ReleaseNotes] | None, *, dismiss_notes: bool
) -> tuple[list[Health], Settings]:
    """Run the health checks. Return their findings with the upgrade notes, and the settings.

    If the policy bundle prevents the runtime from opening, run the checks without it and report its error.
    The checks of Slack and of shared keys are then skipped.
    """
    from interlock.agent.setup.doctor.plan_trials import finish_plan_trials
    from interlock.core.store.earlier_revision import dismiss_upgrade_notes
    from interlock.surfaces.health import collect_health_findings

    try:
        with runtime_options.open_runtime() as runtime, finish_plan_trials():
            findings = collect_health_findings(runtime, ask_models=True)
            findings = _describe_missing_database(runtime, runtime_options.config, findings)
            findings += _list_upgrade_notes(runtime, releases)
            if dismiss_notes and not runtime.store_problem:
                with runtime.store.write() as connection:
                    dismiss_upgrade_notes(connection)
            return findings, runtime.settings
    except InterlockError as error:
        from interlock.agent.setup.doctor.checks import run_health_checks

        # If the policy bundle was not the cause, this attempt fails too.
        with runtime_options.open_runtime_without_policy() as runtime:
            findings = run_health_checks(runtime, policy_error=error)
            return findings + _list_upgrade_notes(runtime, releases), runtime.settings
