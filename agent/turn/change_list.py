"""The `list_changes` tool, with which a model reads the changes of all conversations."""

from __future__ import annotations

from pydantic import Field, JsonValue

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.intake.quotes import render_quote_rows
from interlock.agent.turn.change_request import ChangeRequester
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.own_records import build_change_record
from interlock.agent.turn.services import TurnServices
from interlock.core.evidence.model import QueryLocator
from interlock.core.identity.display_names import load_display_names
from interlock.tools.tool import Args, Context, Result, Tool

_MAX_CHANGES = 20


class ChangeListArgs(Args):
    """Which changes."""

    only_open: bool = Field(default=False, description="Undecided, running, or still to go back.")


class ListChanges(Tool[ChangeListArgs]):
    """Its locators restrict an answer to the readers of each change."""

    name = "list_changes"
    title = "List requested changes"
    description = (
        "The newest changes requested in any thread: where each stands, who started and approved it."
    )
    systems = ("changes",)
    args = ChangeListArgs

    def __init__(
        self,
        runtime: TurnServices,
        models: TurnModels,
        origin_tracker: OriginTracker,
        requester: ChangeRequester,
    ) -> None:
        self._runtime = runtime
        self._models = models
        self._origin_tracker = origin_tracker
        self._requester = requester

    def run(self, args: ChangeListArgs, context: Context) -> Result:
        client = self._requester.change_client
        principal = self._requester.principal
        if args.only_open:
            changes = client.list_open_changes(principal)[:_MAX_CHANGES]
        else:
            changes = client.list_visible_changes(principal, limit=_MAX_CHANGES)
        rows: list[JsonValue] = []
        locators = []
        names = load_display_names(self._runtime.store, self._runtime.people)
        for change in changes:
            record = build_change_record(change, names.format_name_with_id)
            if self._models.can_receive(record.origins):
                self._origin_tracker.add_origins(record.origins)
                rows.append({"source": record.quote.label, "text": record.quote.text})
                locators.append(QueryLocator(system="changes", query=change.id))
        limits = [f"changes before the newest {_MAX_CHANGES}"] if len(changes) == _MAX_CHANGES else []
        if len(rows) < len(changes):
            limits.append("changes that the policy keeps from the model")
        return Result(
            "report", "the changes that the asker may see", rows, tuple(locators), limits=tuple(limits)
        )

    def render_text(self, data: JsonValue) -> str:
        return render_quote_rows(data) or "No such change is visible to the asker."
