"""Starts, lists and stops watches and scheduled checks by calling the `watch` tool."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.agent.answers.parts import Sentences
from interlock.agent.intake.watches import MAX_QUESTIONS, WATCH_TOOL_NAME, Condition
from interlock.agent.intake.words import KIND_WORDS, parse_word_set, tokenize_text
from interlock.agent.investigation.reader import Reader
from interlock.agent.report.reply import Reply, Statement
from interlock.agent.report.subject import Subject, list_named_objects
from interlock.agent.report.watch_request import WatchRequest
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import capitalize_sentence, format_name_list

_FILLER_WORDS = KIND_WORDS | parse_word_set("it this that the of in rollout release run")
_NEEDS_SLACK_MESSAGE = (
    "Watches and scheduled checks need Slack, where I can speak later."
    " In a terminal, `interlock watch until` waits for a rollout, a job or a recovery."
)


def answer_watch_request(
    request: WatchRequest, reader: Reader, context: Subject, *, can_watch: bool
) -> Reply:
    """Carry out a watch request, and say what was done. `context` is the subject of the thread or the channel."""
    if not can_watch:
        return Reply((Statement(_NEEDS_SLACK_MESSAGE),))
    if request.operation == "wait":
        return _start_object_watch(request, reader, context)
    if request.operation == "schedule" and not request.cron:
        return Reply((Statement("No check was set up: an interval must divide an hour or a day."),))
    if len(request.questions) > MAX_QUESTIONS:
        return Reply((Statement(f"No check was set up: one takes {MAX_QUESTIONS} questions at most."),))
    return _call_watch_tool(
        reader,
        (),
        do=request.operation,
        cron=request.cron,
        zone=request.zone,
        questions=[*request.questions],
        id=request.id,
    )


def _start_object_watch(request: WatchRequest, reader: Reader, context: Subject) -> Reply:
    words = set(tokenize_text(request.subject)) - _FILLER_WORDS
    named_refs = list_named_objects(request.subject, reader, context.namespaces)
    subject = Subject.from_objects(named_refs if named_refs or words else context.workloads[:1])
    # Any other word may be a namespace in which the workload was not found.
    workloads = [ref for ref in subject.workloads if words <= {ref.name, ref.namespace}]
    if len(workloads) != 1:
        choices = f": {format_name_list([str(ref) for ref in workloads])}" if workloads else ""
        return Reply((Statement(f"Which workload or job do you mean{choices}? No watch was set up."),))
    ref = workloads[0]
    if ref.kind == "CronJob" and request.until == "finished":
        ref = next((run.ref for run in reader.list_job_runs(ref)), ref)
    until: Condition = "rolled_out" if request.until == "finished" and ref.kind != "Job" else request.until
    return _call_watch_tool(
        reader, (ref,), do="wait", until=until, kind=ref.kind, namespace=ref.namespace, name=ref.name
    )


def _call_watch_tool(reader: Reader, subjects: tuple[ObjectRef, ...], **args: JsonValue) -> Reply:
    call = reader.calls.call_tool(WATCH_TOOL_NAME, **args)
    if call.error:
        return Reply((Statement(f"{capitalize_sentence(call.error).rstrip('.')}."),), subjects=subjects)
    lines = call.data.get_string_list("lines")
    if args["do"] == "list" and lines[1:]:
        remaining_parts = (Sentences(sentences=(line,), evidence=(call.display_id,)) for line in lines[1:])
        return Reply((Statement(lines[0], (call.build_fact(lines[0]),)),), parts=tuple(remaining_parts))
    return Reply(tuple(Statement(line, (call.build_fact(line),)) for line in lines), subjects=subjects)
