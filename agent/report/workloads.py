"""Reports the state of the named workloads in a table, and the recent changes of a subject."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

from interlock.agent.answers.citations.sentences import quote_evidence_line
from interlock.agent.answers.parts import Table
from interlock.agent.investigation.calls import CompletedCall
from interlock.agent.investigation.diagnosis import parse_cited_changes
from interlock.agent.investigation.objects import CitedObject
from interlock.agent.investigation.reader import Reader
from interlock.agent.report import wording
from interlock.agent.report.reply import Paragraph, Statement
from interlock.agent.report.subject import Subject
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.formats.image_names import shorten_image_name
from interlock.core.text.wording import format_name_list, format_time_of_day, shorten_with_ellipsis

MAX_WORKLOADS = 4
_MAX_CHANGES, _MAX_GAP_CHARS = 3, 200
_CHANGE_WINDOW = timedelta(days=7)


def build_workload_table(subject: Subject, reader: Reader) -> tuple[Table, ...]:
    workloads = [reader.get_object(ref) for ref in subject.workloads[:MAX_WORKLOADS]]
    if not workloads:
        return ()
    rows = []
    evidence: list[str] = []
    for workload in workloads:
        ref = workload.ref
        state, restarts, display_ids = _read_state(workload, reader)
        images = ", ".join(
            shorten_image_name(container.get_text("image")) for container in workload.containers
        )
        rows.append((f"{ref.kind.lower()}/{ref.name}", ref.namespace, state, restarts, images))
        evidence += filter(None, (workload.display, *display_ids))
    table = Table(
        title="Workloads",
        columns=("workload", "namespace", "state", "restarts", "desired image"),
        rows=tuple(rows),
        omitted=len(subject.workloads) - len(rows),
        evidence=tuple(dict.fromkeys(evidence)),
    )
    return (table,)


def _read_state(workload: CitedObject, reader: Reader) -> tuple[str, str, list[str]]:
    """Return the cells for the state and the restarts, and the display ids of further evidence for them."""
    if not workload.display:
        return "not read", "-", []
    if workload.ready is not None:
        pods = reader.list_pods(workload)
        state = (
            "scaled to 0" if workload.is_paused else f"{workload.ready} of {workload.desired_replicas} ready"
        )
        if (
            (workload.fields.get_int("status", "replicas") or 0)
            > (workload.fields.get_int("status", "updatedReplicas") or 0)
            > 0
        ):
            state += ", rollout unfinished"
        restarts = str(sum(row.get_int("restarts") or 0 for row in pods.rows)) if pods.rows else "-"
        return state, restarts, [pods.display_id]
    states = ["suspended"] if workload.is_paused else []
    runs = reader.list_job_runs(workload.ref)[:1]
    for run in runs:
        start = f" of {format_time_of_day(run.start, reader.now)}" if run.start else ""
        states.append(f"run{start} {'goes on' if run.state == 'running' else run.state}")
    display_ids = [display_id for run in runs for fact in run.facts for display_id in fact.evidence]
    return ", ".join(states) or "-", "-", display_ids


def list_recent_changes(subject: Subject, reader: Reader) -> tuple[Paragraph, ...]:
    """Return the newest changes of the workloads and their configuration, or else of the namespaces."""
    minutes = _CHANGE_WINDOW // timedelta(minutes=1)
    workloads = [reader.get_object(ref) for ref in subject.workloads[:MAX_WORKLOADS]]
    watched_refs = {
        ref
        for workload in workloads
        for ref in (workload.ref, replace(workload.ref, kind="Service"), *workload.config_references)
    }
    calls = [
        reader.calls.call_tool("recent_changes", minutes=minutes, namespace=name)
        for name in subject.namespaces
    ]
    changes = [
        cited
        for call in calls
        for cited in parse_cited_changes(call)
        if not cited.change.automatic
        if not workloads or (cited.change.subject in watched_refs and not cited.change.revision)
    ]
    # The list of a namespace has only a workload's newest rollout, and only if the revision before it is kept.
    changes += [
        cited
        for workload in workloads
        for cited in reader.list_rollout_revisions(workload.ref)
        if cited.change.at and reader.now - cited.change.at <= _CHANGE_WINDOW
    ]
    changes.sort(key=lambda cited: cited.change.at or reader.now, reverse=True)
    statements = [
        wording.describe_change(reader.add_edited_value_facts(cited), reader.now)
        for cited in changes[:_MAX_CHANGES]
    ]
    if omitted_count := len(changes[_MAX_CHANGES:]):
        statements.append(Statement(f"And {omitted_count} more; see `interlock changes`."))
    statements += filter(None, map(_describe_unread_changes, calls))
    if not statements and calls:
        facts = [
            call.build_fact(quote_evidence_line(call.evidence.text.partition("\n")[0]))
            for call in calls
            if call.evidence
        ]
        statements.append(
            Statement(
                "I found none, but I miss older scalings, and a rollout whose earlier revision was pruned.",
                tuple(facts),
            )
        )
    scope = (
        format_name_list(list(dict.fromkeys(workload.ref.name for workload in workloads)), MAX_WORKLOADS)
        or subject.describe_scope()
    )
    return (
        (Paragraph(f"Newest changes of {scope} in the last 7 days", tuple(statements)),) if statements else ()
    )


def _describe_unread_changes(call: CompletedCall) -> Statement | None:
    if call.evidence is None:
        return Statement(f"Not read: {(call.refusal or call.error).rstrip('.')}.")
    news = conclude_good_news("none found", call.evidence.gaps)
    if isinstance(news, GoodNews):
        return None
    return Statement(f"Not read: {shorten_with_ellipsis(news.gap.subject.rstrip('.'), _MAX_GAP_CHARS)}.")
