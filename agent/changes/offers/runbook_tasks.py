"""Turns the tasks of the runbooks that an answer cites into buttons."""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import JsonValue

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.offers import Offer
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.approvals.tasks.catalogue import TaskCatalogue
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.text.wording import capitalize_sentence
from interlock.tools.knowledge.runbook_tasks import RunbookTask, parse_runbook_tasks

_ACTION = "run-task"


def build_runbook_task_offers(
    reply: CheckedReply, evidence: EvidenceList, catalogue: TaskCatalogue, cluster: str
) -> tuple[list[Offer], list[str]]:
    """Return an offer for each cited task whose parameters are complete, and why the others have none."""
    offers: dict[str, Offer] = {}
    refusals = []
    for display_id, runbook_task in _iter_cited_tasks(reply, evidence):
        try:
            task = catalogue.load_task(runbook_task.task)
            task.require_supported_server()
            task.template.validate_parameters(runbook_task.parameters)
        except BadInput as error:
            refusals.append(f"not offered: {runbook_task.task} of {runbook_task.page}: {error.message}")
            continue
        if not task.can_run_in(cluster):
            continue
        args: dict[str, JsonValue] = {
            "cluster": cluster,
            "namespace": task.namespace,
            "task": task.name,
            "parameters": {**runbook_task.parameters},
        }
        label = capitalize_sentence(describe_change_request(_ACTION, args))
        reason = f"The runbook {runbook_task.page} names this task."
        offers[label] = Offer(label=label, action=_ACTION, args=args, reason=reason, evidence=(display_id,))
    return list(offers.values()), list(dict.fromkeys(refusals))


def _iter_cited_tasks(reply: CheckedReply, evidence: EvidenceList) -> Iterator[tuple[str, RunbookTask]]:
    cited_ids = {evidence_id for claim in reply.claims for evidence_id in claim.evidence}
    for display_id, entry in evidence.list_with_display_ids():
        is_runbook = entry.tool in ("runbook_read", "runbook_search")
        if not is_runbook or display_id not in cited_ids or not isinstance(entry.data, dict):
            continue
        # A search also returns pages about other problems.
        best_paths = [piece.get_text("path") for piece in JsonView(entry.data).get_children("pieces")[:1]]
        for task in parse_runbook_tasks(entry.data):
            if task.page in best_paths or task.page in reply.text:
                yield display_id, task
