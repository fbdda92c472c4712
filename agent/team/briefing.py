"""Provides team knowledge to the language model for one question.

The team's guidance goes into the question's message, or follows the first result from its cluster or namespace.
Past incidents are available as a tool.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import Any

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.answer import Answer, build_shown_evidence
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.model import Question
from interlock.agent.team.access import GUIDANCE_TOOL
from interlock.agent.team.guidance import GuidanceContext, TeamGuidance, format_guidance_for_prompt
from interlock.agent.team.memory import MemoryServices
from interlock.agent.team.past_incidents import PastIncidents
from interlock.agent.team.settings import TeamSettings
from interlock.core.errors import PolicyDenied
from interlock.core.evidence.model import Evidence, ObjectLocator
from interlock.core.formats.json_view import JsonView, view_json
from interlock.tools.tool import Tool

_LATER_INSTRUCTIONS_PROMPT = (
    "\n\nThe team has instructions for some namespaces. They come with your first read there, so read a workload "
    "before you advise on it."
)
_NAME_PATTERN = re.compile(r"[a-z0-9-]+")


@dataclass
class TeamBriefing:
    """The team knowledge for one question. `report_limit` adds a limitation to the answer."""

    runtime: MemoryServices
    question: Question
    conversation: str
    cluster: str
    origins: OriginTracker
    evidence: EvidenceList
    report_limit: Callable[[str], None]
    provider: str
    count_model_calls: Callable[[], int]
    _last_loading_round: int = field(default=-1, init=False)
    _question_text: str = field(default="", init=False)
    _loaded_lengths: dict[str, int] = field(default_factory=dict, init=False)
    _lock: threading.Lock = field(default_factory=threading.Lock, init=False)

    def build_past_incident_tools(
        self, find_uncounted_authors: Callable[[list[Turn]], set[str]]
    ) -> dict[str, Tool[Any]]:
        """Return the `past_incidents` tool by its name, or {} for automatic triage."""
        tool = PastIncidents(
            self.runtime,
            self.question.principal,
            self.cluster,
            self.origins,
            find_uncounted_authors,
        )
        return {tool.name: tool} if tool.is_offered() else {}

    def load_instructions_for_question(
        self, clusters: Sequence[str], question_text: str, known_text: str
    ) -> str:
        """Return the instructions and skills that apply before anything is read, as text for the model."""
        self._question_text = question_text
        namespaces = {*_NAME_PATTERN.findall(question_text.lower()), self.question.namespace}
        texts = [self.load_instructions(cluster, namespaces, known_text) for cluster in clusters]
        scopes = self.runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label()
        if any(scope.namespaces for label, scope in scopes.items() if label not in self._loaded_lengths):
            texts.append(_LATER_INSTRUCTIONS_PROMPT)
        return "".join(texts)

    def load_instructions_for_evidence(self, evidence: Evidence) -> str:
        """Return the instructions for the cluster and namespace that a call read, unless the model has them."""
        cluster = str(evidence.args.get("cluster") or self.cluster)
        namespaces = list_evidence_namespaces(evidence)
        scopes = self.runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label()
        has_new_scope = any(
            namespaces.intersection(scope.namespaces) or scope.cluster == evidence.args.get("cluster")
            for label, scope in scopes.items()
            if label not in self._loaded_lengths
        )
        return self.load_instructions(cluster, namespaces, "") if has_new_scope else ""

    def load_instructions(self, cluster: str, namespaces: Collection[str], known_text: str) -> str:
        """Return the texts that apply and that the model does not have yet. Skills also match `known_text`."""
        if not self.runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label():
            return ""
        guidance_context = GuidanceContext(
            principal=self.question.principal,
            provider=self.provider,
            cluster=cluster,
            channel=self.question.channel,
            namespaces=namespaces,
            question_text=self._question_text,
            initial_context=known_text,
            loaded_lengths=self._loaded_lengths,
        )
        tool = TeamGuidance(self.runtime, guidance_context)
        runner = self.runtime.calls(self.question.principal, self.conversation, more={tool.name: tool})
        with self._lock:
            try:
                guidance = runner.call_tool(tool.name, {})
            except PolicyDenied as denial:
                self.report_limit(f"the team's instructions were not read: {denial.message}")
                return ""
            for text in view_json(guidance.data).get_children("texts"):
                self._loaded_lengths[text.get_text("title")] = len(text.get_text("text"))
                self._last_loading_round = self.count_model_calls()
        self.origins.add_evidence_origins(guidance)
        return format_guidance_for_prompt(self.evidence.assign_display_id(guidance), guidance)

    def has_unread_instructions(self) -> bool:
        """Return whether a text was loaded after the model's last reply."""
        return self._last_loading_round == self.count_model_calls()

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
                "notices": [*answer.notices, *dict.fromkeys(read_errors)],
            }
        )


def list_evidence_namespaces(evidence: Evidence) -> set[str]:
    """Return the one namespace that a result is about. A list across namespaces is about none."""
    if namespace := evidence.args.get("namespace"):
        return {str(namespace)}
    namespaces = {
        locator.namespace or "" for locator in evidence.locators if isinstance(locator, ObjectLocator)
    }
    return namespaces if len(namespaces) == 1 else set()
