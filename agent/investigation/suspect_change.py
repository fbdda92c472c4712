"""Reads what belongs to a suspect rollout: the commit that made it, the team's runbook, and its rollback."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from itertools import islice

from pydantic import JsonValue

from interlock.agent.answers.citations.sentences import quote_evidence_line
from interlock.agent.answers.offers import Command
from interlock.agent.answers.parts import Sentences
from interlock.agent.investigation.calls import Fact
from interlock.agent.investigation.comparison import SubjectComparison
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.search import parse_file_excerpts
from interlock.core.clock import parse_time
from interlock.core.text.whole_values import contains_whole_value
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.dependencies.activity import Activity
from interlock.tools.iac.repositories.history_report import (
    SHORT_SHA_LENGTH,
    CommitEntry,
    HistoryReport,
    iter_commit_lines,
)
from interlock.tools.knowledge.library import shipped_folder

_MAX_COMMIT_AGE = timedelta(days=7)
_MAX_COMMIT_LINES = 6


@dataclass(frozen=True)
class _CitedSource:
    """A sentence for the short answer, and the quotations that support it."""

    title: str
    sentence: str
    facts: tuple[Fact, ...]


@dataclass(frozen=True)
class SuspectSources:
    """The commit and the runbook of a suspect, if one fits. `runbook_query` finds that page."""

    commit: _CitedSource | None = None
    runbook: _CitedSource | None = None
    runbook_query: str = ""

    @property
    def sources(self) -> tuple[_CitedSource, ...]:
        return tuple(filter(None, (self.commit, self.runbook)))

    @property
    def facts(self) -> tuple[Fact, ...]:
        return tuple(fact for source in self.sources for fact in source.facts)

    def build_parts(self) -> tuple[Sentences, ...]:
        return tuple(
            Sentences(title=source.title, evidence=source.facts[0].evidence, sentences=(source.sentence,))
            for source in self.sources
        )


def read_suspect_sources(suspect: Activity | None, comparison: SubjectComparison) -> SuspectSources:
    difference = comparison.report.find_strongest_difference()
    if suspect is None or difference is None:
        return SuspectSources()
    reader = comparison.reader
    commit = _find_commit(suspect, reader)
    symptom_value = difference.shift.value if difference.shift else ""
    query = f"{difference.workload.name} {symptom_value} {suspect.subject.name}"
    runbook = _find_team_runbook(query, symptom_value, difference.workload.name, reader)
    return SuspectSources(commit, runbook, runbook_query=query if runbook else "")


def suggest_rollback(suspect: Activity, reader: Reader) -> tuple[Command, ...]:
    """Return the rollback of the suspect, if it is its workload's newest rollout."""
    if suspect.kind != "rollout" or suspect.change is None:
        return ()
    target = suspect.subject
    revisions = sorted(
        filter(None, (rollout.change.revision for rollout in reader.list_rollout_revisions(target)))
    )
    if len(revisions) < 2 or revisions[-1] != suspect.change.revision:
        return ()
    arguments: dict[str, JsonValue] = {
        "kind": target.kind,
        "namespace": target.namespace,
        "name": target.name,
        "revision": revisions[-2],
    }
    return (Command("rollout-undo", target, arguments),)


def get_value_in_code(change: Change) -> str:
    """Return the first value that a change set, or ''. Code often has the tag of an image alone."""
    field = change.fields[0] if change.fields else None
    if field is None or not (field.known and field.new):
        return ""
    return field.new.rpartition(":")[2] if field.path.endswith(".image") else field.new


def _find_commit(suspect: Activity, reader: Reader) -> _CitedSource | None:
    """Return the newest commit before the rollout that writes its new value into a file of the workload's name."""
    new_value = get_value_in_code(suspect.change) if suspect.change else ""
    if not new_value or not _is_named_in_code(suspect.subject.name, reader):
        return None
    since = suspect.at - _MAX_COMMIT_AGE
    call = reader.calls.call_tool("iac_history", query=new_value, since=f"{since:%Y-%m-%d}")
    commits = HistoryReport.model_validate(call.evidence.data).commits if call.evidence else []
    for commit in commits:
        path = find_edited_path(commit, new_value, suspect.subject.name)
        if path and parse_time(commit.merged_at or commit.when) <= suspect.at:
            sha = commit.sha[:SHORT_SHA_LENGTH]
            sentence = f"{sha} by {commit.author}, “{commit.subject}”, sets {new_value} in {path}."
            lines = islice(iter_commit_lines(commit), _MAX_COMMIT_LINES)
            return _CitedSource(
                "Commit", sentence, tuple(call.build_fact(quote_evidence_line(line)) for line in lines)
            )
    return None


def _is_named_in_code(workload_name: str, reader: Reader) -> bool:
    """Ask the index, because searching the history takes much longer."""
    return bool(parse_file_excerpts(reader.calls.call_tool("iac_search", query=workload_name, limit=3)))


def find_edited_path(commit: CommitEntry, new_value: str, workload_name: str) -> str:
    for hunk in commit.hunks:
        path_names = {segment.partition(".")[0] for segment in hunk.path.split("/")}
        if hunk.sign == "+" and contains_whole_value(hunk.text, new_value) and workload_name in path_names:
            return hunk.path
    return ""


def _find_team_runbook(
    query: str, symptom_value: str, workload_name: str, reader: Reader
) -> _CitedSource | None:
    """Return the best page if it is the team's, and names both the workload and the value that rose in its logs."""
    if not symptom_value:
        return None
    call = reader.calls.call_tool("runbook_search", query=query, limit=3)
    for page in parse_file_excerpts(call)[:1]:
        page_text = "\n".join(line.text for line in page.lines)
        names_symptom = all(contains_whole_value(page_text, name) for name in (symptom_value, workload_name))
        if names_symptom and page.folder != str(shipped_folder()):
            facts = tuple(line.fact for line in page.lines if contains_whole_value(line.text, symptom_value))
            return _CitedSource("Runbook", f"{page.path} is about {symptom_value} in {workload_name}.", facts)
    return None
