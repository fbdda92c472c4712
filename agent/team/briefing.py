"""Provides team knowledge to the language model for one question.

The team's guidance goes into the question's message. Past incidents are available as a tool.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from typing import TYPE_CHECKING, Any

from interlock.agent.answers.answer import Answer, build_shown_evidence
from interlock.agent.team.access import GUIDANCE_TOOL
from interlock.agent.team.guidance import GuidanceContext, TeamGuidance, format_guidance_for_prompt
from interlock.agent.team.past_incidents import PastIncidents
from interlock.agent.team.settings import TeamSettings
from interlock.core.errors import PolicyDenied
from interlock.core.formats.json_view import JsonView

if TYPE_CHECKING:
    from interlock.agent.answers.evidence_list import EvidenceList
    from interlock.agent.context.reader import Reader
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.agent.question.model import Question
    from interlock.agent.visibility.data_origins import OriginTracker
    from interlock.tools.tool import Tool


@dataclass(frozen=True)
class TeamBriefing:
    """The team knowledge for one question. `report_limit` adds a limitation to the answer."""

    runtime: IncidentServices
    question: Question
    conversation: str
    cluster: str
    origins: OriginTracker
    evidence: EvidenceList
    report_limit: Callable[[str], None]

    def build_past_incident_tools(self) -> dict[str, Tool[Any]]:
        """Return the `past_incidents` tool by its name, or {} for automatic triage."""
        tool = PastIncidents(
            self.runtime, self.question.principal, self.cluster, self.origins.add_turn_origins
        )
        return {tool.name: tool} if tool.is_offered() else {}

    def load_team_instructions(
        self, provider: str, reader: Reader, question_text: str, initial_context: str
    ) -> str:
        """Return the team's instructions and skills as text to append after the initial context.

        The initial context is the evidence that was read before the first model call. Return an empty string
        if no text applies or the policy denies the read.
        """
        runtime, question = self.runtime, self.question
        if not runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label():
            return ""

        @cache
        def find_question_namespaces() -> set[str]:
            mentioned_objects = (
                ref for mention in reader.names.find_object_mentions(question_text) for ref in mention.objects
            )
            alert_namespace = question.alert.labels.get("namespace", "") if question.alert else ""
            return {ref.namespace or ref.name for ref in mentioned_objects} | (
                {alert_namespace} if alert_namespace else set()
            ) or {question.namespace}

        guidance_context = GuidanceContext(
            question.principal,
            provider,
            self.cluster,
            question.channel,
            find_question_namespaces,
            question_text,
            initial_context,
        )
        tool = TeamGuidance(runtime, guidance_context)
        try:
            guidance = runtime.calls(question.principal, self.conversation, more={tool.name: tool}).call_tool(
                tool.name, {}
            )
        except PolicyDenied as denial:
            self.report_limit(f"the team's instructions were not read: {denial.message}")
            return ""
        self.origins.add_evidence_origins(guidance)
        self.evidence.add(guidance)
        return format_guidance_for_prompt(self.evidence.get_display_id(guidance.id), guidance)

    def attach_guidance_to_answer(self, answer: Answer) -> Answer:
        """Return the answer with the team's instructions and skills added to its evidence.

        They are added even if no sentence cites them, because they still influenced the answer. Each file
        that could not be read adds a notice.
        """
        guidance = [
            (display_id, evidence)
            for display_id, evidence in self.evidence.list_with_display_ids()
            if evidence.tool == GUIDANCE_TOOL
        ]
        cited_ids = {answer_evidence.id for answer_evidence in answer.evidence}
        uncited_guidance = [
            build_shown_evidence(display_id, evidence)
            for display_id, evidence in guidance
            if evidence.text and display_id not in cited_ids
        ]
        read_errors = [
            reason
            for _, evidence in guidance
            for reason in JsonView({"data": evidence.data}).get_string_list("data", "unreadable")
        ]
        return answer.model_copy(
            update={
                "evidence": [*answer.evidence, *uncited_guidance],
                "notices": [*answer.notices, *read_errors],
            }
        )
