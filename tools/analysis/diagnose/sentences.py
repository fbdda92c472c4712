"""Describes a problem in plain sentences: what is wrong, since when, why, which workloads it affects, and
what to do next.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import (
    format_count,
    format_name_list,
    format_time_of_day,
    format_time_with_age,
    truncate_words_with_ellipsis,
)
from interlock.tools.analysis.changes.model import Provenance
from interlock.tools.analysis.changes.timeline import SignedChange
from interlock.tools.analysis.diagnose.problem import Problem, Symptom

MAX_BRIEF_SENTENCES, MAX_BRIEF_CHARACTERS = 3, 400
_MAX_ONSET_DELAY = timedelta(minutes=5)
_EVENT_EXPIRY_RANGE = (timedelta(minutes=45), timedelta(minutes=75))
_KINDS_SHOWN_BY_NAME = frozenset({
    "", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "CronJob", "Pod", "Service",
    "PersistentVolumeClaim", "HorizontalPodAutoscaler",
})  # fmt: skip
"""Kinds whose objects are shown by name alone. For other objects, the kind is shown too."""


def format_name_with_namespace(ref: ObjectRef, *, implied_namespace: str = "") -> str:
    """Return an object's name with its namespace. The namespace is omitted if it adds no information."""
    omitted_namespaces = ("", implied_namespace, ref.name) if implied_namespace else ("", "default", ref.name)
    return ref.name if ref.namespace in omitted_namespaces else f"{ref.name} ({ref.namespace})"


def get_problem_start_time(problem: Problem) -> datetime | None:
    """Return when the problem began: the time of the workload's own change if that came just before, else
    when it was first seen.
    """
    cause = problem.cause
    changed_at = cause.change.at if cause and cause.change and cause.edge == "own" else None
    if problem.since and changed_at and problem.since - changed_at > _MAX_ONSET_DELAY:
        return problem.since
    return changed_at or problem.since


def describe_problem_state(
    problem: Problem, now: datetime | None = None, *, implied_namespace: str = ""
) -> str:
    """Return a sentence that says what is wrong and how many pods are ready.

    If `now` is given, it also says since when.
    """
    subject = problem.subject
    kind = "" if subject.kind in _KINDS_SHOWN_BY_NAME else f"{subject.kind} "
    text = (
        f"{kind}{format_name_with_namespace(subject, implied_namespace=implied_namespace)} {problem.summary}"
    )
    if problem.symptom is Symptom.NODE_DOWN and problem.affects:
        verb = "is" if len(problem.affects) == 1 else "are"
        text += f", and {_format_object_names(problem.affects, '')} {verb} down with it"
    text += _format_ready_pod_count(problem)
    if now is not None and problem.is_ongoing and (started_at := get_problem_start_time(problem)):
        events_may_have_expired = (
            problem.symptom is Symptom.NOT_CREATED
            and _EVENT_EXPIRY_RANGE[0] <= now - started_at <= _EVENT_EXPIRY_RANGE[1]
        )
        text += f", since {format_time_with_age(started_at, now)}"
        if events_may_have_expired or (problem.may_be_older and started_at == problem.since):
            text += " or longer"
    return f"{text}."


def _format_ready_pod_count(problem: Problem) -> str:
    ready_count, desired_count = problem.ready, problem.wanted
    if ready_count is None or not desired_count or not problem.is_ongoing:
        return ""
    if ready_count < desired_count:
        return f"; {ready_count} of {format_count(desired_count, 'pod')} {'is' if desired_count == 1 else 'are'} ready"
    return (
        f"; {format_count(ready_count, 'pod')} still serve{'s' if ready_count == 1 else ''}"
        if problem.serving
        else ""
    )


def describe_problem_cause(problem: Problem) -> str:
    """Return the sentence about the problem's cause, or about other changes at that time.

    Return '' if there is neither.
    """
    return problem.cause.summary if problem.cause else ""


def describe_cause_origin(problem: Problem, now: datetime) -> str:
    """Return the sentence that says where the problem's cause came from, or '' if that is unknown."""
    return (
        describe_change_provenance(problem.cause.origin, problem.cause.signed, now) if problem.cause else ""
    )


