"""The data source for the chat itself: text that is quoted with a question, and the watches that a user
creates there.
"""

from __future__ import annotations

from collections.abc import Sequence

from interlock.agent.access.source_contract.source import Source
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.policy import AuthzRequest
from interlock.core.policy.egress import Origins


class ConversationSource(Source):
    """The source for the user's own text.

    It holds no other data, because a watch reads its data through nested tool calls.
    """

    name = "conversation"
    tool_names = frozenset({CHAT_TOOL, "watch"})

    def list_origins(self) -> Origins:
        """Return no origins, because the text of a question has no origin label."""
        return Origins()

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Build the authorization request for a call.

        Return None for quoted chat text, because it is not read from a cluster.
        """
        return None if call.tool == CHAT_TOOL else super().build_authorization_request(call)

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader gets the words of the channels in which these calls were asked for."""
        from interlock.agent.access.visibility.places import is_in_places

        return all(is_in_places(self.runtime, reader, call) for call in calls)


SOURCE = ConversationSource
