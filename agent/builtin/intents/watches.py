"""Starts, lists and stops watches and scheduled checks by calling the `watch` tool."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.agent.answers.parts import Sentences
from interlock.agent.builtin.language.watch_request import WatchRequest
from interlock.agent.builtin.model import PreviousAnswer, Reply, Statement, build_cannot_tell_reply
from interlock.agent.builtin.parse import parse_question
from interlock.agent.builtin.situation import Sources
from interlock.agent.context.reader import Reader
from interlock.agent.question.watches import MAX_QUESTIONS, WATCH_TOOL_NAME, Condition
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import capitalize_sentence, format_name_list

_NEEDS_SLACK_MESSAGE = (
    "Watches and scheduled checks need Slack, where I can speak later."
    " In a terminal, `interlock watch until` waits for a rollout, a job or a recovery."
)


def answer_watch_request(request: WatchRequest, sources: Sources, earlier: PreviousAnswer | None) -> Reply:
    """Carry out a watch request and return a reply that says what was done."""
    reader = sources.reader
    if WATCH_TOOL_NAME not in sources.tools:
        return Reply((Statement(_NEEDS_SLACK_MESSAGE),))
    if request.operation == "wait":
        return _start_object_watch(request, reader, earlier)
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


def _start_object_watch(request: WatchRequest, reader: Reader, earlier: PreviousAnswer | None) -> Reply:
    question = parse_question(f"how is {request.subject}", reader.names, reader.now, earlier)
    if question.ambiguous_subjects:
        return build_cannot_tell_reply(
            f"which one do you mean: {format_name_list([str(namesake) for namesake in question.ambiguous_subjects])}?"
        )
    names_no_object = not question.unknown_names and set(question.topic_words) <= {
        "rollout",
        "deploy",
        "release",
        "job",
        "run",
    }
    subjects = question.subjects or (question.previous_subjects if names_no_object else ())
    ref = next((subject for subject in subjects if subject.kind not in ("Namespace", "Pod")), None)
    if ref is None:
        return build_cannot_tell_reply("which workload or job do you mean? No watch was set up.")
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