def describe_change_provenance(origin: Provenance | None, signed: SignedChange | None, now: datetime) -> str:
    """Return a sentence that names the signed change, pull request, commit or sync behind a change, or '' if
    there is none.
    """
    if signed:
        return f"It was made through Interlock as {signed.id}, approved by {format_name_list(signed.approvers) or 'nobody'}."
    commits = (origin.commits or tuple(filter(None, [origin.image]))) if origin else ()
    if origin and len(commits) != 1:
        commits_clause = (
            f", with commit {' or '.join(listed_commit.sha[:10] for listed_commit in commits)}"
            if commits
            else ""
        )
        source_clause = (
            f" from {origin.tool}'s deployment of {origin.application.name} at {origin.version}"
            if origin.application
            else ""
        )
        return f"It came{source_clause}{commits_clause}." if source_clause or commits_clause else ""
    if not commits:
        return ""
    commit = commits[0]
    if commit.pull_request is None:
        source_clause = f" by {commit.author}" if commit.author else ""
        return f"It came with commit {commit.sha[:10]}{source_clause}, “{truncate_words_with_ellipsis(commit.title, 60)}”."
    merger_clause = f", merged by {commit.merged_by}" if commit.merged_by else ""
    time_clause = f" at {format_time_of_day(commit.merged_at, now)}" if commit.merged_at else ""
    return f"It came with pull request {commit.pull_request} (commit {commit.sha[:10]}){merger_clause}{time_clause}."


def describe_problem_impact(problem: Problem) -> str:
    """Return a sentence that names the workloads that fail, are slowed or may fail because of the problem.

    Return '' if there are none, or if they are down with a node, which `describe_problem_state` reports.
    """
    namespace = problem.subject.namespace
    if problem.may_affect and not problem.affects:
        return (
            f"It is the likely cause of the problem of {_format_object_names(problem.may_affect, namespace)}."
        )
    if not problem.affects or problem.symptom is Symptom.NODE_DOWN:
        return ""
    singular_verb, plural_verb = (
        ("is slowed", "are slowed") if problem.symptom is Symptom.SLOW else ("fails", "fail")
    )
    return f"{_format_object_names(problem.affects, namespace)} {singular_verb if len(problem.affects) == 1 else plural_verb} because of it."


def _format_object_names(refs: Iterable[ObjectRef], implied_namespace: str) -> str:
    return format_name_list(
        [
            format_name_with_namespace(ref, implied_namespace=implied_namespace or ref.namespace)
            for ref in refs
        ]
    )


def format_remedy_steps(problem: Problem) -> str:
    """Join the problem's remedies into one clause."""
    clauses = [remedy.summary for remedy in problem.remedies]
    omits_comma = len(clauses) == 2 and problem.remedies[0].action == "rollout-undo"
    return (" or " if omits_comma else ", or ").join(clauses)


def describe_next_step(problem: Problem) -> str:
    """Return the sentence with the next step, or '' if the problem has no remedy."""
    return f"Next: {format_remedy_steps(problem).rstrip('.')}." if problem.remedies else ""


def build_diagnosis_brief(problems: Sequence[Problem], now: datetime, calm_state: str) -> list[str]:
    """Return the opening sentences about the result of a diagnosis: at most three, with 400 characters in
    total. `calm_state` comes first if no problem goes on.
    """
    active = [problem for problem in problems if problem.state == "active"]
    unknown = [problem for problem in problems if problem.state == "unknown"]
    if len(active) == 1:
        main_problem = active[0]
        sentences = [
            describe_problem_state(main_problem, now),
            describe_problem_cause(main_problem),
            describe_cause_origin(main_problem, now),
            describe_next_step(main_problem),
            describe_problem_impact(main_problem),
            "" if main_problem.is_explained else "No check explains it.",
        ]
    elif active:
        sentences = [
            *(describe_problem_state(problem, now) for problem in active[:2]),
            describe_next_step(active[0]),
        ]
    elif unknown:
        sentences = [
            describe_problem_state(unknown[0], now),
            describe_problem_cause(unknown[0]) or "No known cause explains it.",
        ]
    else:
        recovered = [problem for problem in problems if problem.state == "recovered"]
        sentences = [
            calm_state,
            *(describe_recovered_problem(problem) for problem in recovered[:1]),
        ]
    return _fit_sentences_to_brief_limit([sentence for sentence in sentences if sentence])


def describe_recovered_problem(problem: Problem) -> str:
    """Return what went wrong in the past, and whether it is known to be over."""
    ending = "that may not be over" if problem.comes_and_goes else "that is over"
    return f"{format_name_with_namespace(problem.subject)} {problem.summary}; {ending}."


def _fit_sentences_to_brief_limit(sentences: Sequence[str]) -> list[str]:
    selected = [truncate_words_with_ellipsis(sentences[0], MAX_BRIEF_CHARACTERS)]
    for sentence in sentences[1:]:
        if (
            len(selected) < MAX_BRIEF_SENTENCES
            and len(" ".join([*selected, sentence])) <= MAX_BRIEF_CHARACTERS
        ):
            selected.append(sentence)
    return selected
