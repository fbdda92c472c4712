"""Reports the cloud resource of an alert, from the typed report of its account."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from interlock.agent.investigation.calls import CompletedCall
from interlock.agent.investigation.cloud import CLOUD_TOOL
from interlock.agent.investigation.reader import Reader
from interlock.agent.report.reply import Reply, Section, Statement
from interlock.core.text.wording import format_count, format_name_list, format_time_of_day
from interlock.tools.sources.cloud.model import AccountReport, ResourceChange
from interlock.tools.sources.cloud.reader import parse_account_reports

_MINUTES = 24 * 60


def describe_cloud_resource(resource_id: str, reader: Reader) -> Reply | None:
    """Return None if no account has the resource."""
    call = reader.calls.call_tool(CLOUD_TOOL, minutes=_MINUTES, name=resource_id)
    reports = parse_account_reports(call.evidence.data if call.evidence else None)
    if not any(report.resources for report in reports):
        return None
    report = max(reports, key=lambda candidate: (len(candidate.resources), len(candidate.parts)))
    sections = tuple(
        Section(account.heading, tuple(map(call.build_fact, account.list_lines()[1:]))) for account in reports
    )
    return Reply(
        (*_describe_state(report, call), *_describe_changes(report, call, reader.now)), sections=sections
    )


def _describe_state(report: AccountReport, call: CompletedCall) -> Sequence[Statement]:
    resources = report.resources
    if report.group or len(resources) != 1:
        names = format_name_list([resource.name for resource in resources]) or "no resources"
        overview = f"{f'Resource group {report.group}' if report.group else report.source} has {names}."
    else:
        overview = f"{resources[0].kind} {resources[0].name} is {resources[0].state or 'there'}."
    problem = next((event for event in report.health if event.is_problem and not event.until), None)
    alarms = [alarm for alarm in report.alarms if alarm.state == "firing"]
    lines = (report.heading, *(resource.line for resource in resources[:3]))
    statements = [Statement(overview, tuple(map(call.build_fact, lines)))]
    if problem:
        statements.append(
            Statement(f"{problem.resource} is {problem.status}.", (call.build_fact(problem.line),))
        )
    if alarms:
        alarm_names = format_name_list([f"{alarm.name} on {alarm.resource}" for alarm in alarms], 2)
        statements.append(
            Statement(f"Firing: {alarm_names}.", tuple(call.build_fact(alarm.line) for alarm in alarms[:2]))
        )
    return statements


def _describe_changes(report: AccountReport, call: CompletedCall, now: datetime) -> Sequence[Statement]:
    heading = call.build_fact(report.heading)
    if "changes" not in report.parts:
        return [Statement("Its changes were not read, or only in part.")]
    changes = [change for change in report.changes if not change.error]
    count = format_count(len(changes), "change")
    period = f"since {format_time_of_day(report.since, now)}"
    summary = f"I read {count} {period}{'; some data was not read' if report.not_read else ''}."

    def describe_change(change: ResourceChange) -> Statement:
        code = f"; Terraform defines it in {change.code}" if change.code else ""
        return Statement(
            f"At {format_time_of_day(change.at, now)} {change.description}{code}.",
            (call.build_fact(change.line),),
        )

    newest_changes = sorted(changes, key=lambda change: change.is_cosmetic)[:2]
    return [
        *map(describe_change, newest_changes),
        Statement(summary, (heading,), derived_values=(len(changes),)),
    ]
