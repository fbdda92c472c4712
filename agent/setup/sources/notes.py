"""The data source for team notes. A note's evidence includes the calls that it came from, so their sources decide."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from interlock.agent.access.source_contract.source import Source
from interlock.agent.answers.notes import SEARCH_TOOL
from interlock.agent.team.notes.model import NOTES_SYSTEM, PROPOSE_TOOL
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest
from interlock.core.policy.egress import Origins


class NoteSource(Source):
    """The source for the notes in Interlock's own database."""

    name = NOTES_SYSTEM
    tool_names = frozenset({SEARCH_TOOL, PROPOSE_TOOL})

    def open_backends(self) -> Iterable[object]:
        from interlock.agent.team.notes.ranking import NoteRanking  # it loads the database driver

        return [NoteRanking(self.runtime.store)]

    def list_origins(self) -> Origins:
        """Return no origins. A note has those of its conversation, and the tool reports them itself."""
        return Origins()

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        return AuthzRequest(SEARCH_TOOL, "*")

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        return True


SOURCE = NoteSource
