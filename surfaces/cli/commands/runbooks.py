"""The `interlock runbooks` commands, which find faulty pages, outdated pages, and questions that no page
answered.

They also draft a page from a solved incident.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from interlock.core.errors import InterlockError
from interlock.surfaces.cli.options import (
    RuntimeOptions,
    add_config_option,
    add_data_source_options,
    add_json_option,
    open_cli_runtime,
)

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.tools.knowledge.runbook_lint.gaps import Gap
    from interlock.tools.knowledge.runbook_lint.model import AlertRule, FolderContents, LintReport

FINDINGS_EXIT_CODE = 1


@click.group()
def runbooks() -> None:
    """Check and maintain the runbooks. Exit code 0: no findings, 1: something needs fixing."""


@runbooks.command(
    epilog="\b\nExamples:\n"
    "  interlock runbooks lint --knowledge ./runbooks\n"
    "  interlock runbooks lint --knowledge ./runbooks --knowledge ./alert-rules --json\n"
    "  interlock runbooks lint --replay demo"
)
@add_data_source_options
@add_json_option
def lint(
    source: RuntimeOptions,
    as_json: bool,
) -> int:
    """Find alerts without a page, pages without owner or review, dead links, commands that no longer exist.

    Commands in fenced code blocks are checked against the help of the installed kubectl, terraform, helm and
    git; they are never run. If you have no runbook folder of your own, the shipped runbooks are checked.
    """
    from interlock.approvals.registry import load_all_actions
    from interlock.core.settings.load import resolve_cache_dir
    from interlock.tools.knowledge.runbook_lint.commands import CHECKED_PROGRAMS
    from interlock.tools.knowledge.runbook_lint.lint import lint_runbooks
    from interlock.tools.knowledge.runbook_lint.programs import open_program_manuals

    with source.open_runtime() as runtime:
        folders = _load_runbook_folders(runtime)
        monitors, skipped_checks = _fetch_monitors_as_alert_rules(runtime)
    click.echo(f"- {len(folders.pages)} pages; asking programs for their help", err=True)
    with open_program_manuals(CHECKED_PROGRAMS, resolve_cache_dir(os.environ)) as program_manuals:
        report = lint_runbooks(
            folders, program_manuals, actions=frozenset(load_all_actions()), monitors=monitors
        )
    return _print_lint_report(report, skipped_checks, as_json=as_json)


@runbooks.command(
    epilog="\b\nExamples:\n"
    "  interlock runbooks stale --knowledge ./runbooks --days 90\n"
    "  interlock runbooks stale --knowledge ./runbooks --replay demo --json"
)
@click.option(
    "--days", default=180, show_default=True, type=click.IntRange(1), help="How long a review stays valid."
)
@add_data_source_options
@add_json_option
def stale(
    days: int,
    source: RuntimeOptions,
    as_json: bool,
) -> int:
    """Find pages whose review is overdue, or that refer to deleted objects or to files changed since the review.

    Objects are looked up only with --replay or --cluster-url. File changes are detected only if the page is
    in a Git clone.
    """
    from interlock.tools.knowledge.runbook_lint.programs import read_last_commit_date
    from interlock.tools.knowledge.runbook_lint.staleness import find_stale_runbooks

    with source.open_runtime() as runtime:
        folders = _load_runbook_folders(runtime)
        cluster_objects, skipped_checks = (
            _list_cluster_objects_by_kind(runtime) if source.replay or source.cluster_url else (None, [])
        )
        today = runtime.clock.now().date()
    return _print_lint_report(
        find_stale_runbooks(
            folders,
            today,
            max_age_days=days,
            cluster_objects=cluster_objects,
            get_last_change=read_last_commit_date,
        ),
        skipped_checks,
        as_json=as_json,
    )


@runbooks.command(
    epilog="\b\nExamples:\n  interlock runbooks gaps\n  interlock runbooks gaps --json | jq '.gaps[0]'"
)
@add_config_option
@add_json_option
def gaps(config: Path | None, as_json: bool) -> int:
    """List gaps in the runbooks.

    These are your questions that no page answered well, most frequent first, and incidents that were resolved
    without a page. `interlock runbooks draft` writes a page from such an incident.
    """
    from interlock.surfaces.knowledge import find_knowledge_gaps, find_solved_incidents_without_runbook

    with open_cli_runtime(config=config) as runtime:
        gap_groups, question_count = find_knowledge_gaps(runtime, runtime.principal)
        solved_incidents = find_solved_incidents_without_runbook(runtime, runtime.principal)
    if as_json:
        rows = [{"count": gap.count, "questions": list(dict.fromkeys(gap.questions))} for gap in gap_groups]
        incidents = [{"id": incident.id, "title": incident.title} for incident in solved_incidents]
        click.echo(json.dumps({"gaps": rows, "asked": question_count, "incidents": incidents}))
    else:
        _print_runbook_gaps(gap_groups, question_count)
        for incident in solved_incidents:
            click.echo(
                f"solved without a page: {incident.title}; `interlock runbooks draft {incident.id}` writes one"
            )
    return FINDINGS_EXIT_CODE if gap_groups or solved_incidents else 0


@runbooks.command(
    epilog="\b\nExample:\n  interlock runbooks draft inc_1f0c9a52 > runbooks/checkout-error-rate-high.md"
)
@click.argument("id")
@add_config_option
def draft(id: str, config: Path | None) -> None:
    """Draft a runbook page from a resolved incident, for a pull request.

    The output is Markdown built from stored data: the alerts, the cause and what was done. Anything that was
    not recorded is marked TODO.
    """
    from interlock.agent.incidents.client import IncidentClient
    from interlock.surfaces.runbook_draft import render_runbook_draft
    from interlock.surfaces.serve_settings import ServeSettings

    with open_cli_runtime(config=config) as runtime:
        postmortem = IncidentClient(runtime).build_postmortem(runtime.principal, id)
        link_hosts = runtime.settings.get_section(ServeSettings).link_hosts
    click.echo(render_runbook_draft(postmortem, link_hosts), nl=False)


def _load_runbook_folders(runtime: Runtime) -> FolderContents:
    """Load the runbook folders that were named or configured, or the shipped runbooks if there are none."""
    from interlock.surfaces.knowledge import read_visible_runbook_folders

    folders, read_problems = read_visible_runbook_folders(runtime, runtime.principal)
    for problem in read_problems:
        click.echo(f"not checked: {problem}", err=True)
    return folders


def _fetch_monitors_as_alert_rules(runtime: Runtime) -> tuple[list[AlertRule], list[str]]:
    """Fetch the monitors of the monitoring system, as alert rules that need a runbook page.

    Also return a message if the monitors could not be listed.
    """
    from interlock.core.formats.json_view import view_json
    from interlock.tools.knowledge.runbook_lint.model import AlertRule

    try:
        data = runtime.call_tool("monitors_list", {}).data
    except InterlockError as error:
        return [], [f"monitors: {error.message}"]
    rows = view_json(data).get_children("rows")
    return [AlertRule(row.get_text("name"), "monitors") for row in rows], []


def _list_cluster_objects_by_kind(runtime: Runtime) -> tuple[dict[str, set[tuple[str, str]]], list[str]]:
    """List the cluster's objects of the kinds that runbook pages can name, up to 1000 per kind.

    Each object is a (namespace, name) pair. A kind that cannot be listed is left out. The second return value
    has a message for each such kind.
    """
    from interlock.core.formats.json_view import view_json
    from interlock.tools.knowledge.runbook_lint.staleness import RESOURCE_BY_KIND_ALIAS

    objects: dict[str, set[tuple[str, str]]] = {}
    skipped_checks: list[str] = []
    for kind in sorted({*RESOURCE_BY_KIND_ALIAS.values(), "namespaces"}):
        try:
            data = runtime.call_tool("kubernetes_list", {"kind": kind, "limit": 1000}).data
        except InterlockError as error:
            skipped_checks.append(f"{kind}: {error.message}")
            continue
        listing = view_json(data)
        if listing.get_bool("complete") is False:
            skipped_checks.append(f"{kind}: not all of them could be listed")
            continue
        objects[kind] = {
            (row.get_text("namespace"), row.get_text("name")) for row in listing.get_children("rows")
        }
    return objects, skipped_checks


def _print_lint_report(report: LintReport, skipped_checks: Sequence[str], *, as_json: bool) -> int:
    unchecked = [*skipped_checks, *report.unchecked]
    if as_json:
        rows = [
            {
                "check": finding.check,
                "page": finding.page,
                "line": finding.line,
                "message": finding.message,
                "hint": finding.hint,
            }
            for finding in report.findings
        ]
        click.echo(
            json.dumps({"findings": rows, "not_checked": unchecked, "looked_at": report.checked_counts})
        )
    else:
        for finding in report.findings:
            location = f"{finding.page}:{finding.line}" if finding.line else finding.page
            hint = f" ({finding.hint})" if finding.hint else ""
            click.echo(f"{location}: {finding.check}: {finding.message}{hint}")
        for text in unchecked:
            click.echo(f"not checked: {text}")
        checked_summary = ", ".join(f"{count} {label}" for label, count in report.checked_counts.items())
        click.echo(f"{len(report.findings) or 'no'} findings in {checked_summary}")
    return FINDINGS_EXIT_CODE if report.findings else 0


def _print_runbook_gaps(gaps: Sequence[Gap], question_count: int) -> None:
    for gap in gaps:
        click.echo(f"{gap.count:4}  {gap.questions[-1]}")
        for similar_question in list(
            dict.fromkeys(question for question in gap.questions if question != gap.questions[-1])
        )[:3]:
            click.echo(f"      like: {similar_question}")
    if not question_count:
        click.echo("nothing was asked yet; gaps are read from what `interlock ask` stores")
    elif not gaps:
        click.echo(f"none of {question_count} questions was left without a good page")
