"""The tool `investigate`: everything that code can prepare about a fault, for one round of the model."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from pydantic import Field, JsonValue

from interlock.agent.backends.metrics import has_monitors
from interlock.agent.context.calls import ToolCaller
from interlock.agent.context.reader import Reader
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.agent.llm.tools import CompositeTool
from interlock.agent.spend import Spend
from interlock.agent.turn.clusters import locate_subject
from interlock.agent.turn.notes import recall_notes_for_model
from interlock.agent.turn.state import ActiveTurn
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.clock import format_time
from interlock.core.errors import PolicyDenied
from interlock.core.messaging.events import Event
from interlock.core.policy.egress import Origins
from interlock.tools.tool import Args

INVESTIGATION_TOOL = "investigate"
MAX_INVESTIGATIONS = 6
"""Each one has its own budget of tool calls, so their number needs a limit."""
_DESCRIPTION = (
    "Begin here for a fault, or to learn whether something is healthy. Runs fixed checks, and returns recent changes, "
    "what differs from before and between replicas, log lines, dependencies and settings. These are leads: some are "
    "old noise or victims."
)
_SHARED_READS_PROMPT = (
    "Some of these facts were read earlier, from {time} on. If the asker has just changed something, or the facts do not show their symptom, "
    "investigate again: that reads anew."
)


class InvestigationArgs(Args):
    """What to investigate."""

    subject: str = Field(
        "",
        max_length=2_000,
        description="the workloads or the namespace, as far as known, such as `checkout in shop`; empty: all",
    )
    symptom: str = Field(
        "",
        max_length=2_000,
        description="a few English words, with its start and trace ids if they are known",
    )
    cluster: str = Field("", description="a name or a label's value; empty: where the subject runs")


def build_investigation_tool(turn: ActiveTurn) -> CompositeTool:
    return CompositeTool(
        INVESTIGATION_TOOL, _DESCRIPTION, InvestigationArgs, partial(_investigate_subject, turn)
    )


def describe_alert(turn: ActiveTurn, emit: Callable[[Event], None]) -> list[str]:
    """Return the facts about an alert, or about another app's post of one."""
    from interlock.agent.turn.triage_reads import TriageReads

    cluster = next(iter(turn.named_clusters), turn.target.cluster)
    is_triage = turn.question.principal.surface == TRIAGE_SURFACE
    reader = _open_reader(turn, cluster, emit, TriageReads(turn, cluster).call_tool if is_triage else None)
    return _describe_fault(turn, reader, turn.question_text, symptom="", alert=turn.alert)


def _investigate_subject(turn: ActiveTurn, args: InvestigationArgs, emit: Callable[[Event], None]) -> str:
    from interlock.agent.turn.shared_reads import open_shared_reads

    if len(turn.investigated_clusters) >= MAX_INVESTIGATIONS:
        raise PolicyDenied(
            f"a question has {MAX_INVESTIGATIONS} investigations at most",
            rule="investigations-per-question",
            hint="use the other tools",
        )
    redact = turn.runtime.redactor.clean_text
    subject = redact(args.subject)
    turn.forget_old_objects()
    with turn.limit_unasked_reads():
        turn.route = locate_subject(turn, subject, args.cluster)
        blocks = turn.format_evidence_blocks(filter(None, [turn.route.lookup]))
        cluster = turn.tool_runner.resolve_cluster_name(turn.route.target.cluster)
        shared_reads = open_shared_reads(turn, cluster)
        reader = _open_reader(turn, cluster, emit, shared_reads.call_tool if shared_reads else None)
        symptom = redact(args.symptom) or turn.question_text
        blocks += _describe_fault(turn, reader, subject, symptom=symptom, alert=None)
    if shared_reads and shared_reads.read_at < turn.prompt_time:
        notice = f"uses reads from {shared_reads.read_at:%H:%M:%S} UTC; ask again for fresh ones"
        turn.notices.append(notice)
        blocks.append(_SHARED_READS_PROMPT.format(time=format_time(shared_reads.read_at)))
    text = "\n\n".join([*blocks, *recall_notes_for_model(turn, subject)])
    if turn.briefing is None:
        return text
    namespaces = {
        str(call.call.args.get("namespace", "")) for call in reader.calls if call.call.tool == "diagnose"
    }
    return text + turn.briefing.load_instructions(cluster, namespaces, text)


def _open_reader(
    turn: ActiveTurn, cluster: str, emit: Callable[[Event], None], call_tool: ToolCaller | None = None
) -> Reader:
    turn.investigated_clusters.append(cluster)
    turn.origin_tracker.add_origins(Origins(frozenset({cluster} - {""})))
    reader = turn.create_context_reader(emit, Spend(turn.runtime.limits), cluster, call_tool)
    reader.calls.call_id_prefix = f"investigation_{len(turn.investigated_clusters)}"
    runner = turn.tool_runner.copy_for_cluster(cluster)
    reader.calls.unavailable_tools = list_unavailable_tools(turn.runtime.sources, runner)
    reader.calls.has_namespace_rules = turn.runtime.policy.by_namespace
    return reader


def _describe_fault(
    turn: ActiveTurn, reader: Reader, subject: str, *, symptom: str, alert: dict[str, JsonValue] | None
) -> list[str]:
    from interlock.agent.context.initial_context import build_initial_context
    from interlock.agent.context.telemetry import TELEMETRY_TOOLS
    from interlock.agent.turn.earlier_incidents import recall_earlier_incidents

    earlier_ids = turn.evidence.get_display_id_map().keys()
    blocks = (
        [f"These facts are from cluster {turn.investigated_clusters[-1]}."] if turn.target.cluster else []
    )
    full_subject = turn.append_default_namespace(subject, reader)
    alert = alert or _find_quoted_alert(turn, reader, subject)
    facts = build_initial_context(
        reader,
        full_subject,
        turn.runtime.redactor.clean_text,
        symptom=symptom,
        alert=alert,
        earlier_ended_at=turn.question.earlier_ended_at,
        has_monitoring=has_monitors(turn.tool_runner),
        telemetry_tools=TELEMETRY_TOOLS - reader.calls.unavailable_tools,
    )
    blocks.append(facts)
    if failed_call := reader.names.find_missing_namespace(subject):
        blocks.append(f"There is {failed_call.error}")
    turn.survey_ids |= turn.evidence.get_display_id_map().keys() - earlier_ids
    return [*recall_earlier_incidents(turn, reader, full_subject, alert), *blocks]


def _find_quoted_alert(turn: ActiveTurn, reader: Reader, subject: str) -> dict[str, JsonValue] | None:
    from interlock.agent.context.quoted_alerts import select_referenced_alert

    if not turn.quoted_evidence or turn.is_follow_up:
        return None
    if any(mention.is_exact for mention in reader.names.find_object_mentions(subject)):
        return None
    quoted_alert = select_referenced_alert(turn.quoted_evidence, reader)
    return quoted_alert[1] if quoted_alert and quoted_alert[1]["labels"] else None
