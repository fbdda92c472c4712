"""Chooses what a message gets without a model: the triage of an alert, a fixed phrase's reply, or the report."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from pydantic import JsonValue

from interlock.agent.answers.citations.sentences import quote_evidence_line
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.intake.quotes import Origin
from interlock.agent.investigation.calls import Fact
from interlock.agent.investigation.quoted_alerts import build_alert_from_quotes, extract_quoted_text
from interlock.agent.investigation.reader import Reader
from interlock.agent.report.pasted_output import (
    find_main_error_line,
    find_source_workloads,
    split_pasted_output,
)
from interlock.agent.report.question import complete_report
from interlock.agent.report.reply import Paragraph, Reply, Section, Statement
from interlock.agent.report.scope import add_problems_elsewhere, report_problems
from interlock.agent.report.subject import Subject, list_named_objects
from interlock.agent.report.triage import triage_alert
from interlock.agent.report.typed_fixes import offer_typed_fix, parse_typed_fix
from interlock.agent.report.watch_request import parse_watch_request
from interlock.agent.report.watches import answer_watch_request
from interlock.core.clusters.objects import ObjectRef
from interlock.core.evidence.model import Evidence
from interlock.core.text.wording import format_name_list, shorten_with_ellipsis

_MAX_LINE_LENGTH = 200
_NO_NAME = Statement("Your message has no exact name of a namespace or workload that I can read.")
_UNLINKED_ERROR = Statement(
    "I found it in no workload's newest log lines, so nothing ties it to this report."
)


@dataclass(frozen=True)
class Message:
    """A redacted message, what surrounds it, and what its author may do."""

    text: str
    alert: Mapping[str, JsonValue] | None = None
    quotes: Mapping[Origin, Evidence] = field(default_factory=dict)
    is_triage: bool = False
    """Whether Interlock itself asks about another app's post of an alert."""
    is_automatic: bool = False
    """Whether Interlock asks it, as for a scheduled check, which reports only on its subject."""
    thread_objects: tuple[ObjectRef, ...] = ()
    """The objects that the thread's last answer was about."""
    channel_namespace: str = ""
    has_cluster: bool = True
    can_request: bool = False
    can_watch: bool = False

    @property
    def context(self) -> Subject:
        """The subject of a message that names none."""
        if self.thread_objects:
            return Subject.from_objects(self.thread_objects)
        return Subject((self.channel_namespace,) if self.channel_namespace else ())


def answer_fixed_input(message: Message, reader: Reader, evidence: EvidenceList) -> Reply | None:
    """Answer an alert, a watch's phrase or a typed fix. Return None for any other message."""
    if message.alert is not None:
        return triage_alert(message.alert, reader)
    if message.is_triage and (post := message.quotes.get("app")):
        return _triage_post(post, reader, evidence)
    if watch_request := parse_watch_request(message.text):
        return answer_watch_request(watch_request, reader, message.context, can_watch=message.can_watch)
    fix = parse_typed_fix(message.text)
    if fix is None:
        return None
    reply = offer_typed_fix(fix, reader, message.context, can_request=message.can_request)
    for command in reply.commands:
        problems = report_problems(Subject.from_objects([command.target]), reader)
        reply = replace(
            reply,
            statements=(*reply.statements, *problems.statements[:2]),
            subjects=problems.subjects,
            suggested_actions=problems.suggested_actions,
            has_problems=problems.has_problems,
        )
    return reply


