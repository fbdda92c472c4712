"""Guards a language model's tool calls with what only the turn knows."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from pydantic import JsonValue

from interlock.agent.access.visibility.call_records import list_calls_behind_error
from interlock.agent.changes.offers.fix_tool import FIX_TOOL_NAME
from interlock.agent.team.briefing import TeamBriefing
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME
from interlock.agent.turn.channel_tool import refuse_action_after_channel
from interlock.agent.turn.clusters import list_read_clusters
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.core.errors import BadInput, InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView, iter_json_strings


@dataclass(frozen=True)
class ModelToolGuard:
    """Stands between a model and the tool runner."""

    runtime: TurnServices
    inquiry: Inquiry
    reads: TurnReads
    destination: Destination
    briefing: TeamBriefing

    def call_tool(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        """Call a tool. What its error reveals restricts the answer's readers, as a result does."""
        refuse_action_after_channel(self.destination, name)
        self.reads.forget_old_objects()
        if name in (CHANGE_TOOL_NAME, FIX_TOOL_NAME):
            request = JsonView(dict(args))
            cluster = request.get_text("cluster") or request.get_text("args", "cluster")
            self._require_instructions(cluster or self._require_certain_cluster(), request)
        call_tool = self.reads.origin_tracker.wrap_tool_call(
            partial(self.reads.tool_runner.call_tool, accepts_absence=True, needs_totals=False)
        )
        try:
            return call_tool(name, args)
        except InterlockError as error:
            self.reads.uncited_calls += list_calls_behind_error(
                error.format_with_hint(), self.reads.tool_runner.object_names
            )
            raise

    def _require_certain_cluster(self) -> str:
        """Return the cluster of a change that names none. Among several, the default is never assumed."""
        clusters = {
            *self.inquiry.named_clusters,
            *self.inquiry.mentioned_clusters,
            *list_read_clusters(self.runtime, self.reads),
        }
        if self.reads.target.cluster and clusters != {self.inquiry.given_cluster}:
            raise BadInput(
                "a change needs its `cluster`, because there are several", hint="call again with it"
            )
        return self.reads.tool_runner.resolve_cluster_name("")

    def _require_instructions(self, cluster: str, request: JsonView) -> None:
        """Send a change back once, if the model lacks the team's instructions for its place."""
        possible_namespaces = set(iter_json_strings(dict(request.raw)))
        instructions = self.briefing.load_instructions(cluster, possible_namespaces, "")
        if self.briefing.has_unread_instructions():
            raise BadInput(
                f"nothing was done. Read the team's new instructions, and call again if the change still fits.{instructions}"
            )
