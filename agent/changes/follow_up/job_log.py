"""Adds the last log lines of a failed Job to the conversation, as a turn that only readers of that log see."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.answer import build_plain_answer, build_shown_evidence
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.job_end import list_failed_jobs
from interlock.agent.changes.follow_up.report import JOB_LOG, build_turn_key
from interlock.core.errors import Forbidden, InterlockError, StoreFailed
from interlock.core.formats.json_view import view_json
from interlock.core.text.wording import shorten_with_ellipsis

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.second_look import RecoveryServices
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.follow_ups import Progress
    from interlock.core.evidence.model import Evidence
    from interlock.core.identity import Principal

_LINE_COUNT, _MAX_LINE_LENGTH = 5, 200


def store_job_log(
    runtime: RecoveryServices, requester: Principal, change: Change, progress: Progress
) -> None:
    """Store nothing if no Job failed, or its log is empty or cannot be read."""
    key = build_turn_key(change.id, JOB_LOG)
    jobs = list_failed_jobs(progress)
    if not jobs or not change.conversation or runtime.conversations.find_turn_by_delivery_key(key):
        return
    evidence: list[Evidence] = []
    tool_runner = runtime.calls(requester, change.conversation, evidence.append, cluster=change.cluster)
    job = jobs[0]
    try:
        log = tool_runner.call_tool(
            "pod_logs", {"namespace": job.namespace, "pod": job.name, "tail": _LINE_COUNT}
        )
    except StoreFailed:
        raise
    except InterlockError:
        return
    lines = view_json(log.data).get_text("text").replace("`", "'").splitlines()
    if not lines:
        return
    quotation = "\n".join(shorten_with_ellipsis(line, _MAX_LINE_LENGTH) for line in lines)
    text = f"The last log lines of {job}:\n```\n{quotation}\n```"
    answer = build_plain_answer(text, text).model_copy(update={"evidence": [build_shown_evidence("E1", log)]})
    stored_answer = add_call_records(
        answer.model_dump(mode="json"), evidence, [], tool_runner.object_names, runtime.sources
    )
    origins = OriginTracker(runtime, change.cluster)
    origins.add_evidence_origins(log)
    turn = Turn(
        change.conversation, f"What did {change.id} print?", stored_answer, origins.to_json(), key=key
    )
    with suppress(Forbidden):  # another person's own conversation
        runtime.conversations.add_turn(turn, requester, shared=True)
