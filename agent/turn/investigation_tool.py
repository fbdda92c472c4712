"""The tool `investigate`: everything that code can prepare about a fault, for one round of the model."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from pydantic import Field, JsonValue

from interlock.agent.access.backends.metrics import has_monitors
from interlock.agent.investigation.calls import ToolCaller
from interlock.agent.investigation.reader import Reader
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.agent.llm.tools import CompositeTool
from interlock.agent.spend import Spend
from interlock.agent.team.briefing import TeamBriefing
from interlock.agent.turn.clusters import locate_subject
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.notes import TurnNotes
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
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
    "Begin here for a fault, or to learn whether something works. Runs fixed checks, and returns recent changes, "
    "what differs from before and between replicas, log lines, dependencies, settings and Services. These are leads: some are "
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


@dataclass(frozen=True)
class Investigator:
    """Prepares the facts about an alert, or about a subject that the model names."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    remarks: Remarks
    destination: Destination
    briefing: TeamBriefing
    notes: TurnNotes

    def build_tool(self) -> CompositeTool:
        return CompositeTool(INVESTIGATION_TOOL, _DESCRIPTION, InvestigationArgs, self._investigate_subject)

    def describe_alert(self, emit: Callable[[Event], None]) -> list[str]:
        """Return the facts about an alert, or about another app's post of one."""
        from interlock.agent.turn.triage_reads import TriageReads

        cluster = next(iter(self.inquiry.named_clusters), self.reads.target.cluster)
        is_triage = self.inquiry.asker.surface == TRIAGE_SURFACE
        reader = self._open_reader(
            cluster,
            emit,
            TriageReads(self.runtime, self.inquiry, self.reads, cluster).call_tool if is_triage else None,
        )
        return self._describe_fault(reader, self.inquiry.text, symptom="", alert=self.inquiry.alert)

    def _investigate_subject(self, args: InvestigationArgs, emit: Callable[[Event], None]) -> str:
        from interlock.agent.turn.shared_reads import open_shared_reads

        if len(self.reads.investigated_clusters) >= MAX_INVESTIGATIONS:
            raise PolicyDenied(
                f"a question has {MAX_INVESTIGATIONS} investigations at most",
                rule="investigations-per-question",
                hint="use the other tools",
            )
        redact = self.runtime.redactor.clean_text
        subject = redact(args.subject)
        self.reads.forget_old_objects()
        with self.reads.limit_unasked_reads():
            self.reads.route = locate_subject(
                self.runtime, self.inquiry, self.models, self.reads, subject, args.cluster
            )
            blocks = self.reads.format_evidence_blocks(filter(None, [self.reads.route.lookup]))
            cluster = self.reads.tool_runner.resolve_cluster_name(self.reads.route.target.cluster)
            shared_reads = None
            if self.destination.can_offer:  # after the channel, it reads for itself
                shared_reads = open_shared_reads(self.runtime, self.inquiry, self.reads, cluster)
            reader = self._open_reader(cluster, emit, shared_reads.call_tool if shared_reads else None)
            symptom = redact(args.symptom) or self.inquiry.text
            blocks += self._describe_fault(reader, subject, symptom=symptom, alert=None)
        if shared_reads and shared_reads.read_at < self.reads.prompt_time:
            notice = f"uses reads from {shared_reads.read_at:%H:%M:%S} UTC; ask again for fresh ones"
            self.remarks.notices.append(notice)
            blocks.append(_SHARED_READS_PROMPT.format(time=format_time(shared_reads.read_at)))
        text = "\n\n".join([*blocks, *self.notes.recall_notes_for_model(subject)])
        namespaces = {
            str(call.call.args.get("namespace", "")) for call in reader.calls if call.call.tool == "diagnose"
        }
        return text + self.briefing.load_instructions(cluster, namespaces, text)

    def _open_reader(
        self, cluster: str, emit: Callable[[Event], None], call_tool: ToolCaller | None = None
    ) -> Reader:
        self.reads.investigated_clusters.append(cluster)
        self.reads.origin_tracker.add_origins(Origins(frozenset({cluster} - {""})))
        reader = self.reads.create_context_reader(emit, Spend(self.runtime.limits), cluster, call_tool)
        reader.calls.call_id_prefix = f"investigation_{len(self.reads.investigated_clusters)}"
        runner = self.reads.tool_runner.copy_for_cluster(cluster)
        reader.calls.unavailable_tools = list_unavailable_tools(self.runtime.sources, runner)
        reader.calls.has_namespace_rules = self.runtime.policy.by_namespace
        return reader

    def _describe_fault(
        self, reader: Reader, subject: str, *, symptom: str, alert: dict[str, JsonValue] | None
    ) -> list[str]:
        from interlock.agent.investigation.initial_context import build_initial_context
        from interlock.agent.investigation.telemetry import TELEMETRY_TOOLS
        from interlock.agent.turn.earlier_incidents import EarlierIncidents

        reads = self.reads
        earlier_ids = reads.evidence.get_display_id_map().keys()
        blocks = (
            [f"These facts are from cluster {reads.investigated_clusters[-1]}."]
            if reads.target.cluster
            else []
        )
        full_subject = self._append_default_namespace(subject, reader)
        alert = alert or self._find_quoted_alert(reader, subject)
        facts = build_initial_context(
            reader,
            full_subject,
            self.runtime.redactor.clean_text,
            symptom=symptom,
            alert=alert,
            earlier_ended_at=self.inquiry.question.earlier_ended_at,
            has_monitoring=has_monitors(reads.tool_runner),
            telemetry_tools=TELEMETRY_TOOLS - reader.calls.unavailable_tools,
        )
        blocks.append(facts)
        if failed_call := reader.names.find_missing_namespace(subject):
            blocks.append(f"There is {failed_call.error}")
        reads.survey_ids |= reads.evidence.get_display_id_map().keys() - earlier_ids
        incidents = EarlierIncidents(
            self.runtime, self.inquiry, self.models, reads, self.remarks, self.destination
        )
        return [*incidents.recall_incidents(reader, full_subject, alert), *blocks]

    def _find_quoted_alert(self, reader: Reader, subject: str) -> dict[str, JsonValue] | None:
        from interlock.agent.investigation.quoted_alerts import select_referenced_alert

        if not self.reads.quoted_evidence or (self.inquiry.is_follow_up and self.destination.can_offer):
            return None
        if any(mention.is_exact for mention in reader.names.find_object_mentions(subject)):
            return None
        return select_referenced_alert(self.reads.quoted_evidence, reader)

    def _append_default_namespace(self, text: str, reader: Reader) -> str:
        """Return the text, with the default namespace appended if it names no object or namespace."""
        namespace = self.inquiry.choose_default_namespace(self.reads.quoted_evidence)
        if namespace and not reader.names.find_object_mentions(text):
            return f"{text} in {namespace}"
        return text
