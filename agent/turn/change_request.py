"""Words a change that a person names, and withdraws a request for them.

Threat: text that a model has read persuades it to cause a change, or to present its own words as a person's.
Guarantee: nothing here stores a request; only a person's press does. The reason of an offer says that a model wrote it.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from pydantic import Field, JsonValue, model_validator

from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.drafts import DRAFT_ACTION
from interlock.agent.changes.offers.fix_tool import IS_FIX_DESCRIPTION
from interlock.agent.incidents.record import load_incident_record
from interlock.core.errors import NotFound, PolicyDenied, StoreFailed
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.core.messaging.events import ProposalEvent
from interlock.core.messaging.outbox import Outbox, StoredAnswerEvent
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.runbook_actions import require_page_declares_action
from interlock.tools.tool import Args, Context, Result, Tool

if TYPE_CHECKING:
    from interlock.agent.changes.offers.requests import RequestServices
    from interlock.agent.intake.model import Question
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal
    from interlock.core.store import Store

CHANGE_TOOL_NAME = "request_change"
MAX_CHANGES_PER_QUESTION = 3
"""Maximum number of changes that one answer may offer.

A higher number indicates a loop or an injected instruction.
"""


@dataclass
class ChangeRequester:
    """Acts for the asker of one question."""

    runtime: RequestServices
    change_client: ChangeClient
    principal: Principal
    conversation: str
    can_request: bool = True
    """False if no person asked the question."""
    has_request_scope: bool = True
    notices: tuple[str, ...] = ()
    """The refusals that the answer shows, whatever the model writes."""

    def build_request(self, action: str, args: dict[str, JsonValue], reason: str, runbook: str) -> Offer:
        """Return what the model asks for. Raises PolicyDenied if a model may not ask for it."""
        if not self.can_request:
            raise PolicyDenied("nobody asked for a change", rule="no-wish", hint="call offer_fix")
        if action == DRAFT_ACTION:  # these arguments would skip the check for copied text
            raise PolicyDenied(
                "a person requests a draft with its button", rule="draft-audience", hint="call iac_draft"
            )
        if action == "pull-request":  # Every reader of the repository would see these texts.
            args = {name: value for name, value in args.items() if name not in ("cause", "evidence")}
        reason = f"[written by a language model]{f' [named by {runbook}]' if runbook else ''} {reason}"
        return Offer(label="", action=action, args=args, reason=reason)

    def _require_request_scope(self) -> None:
        if not self.has_request_scope:
            refusal = "this token lacks the scope request, so no change was withdrawn"
            self.notices = (refusal,)
            raise PolicyDenied(refusal, rule="token-scope", hint="use a token with that scope")

    def withdraw_request(self, change_id: str) -> Change:
        """Withdraw a request of this conversation. Raises NotFound, or the errors of `ChangeClient.withdraw_change`."""
        if not self.can_request or self.principal.kind != "person":
            raise PolicyDenied("nobody asked to withdraw a change", rule="no-wish")
        self._require_request_scope()
        record = load_incident_record(self.runtime, self.principal, self.conversation)
        change_id = self.change_client.get(self.principal, change_id).id  # it may have joined another
        if all(change.id != change_id for change in record.changes):
            raise NotFound(
                "this change was not requested in this conversation", hint="its page can cancel it"
            )
        return self.change_client.cancel_change(
            self.principal, change_id, note="withdrawn by a requester", stops_run=True
        )


def create_change_requester(
    runtime: RequestServices, question: Question, conversation: str
) -> ChangeRequester | None:
    """Create the change requester for a question, or return None if changes are disabled."""
    if runtime.approvals is None:
        return None
    return ChangeRequester(
        runtime,
        runtime.approvals.change_client,
        principal=runtime.people.resolve_principal(question.principal).principal,
        conversation=conversation,
        can_request=question.can_request_changes,
        has_request_scope=question.has_request_scope,
    )


class RequestArgs(Args):
    """The arguments of a change request."""

    action: str = Field(min_length=1, max_length=100, description="its name in the catalogue")
    args: dict[str, JsonValue] = Field(description="its arguments, without the cluster")
    reason: str = Field(
        min_length=1, max_length=800, description="why, for the people who decide; cite what was seen"
    )
    cluster: str = Field("", description="required if there are several")
    runbook: str = Field(
        "",
        max_length=400,
        description="only a page whose front matter names this action; name any other in `reason`",
    )
    is_fix: bool | None = Field(None, description=IS_FIX_DESCRIPTION)

    def resolve_runbook(self, context: Context) -> str:
        if not self.runbook:
            return ""
        return require_page_declares_action(require_knowledge_base(context), self.runbook, self.action)

    @model_validator(mode="before")
    @classmethod
    def _move_cluster_out_of_args(cls, raw_input: Any) -> Any:  # noqa: ANN401 - whatever the model sent
        action_args = raw_input.get("args") if isinstance(raw_input, dict) else None
        if not isinstance(action_args, dict) or "cluster" not in action_args:
            return raw_input
        cluster = action_args["cluster"]
        if raw_input.get("cluster") not in (None, "", cluster):
            raise ValueError("two clusters are named")
        other_args = {name: value for name, value in action_args.items() if name != "cluster"}
        return {**raw_input, "args": other_args, "cluster": cluster}


class WithdrawArgs(Args):
    """The request to withdraw."""

    change: str = Field(min_length=1, max_length=32, description="its id")


class WithdrawChange(Tool[WithdrawArgs]):
    """The tool that withdraws a request of one question's asker."""

    name = "withdraw_change"
    title = "Withdraw a request"
    description = "Withdraws a request of this conversation that the asker no longer wants, also between steps. It undoes nothing."
    systems = ("changes",)
    args = WithdrawArgs

    def __init__(self, requester: ChangeRequester) -> None:
        self._requester = requester

    def run(self, args: WithdrawArgs, context: Context) -> Result:
        change = self._requester.withdraw_request(args.change)
        locator = QueryLocator(system="changes", query=change.id)
        has_started = not change.is_open and change.state != "REVOKED"
        has_left = self._requester.change_client.can_only_leave(self._requester.principal, change)
        report: JsonValue = {"id": change.id, "has_started": has_started, "has_left": has_left}
        return Result("report", f"change {change.id}", report, (locator,))

    def render_text(self, data: JsonValue) -> str:
        change = view_json(data)
        if change.get_bool("has_left"):
            return f"The asker left {change.get_text('id')}. It stays open for its first requester, and runs once approved."
        if change.get_bool("has_started"):
            return f"{change.get_text('id')} has started. No further step starts, and nothing is undone."
        return f"{change.get_text('id')} is withdrawn, and will not run."


@lru_cache(maxsize=32)
def build_args_model_with_catalogue(catalogue: str) -> type[RequestArgs]:
    """Build the argument model whose `action` description lists the action catalogue.

    The catalogue cannot go in the tool description, because Azure OpenAI rejects one of more than 1,024
    characters.
    """

    class ChangeArgs(RequestArgs):
        """The arguments of a change request."""

        action: str = Field(min_length=1, max_length=100, description=catalogue)

    return ChangeArgs


def list_recent_change_events(store: Store, conversation: str) -> list[ProposalEvent]:
    """Return the change events of a conversation since its last answer, oldest first.

    Return an empty list if the store fails.
    """
    try:
        return _read_proposal_events_since_answer(Outbox(store), conversation)
    except StoreFailed:
        return []


def _read_proposal_events_since_answer(outbox: Outbox, conversation: str) -> list[ProposalEvent]:
    proposal_events: list[ProposalEvent] = []
    for event in outbox.list_conversation_events(conversation):
        if isinstance(event, StoredAnswerEvent):
            proposal_events.clear()
        elif isinstance(event, ProposalEvent):
            proposal_events.append(event)
    # Each new measurement of an open request repeats its event.
    return list({(event.change, event.state, event.text): event for event in proposal_events}.values())
