"""The data source for the team's instructions and skills."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from pydantic import BaseModel, JsonValue

from interlock.agent.access.source_contract.source import Source
from interlock.agent.team.access import GUIDANCE_SYSTEM, GUIDANCE_TOOL, can_read_guidance_source
from interlock.agent.team.settings import TeamSettings
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest
from interlock.core.policy.egress import Origins
from interlock.tools.analysis.diagnose.log_rules import TeamLogRules


class TeamSource(Source):
    """The source for the texts in `team.instructions` and `team.skills`."""

    name = GUIDANCE_SYSTEM
    tool_names = frozenset({GUIDANCE_TOOL})

    def open_backends(self) -> Iterable[object]:
        """Return the team's own log checks, for the diagnosis."""
        log_checks = self.runtime.settings.get_section(TeamSettings).log_checks
        return [TeamLogRules(log_checks)] if log_checks else []

    def list_origins(self) -> Origins:
        """Return `instructions:NAME` for each instruction and `skills:NAME` for each skills folder."""
        return Origins(
            sources=frozenset(self.runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label())
        )

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return no origins, because the tool itself omits the texts that may not be sent to the model."""
        return Origins()

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the labels of the instructions and skills that the evidence contains."""
        return Origins(
            sources=frozenset(
                label for call in evidence.list_call_records() for label in call.find_queries(GUIDANCE_SYSTEM)
            )
        )

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Return None. The texts need no tool authorization, because they are not read from a cluster."""
        return None

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may see each instruction and skills folder that the calls read."""
        labels = {label for call in calls for label in call.find_queries(GUIDANCE_SYSTEM)}
        return all(can_read_guidance_source(self.runtime, reader, label) for label in labels)

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return self.runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label()

    def list_read_entries(self, call: CallRecord) -> set[str]:
        return call.find_queries(GUIDANCE_SYSTEM)


SOURCE = TeamSource
