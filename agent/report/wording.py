"""Builds the statements about problems, objects, logs and changes of a report."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from interlock.agent.investigation.calls import Fact
from interlock.agent.investigation.diagnosis import CitedChange, CitedProblem
from interlock.agent.investigation.objects import CitedObject
from interlock.agent.report.reply import Statement
from interlock.core.clusters.revisions import RESTARTED_AT_ANNOTATION
from interlock.core.text.wording import (
    format_count,
    format_name_list,
    format_time_with_age,
    shorten_with_ellipsis,
)
from interlock.tools.analysis.changes.fields import describe_field_change, shorten_old_and_new_values
from interlock.tools.analysis.changes.model import Change, FieldChange
from interlock.tools.analysis.diagnose import sentences
from interlock.tools.analysis.diagnose.sentences import format_name_with_namespace
from interlock.tools.sources.logs.message import extract_error_reason, extract_log_message

_MAX_QUOTE_LENGTH, _MAX_NOTE_LENGTH = 170, 70
UNKNOWN_CAUSE = Statement("I cannot tell what causes that.")


def describe_problem(
    cited_problem: CitedProblem, now: datetime | None = None, *, near: str = "", prefix: str = ""
) -> Statement:
    """Build a statement that says what is wrong. The text starts with `prefix`."""
    text = prefix + sentences.describe_problem_state(cited_problem.problem, now, implied_namespace=near)
    return Statement(
        text, cited_problem.facts, derived_values=_list_problem_start_and_end_times(cited_problem)
    )


def describe_resolved_problem(cited_problem: CitedProblem) -> Statement:
    """Build a statement that describes a past problem and says whether it has ended."""
    text = sentences.describe_recovered_problem(cited_problem.problem)
    return Statement(
        text, cited_problem.facts, derived_values=_list_problem_start_and_end_times(cited_problem)
    )


def _list_problem_start_and_end_times(cited_problem: CitedProblem) -> tuple[datetime, ...]:
    """Return the start and end times that the diagnosis calculated for a problem, where they are known."""
    return tuple(
        timestamp
        for timestamp in (
            sentences.get_problem_start_time(cited_problem.problem),
            cited_problem.problem.until,
        )
        if timestamp
    )


def explain_problem(cited_problem: CitedProblem) -> Statement | None:
    """State a proven or likely cause. Without one, quote the log, or else name what changed at that time."""
    cause = cited_problem.problem.cause
    summary = Statement(cause.summary, cited_problem.facts) if cause and cause.summary else None
    if cause and cause.certainty != "coincident":
        return summary
    return _quote_problem_log_line(cited_problem) or summary


def describe_next_step(cited_problem: CitedProblem) -> Statement | None:
    text = sentences.describe_next_step(cited_problem.problem)
    return Statement(text) if text else None


def name_failing_objects(problems: Sequence[CitedProblem], lead: str = "Also failing:") -> Statement | None:
    """Name the objects that have further problems, without a claim about their link to the first."""
    names = list(dict.fromkeys(format_name_with_namespace(cited.problem.subject) for cited in problems))
    facts = tuple(fact for cited in problems[:5] for fact in cited.facts[:1])
    return Statement(f"{lead} {format_name_list(names, 5)}.", facts) if names else None


def join_statements(first: Statement, second: Statement | None) -> Statement:
    if second is None:
        return first
    derived_values = (*first.derived_values, *second.derived_values)
    return Statement(f"{first.text} {second.text}", (*first.facts, *second.facts), derived_values)


def describe_problem_impact(cited_problem: CitedProblem) -> Statement | None:
    """Build a statement that names the other workloads that fail because of a problem.

    Return None if there are none.
    """
    text = sentences.describe_problem_impact(cited_problem.problem)
    return Statement(text, cited_problem.facts) if text else None


def _quote_problem_log_line(cited_problem: CitedProblem) -> Statement | None:
    """Quote the problem's log line.

    Return None if there is none, or if the problem's summary shares three consecutive words with it.
    """
    log_message = extract_log_message(cited_problem.problem.quote)
    summary_words = cited_problem.problem.summary.replace("“", "").replace("”", "").replace('"', "").split()
    trigrams = (" ".join(summary_words[index : index + 3]) for index in range(len(summary_words) - 2))
    if not log_message or any(trigram in log_message.replace('"', "") for trigram in trigrams):
        return None
    return Statement(
        f"Its log says: {_format_log_quotation(cited_problem.problem.quote, _MAX_QUOTE_LENGTH)}",
        cited_problem.facts,
    )


def repeat_fact(fact: Fact | None) -> Statement | None:
    """Build a statement from a fact that is already a whole sentence."""
    return Statement(fact.text, (fact,)) if fact else None


def format_ready_pod_count(cited_object: CitedObject) -> str:
    """Format the number of ready pods, for example `2 of 3 pods ready`."""
    return f"{cited_object.ready} of {format_count(cited_object.desired_replicas or 0, 'pod')} ready"


def describe_paused_state(cited_object: CitedObject) -> Statement | None:
    """Build a statement that an object is scaled to 0, suspended or cordoned.

    Return None if the object is not paused.
    """
    if not cited_object.is_paused:
        return None
    state_by_kind = {
        "Node": "is cordoned, so it takes no new pods",
        "CronJob": "is suspended, so it does not run",
    }
    state = (
        "is scaled to 0, so it runs no pod"
        if cited_object.desired_replicas == 0
        else state_by_kind.get(cited_object.ref.kind, "is suspended")
    )
    facts = (
        cited_object.cite_fields("spec.replicas", "spec.suspend", "spec.unschedulable")
        or cited_object.existence_facts
    )
    return Statement(f"{format_name_with_namespace(cited_object.ref)} {state}.", facts)


def quote_object_note(cited_object: CitedObject) -> Statement | None:
    """Quote the note that people wrote on an object. Return None if the object has no note."""
    object_note = cited_object.note
    return (
        Statement(
            f"A note on it says: “{shorten_with_ellipsis(object_note.value, _MAX_QUOTE_LENGTH)}”",
            (object_note.fact,),
        )
        if object_note
        else None
    )


def describe_change(cited_change: CitedChange, now: datetime) -> Statement:
    """Build a statement that says what was changed, when, by whom and with which note."""
    change = cited_change.change
    time_suffix = f" at {format_time_with_age(change.at, now)}" if change.at else ""
    actor_suffix = f" by {change.actor}" if change.actor else ""
    note_suffix = f" (“{shorten_with_ellipsis(change.note, _MAX_NOTE_LENGTH)}”)" if change.note else ""
    text = _format_change_clause(change)
    return Statement(
        f"{text}{time_suffix}{actor_suffix}{note_suffix}.",
        cited_change.facts,
        _list_change_field_names_and_time(change),
    )


def _list_change_field_names_and_time(change: Change) -> tuple[datetime | str, ...]:
    """Return the plain field names and the time of a change.

    These values come from the data of the change. They are not in its evidence lines.
    """
    return (*(field.name for field in change.fields), *([change.at] if change.at else []))


def _format_change_clause(change: Change) -> str:
    """Format a change as a clause, without its time."""
    name, fields = format_name_with_namespace(change.subject), change.fields
    # A revision whose predecessor was pruned counts as a creation.
    if change.kind in ("rollout", "rollback") or (change.kind == "creation" and change.revision):
        clauses = list(
            dict.fromkeys(
                describe_field_change(field)
                for field in fields
                if not field.path.endswith(RESTARTED_AT_ANNOTATION)
            )
        )
        description = (
            " and ".join(clauses) if len(clauses) <= 2 else f"{clauses[0]} and {len(clauses) - 1} more fields"
        )
        description = "restarted its pods" if _is_restart_only_change(change) else description
        rollback_prefix = "went back and " if change.kind == "rollback" else ""
        revision = f"Revision {change.revision} of {name}" if change.revision else name
        return f"{revision} {rollback_prefix}{description or 'was rolled out'}"
    if change.kind == "scaling":
        # The event of a Deployment gives the size of one ReplicaSet, which during a rollout is not the whole.
        holder = (
            f"A ReplicaSet of {name}" if change.subject.kind == "Deployment" and not change.actor else name
        )
        return f"{holder} was scaled{_format_old_and_new_values(fields[0]) if fields else ''}"
    holder = f"{change.subject.kind} {name}"
    if change.kind == "node":
        return f"{fields[0].name} of {holder} became {fields[0].new}" if fields else f"{holder} changed"
    if change.kind == "creation" or not fields:
        return f"{holder} was {'created' if change.kind == 'creation' else 'changed'}"
    field_names = list(dict.fromkeys(field.name for field in fields))
    values_suffix = _format_old_and_new_values(fields[0]) if len(fields) == 1 else ""
    return f"{format_name_list(field_names)} in {holder} {'was' if len(field_names) == 1 else 'were'} changed{values_suffix}"


def _is_restart_only_change(change: Change) -> bool:
    """Return whether a rollout changed only the restart timestamp."""
    return bool(change.fields) and all(
        field.path.endswith(RESTARTED_AT_ANNOTATION) for field in change.fields
    )


def _format_old_and_new_values(field: FieldChange) -> str:
    old, new = shorten_old_and_new_values(field)
    return (f" from {old}" if field.known and field.old else "") + (f" to {new}" if field.new else "")


def _format_log_quotation(line: str, max_length: int) -> str:
    log_message, log_reason = (
        shorten_with_ellipsis(extract_log_message(line), max_length),
        extract_error_reason(line),
    )
    return f"“{log_message}”" + (
        f" (“{shorten_with_ellipsis(log_reason, max_length // 2)}”)" if log_reason else ""
    )
