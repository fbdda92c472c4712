"""Explains the cause of an alert.

A problem is reported as the cause only if a label of the alert links the alert to the problem.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from pydantic import JsonValue

from interlock.agent.investigation.cloud import get_alert_resource
from interlock.agent.investigation.comparison import SubjectComparison
from interlock.agent.investigation.diagnosis import CitedProblem, Diagnosis
from interlock.agent.investigation.names import parse_object_ref
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.suspects import is_only_logged_warning
from interlock.agent.report import wording
from interlock.agent.report.cloud import describe_cloud_resource
from interlock.agent.report.comparison import has_harm_ended, lead_with_comparison, name_suspect_change
from interlock.agent.report.problems import READABLE_CLUSTER, Findings, build_calm_reply, build_problem_reply
from interlock.agent.report.reply import Reply, Statement, drop_none_statements
from interlock.agent.report.runbooks import fetch_runbook_section
from interlock.agent.report.subject import Subject
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.diagnose.inputs.scope import AlertIn, build_diagnosis_scope
from interlock.tools.analysis.diagnose.report.suggest import build_alert_query
from interlock.tools.sources.metrics.heartbeats import has_heartbeat_labels

_OTHER_PROBLEMS_LEAD = "The checks find problems in"
_GRAFANA_ALERT_MEANINGS = {
    "TestAlert": "is a test notification: it shows that alerts arrive",
    "DatasourceNoData": "says that the rule {rule} got no data from its source; it says nothing about what the rule watches",
    "DatasourceError": "says that the rule {rule} could not ask its source; it says nothing about what the rule watches",
}
"""The meaning of each alert that Grafana sends about itself."""


def triage_alert(alert_fields: Mapping[str, JsonValue], reader: Reader) -> Reply:
    """Report the state of an alert and its cause, or say that nothing explains it."""
    alert = AlertIn.model_validate(alert_fields)
    diagnosis = reader.diagnose_alert(alert_fields)
    namespaces = build_diagnosis_scope("", "", "", alert).namespaces
    subject = parse_object_ref(diagnosis.subject)
    problems = diagnosis.ongoing_problems
    # A shared namespace is not enough to link a problem to an alert about something else, such as a temperature.
    has_known_scope = bool(subject or (namespaces and alert.topic != "other"))
    if not has_known_scope:
        # An alert without any text, such as `HighErrorRate`, can only be about the cluster as a whole.
        is_about_cluster = alert.topic != "other" and not (alert.summary or alert.description)
        problems = problems if is_about_cluster else ()
    if not has_known_scope and (resource_id := get_alert_resource(alert_fields)):
        problems = _find_problems_caused_by_resource(resource_id, diagnosis) or problems
        if not problems and (cloud_reply := describe_cloud_resource(resource_id, reader)):
            return cloud_reply
    is_quiet = not alert.firing and all(is_only_logged_warning(cited.problem) for cited in problems)
    if is_quiet and subject and has_harm_ended(comparison := SubjectComparison(reader, subject.namespace)):
        reply = lead_with_comparison(Reply((), subjects=(subject,)), comparison)
        return replace(reply, statements=(_state_resolution(alert), *reply.statements[:2]))
    namespace = namespaces[0] if len(namespaces) == 1 else ""
    findings = Findings(diagnosis, problems, namespace or READABLE_CLUSTER, subject, namespace)
    return _describe_self_test(alert, findings) or _report_findings(alert, findings, reader)


def _describe_self_test(alert: AlertIn, findings: Findings) -> Reply | None:
    """Describe an alert that is about the alerting itself. Return None for any other."""
    diagnosis = findings.diagnosis
    other_problems = wording.name_failing_objects(diagnosis.ongoing_problems, _OTHER_PROBLEMS_LEAD)
    if meaning := _GRAFANA_ALERT_MEANINGS.get(alert.name):
        rule = f"“{alert.labels['rulename']}”" if "rulename" in alert.labels else "behind it"
        text = f"The alert {alert.name} {meaning.format(rule=rule)}."
        return Reply(drop_none_statements(Statement(text), other_problems))
    if not has_heartbeat_labels({"alertname": alert.name}) or findings.namespace:
        return None
    text = f"The alert {alert.name} is meant to fire always: it shows that alerts arrive."
    diagnosis_id = "" if other_problems else diagnosis.display_id
    return Reply(drop_none_statements(Statement(text), other_problems), diagnosis_id=diagnosis_id)


def _report_findings(alert: AlertIn, findings: Findings, reader: Reader) -> Reply:
    diagnosis, focus = findings.diagnosis, findings.focus
    resolution = None if alert.firing else _state_resolution(alert)
    if findings.problems:
        reply = build_problem_reply(findings, reader)
        reply = replace(reply, statements=drop_none_statements(resolution, *reply.statements))
        return name_suspect_change(reply, findings, reader)
    is_unexplained = focus is None and bool(diagnosis.ongoing_problems)
    if is_unexplained:
        summary = f" (“{shorten_with_ellipsis(alert.summary, 120)}”)" if alert.summary else ""
        text = f"I cannot tell: nothing that I can read explains the alert {alert.name}{summary}."
        other_problems = wording.name_failing_objects(diagnosis.ongoing_problems, _OTHER_PROBLEMS_LEAD)
        reply = Reply(drop_none_statements(Statement(text), resolution, other_problems), has_problems=True)
    else:
        reply = build_calm_reply(diagnosis, findings.scope, reader.get_object(focus) if focus else None)
        subjects = reply.subjects or Subject((findings.namespace,) if findings.namespace else ()).objects
        reply = replace(
            reply, statements=drop_none_statements(resolution, *reply.statements), subjects=subjects
        )
    # If no problem explains the alert, the alert's own runbook is the best next step.
    has_runbook = any("book" in key.lower() for member in alert.self_and_firing_alerts for key in member.tags)
    if has_runbook or is_unexplained:
        return replace(
            reply, sections=(*reply.sections, fetch_runbook_section(reader, build_alert_query(alert)))
        )
    return reply


def _state_resolution(alert: AlertIn) -> Statement:
    return Statement(f"The alert {alert.name}".rstrip() + " is resolved.")


def _find_problems_caused_by_resource(resource_id: str, diagnosis: Diagnosis) -> tuple[CitedProblem, ...]:
    """Return the problems whose cause is the cloud resource, or the resource that it is a part of."""
    return tuple(
        cited_problem
        for cited_problem in diagnosis.ongoing_problems
        if (cause := cited_problem.problem.cause)
        and cause.cloud
        and f"{resource_id}/".lower().startswith(f"{cause.cloud.resource_id}/".lower())
    )