def build_report(message: Message, reader: Reader, evidence: EvidenceList) -> tuple[Reply, Subject]:
    """Return the report for a question, and what it is about."""
    text, output = split_pasted_output(message.text)
    attachment = message.quotes.get("question")
    if attachment and not output:
        output = extract_quoted_text(attachment, max_chars=None)
    error_line = find_main_error_line(output)
    error_statements = (_quote_error(error_line, attachment, evidence),) if error_line else ()
    query = f"{text} {error_line}".strip() or message.text
    if not message.has_cluster:
        reply = _lead_with_first_part(complete_report(Reply(()), query, Subject(), reader))
        return replace(reply, statements=(*error_statements, *reply.statements)), Subject()
    named_refs = list_named_objects(text, reader, message.context.namespaces)
    if output and not named_refs:
        named_refs = find_source_workloads(output, reader)
    lead, subject = _report_subject(message, named_refs, "" if error_line else output, reader, evidence)
    reply = complete_report(lead, query, subject, reader, has_names=bool(named_refs))
    if failed_call := reader.names.find_missing_namespace(text):
        missing_namespace = Statement(f"There is {failed_call.error.rstrip('.')}.")
        reply = replace(reply, statements=(missing_namespace, *reply.statements), diagnosis_id="")
    if error_statements:
        statements = (*error_statements, *([] if named_refs else [_UNLINKED_ERROR]))
        reply = replace(reply, parts=(Paragraph("From your text", statements), *reply.parts))
    return reply, subject


def _report_subject(
    message: Message,
    named_refs: Sequence[ObjectRef],
    attached_text: str,
    reader: Reader,
    evidence: EvidenceList,
) -> tuple[Reply, Subject]:
    refs = named_refs or _find_quoted_objects(message, attached_text, reader)
    if not refs and not message.thread_objects and (post := message.quotes.get("app")):
        lead = _triage_post(post, reader, evidence)
        return lead, Subject.from_objects(lead.subjects)
    subject = Subject.from_objects(refs) if refs else message.context
    lead = report_problems(subject, reader)
    if lead.has_problems or not lead.diagnosis_id or message.is_automatic:
        return lead, subject
    lead = _add_matched_names(lead, refs)
    is_narrowed = subject.namespaces not in ((), (message.channel_namespace,))
    return add_problems_elsewhere(lead, reader) if is_narrowed else lead, subject


def _add_matched_names(lead: Reply, refs: Sequence[ObjectRef]) -> Reply:
    """A report without a fault says which names it knows, since a misspelt or hidden one may be the failing one."""
    names = tuple(dict.fromkeys(ref.name for ref in refs))
    if not names:
        return replace(lead, statements=(lead.statements[0], _NO_NAME, *lead.statements[1:]))
    text = f"I matched only the name{'s' if names[1:] else ''} {format_name_list(names)}."
    return replace(lead, parts=(Paragraph("", (Statement(text, derived_values=names),)), *lead.parts))


def _lead_with_first_part(reply: Reply) -> Reply:
    """Without a cluster, the report is the result of the runbook search."""
    no_cluster = Statement("No cluster is connected that you can read.")
    match reply.parts:
        case (Paragraph(title="Runbook") as pointer, *other_parts):
            return replace(reply, statements=(*pointer.statements, no_cluster), parts=tuple(other_parts))
    return replace(reply, statements=(no_cluster,))


def _find_quoted_objects(message: Message, attached_text: str, reader: Reader) -> list[ObjectRef]:
    """Look for names in an attached text, or else in a thread that has no subject yet."""
    thread = message.quotes.get("thread")
    if thread and not (attached_text or message.thread_objects or "app" in message.quotes):
        attached_text = extract_quoted_text(thread)
    return list_named_objects(attached_text, reader, message.context.namespaces) if attached_text else []


def _triage_post(post: Evidence, reader: Reader, evidence: EvidenceList) -> Reply:
    reply = triage_alert(build_alert_from_quotes(post, reader), reader)
    first_line = extract_quoted_text(post).strip().partition("\n")[0][:_MAX_LINE_LENGTH]
    fact = Fact(quote_evidence_line(first_line), (evidence.get_display_id(post.id),))
    return replace(reply, sections=(*reply.sections, Section("From the chat", (fact,))))


def _quote_error(error_line: str, attachment: Evidence | None, evidence: EvidenceList) -> Statement:
    facts: list[Fact] = []
    if attachment:
        lines = (line for line in attachment.full_text.split("\n") if error_line in " ".join(line.split()))
        facts = [Fact(quote_evidence_line(line), (evidence.get_display_id(attachment.id),)) for line in lines]
    text = f"The first error in your text is “{shorten_with_ellipsis(error_line, _MAX_LINE_LENGTH)}”"
    return Statement(text, tuple(facts[:1]))
