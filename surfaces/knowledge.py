"""Knowledge reports for the command line and the web page: the index status, outdated pages, and questions
that no page answered.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from interlock.agent.incidents.incident import Incident
    from interlock.agent.intake.alerts.alert import AlertStatus
    from interlock.agent.runtime import Runtime
    from interlock.core.identity import Principal
    from interlock.index.maintenance import IndexStatus
    from interlock.tools.knowledge.library import KnowledgeBase
    from interlock.tools.knowledge.runbook_lint.gaps import Gap
    from interlock.tools.knowledge.runbook_lint.model import FolderContents

MAX_PAST_QUESTIONS = 2000
MAX_INCIDENTS = 50
_RUNBOOK_TOOLS = ("runbook_search", "runbook_read")
_ALERT_DATA_MARKER = "\n\nAlert (data from outside"


def read_index_states(library: KnowledgeBase) -> tuple[list[IndexStatus], str]:
    """Return the index state of each source, and the reason if no embedding model is available."""
    from interlock.index.maintenance import read_index_status

    index_options, no_embedder_reason = library.ways()
    return [read_index_status(source, index_options) for source in library.sources()], no_embedder_reason


def read_visible_runbook_folders(runtime: Runtime, reader: Principal) -> tuple[FolderContents, list[str]]:
    """Return the pages that `reader` may see, and messages about the sources that could not be read.

    The shipped runbooks are used if there are no other pages, unless a source could not be read.
    """
    from interlock.tools.knowledge.library import shipped_folder
    from interlock.tools.knowledge.runbook_lint.pages import read_runbook_folders

    library = runtime.knowledge.seen_by(runtime.policy, reader)
    page_folders = [folder for folder in library.folders if folder.kind != "iac"]
    problems = library.unread()
    shipped_folders = [] if page_folders or problems else [shipped_folder()]
    return read_runbook_folders([*library.folders, *shipped_folders], runtime.redactor.clean_text), problems


def find_knowledge_gaps(runtime: Runtime, user: Principal) -> tuple[list[Gap], int]:
    """Return the user's questions that no page answered well, the most frequent first, and the total number
    of their questions.

    Raises StoreFailed if the questions cannot be read.
    """
    from interlock.core.store.question_history import PastQuestion, list_recent_questions
    from interlock.tools.knowledge.runbook_lint.gaps import find_runbook_gaps

    past_questions = list_recent_questions(runtime.store, user, max_questions=MAX_PAST_QUESTIONS)
    return find_runbook_gaps(
        PastQuestion(past_question.question.partition(_ALERT_DATA_MARKER)[0], past_question.limits)
        for past_question in past_questions
        if past_question.model_cited_tools.isdisjoint(_RUNBOOK_TOOLS)
    ), len(past_questions)


def find_solved_incidents_without_runbook(runtime: Runtime, reader: Principal) -> list[Incident]:
    """Return recent resolved incidents that have a recorded fix, but no good runbook page for their alert.

    There is one incident per alert name, newest first.
    """
    from interlock.agent.incidents.client import IncidentClient

    client, library = IncidentClient(runtime), runtime.knowledge.seen_by(runtime.policy, reader)
    incidents_by_alert: dict[str, Incident] = {}
    resolved_states: tuple[AlertStatus, ...] = ("resolved",)
    for summary in client.list(reader, states=resolved_states, limit=MAX_INCIDENTS):
        if not summary.fix:
            continue
        incident = client.get(reader, summary.id)
        alert_name = incident.alerts[0].name if incident.alerts else incident.title
        if alert_name not in incidents_by_alert and all(
            hit.is_weak for hit in library.search(alert_name, 1, "runbook")
        ):
            incidents_by_alert[alert_name] = incident
    return list(incidents_by_alert.values())
