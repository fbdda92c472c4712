"""Builds the tools and backends that belong to one question."""

from __future__ import annotations

from functools import partial
from typing import Any

from interlock.agent.changes.offers.action_list import describe_enabled_actions
from interlock.agent.changes.offers.fix_tool import FIX_TOOL_NAME, build_fix_tool
from interlock.agent.changes.offers.owners import GitOwnershipChecker
from interlock.agent.changes.offers.request_list import ListRequests
from interlock.agent.intake.quotes import list_attachments
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME, ChangeRequester, WithdrawChange
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.named_offers import build_change_offer_tool, withdraw_corrected_requests
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.approvals.client.change_readers import can_read_namespaces
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import SystemClock
from interlock.core.store.typed_values import TypedValueStore
from interlock.tools.analysis.sql.inputs import QueryInputs
from interlock.tools.tool import Tool


def build_change_tools(
    runtime: TurnServices, inquiry: Inquiry, requester: ChangeRequester
) -> dict[str, Tool[Any]]:
    settings = runtime.settings.get_section(ApprovalsSettings)
    catalogue = describe_enabled_actions(
        settings,
        lambda cluster, namespace: can_read_namespaces(runtime.policy, inquiry.asker, cluster, [namespace]),
    )
    ownership = GitOwnershipChecker(runtime, requester.change_client)
    fix_tool = build_fix_tool(ownership, inquiry.asker)
    change_tool = build_change_offer_tool(requester, catalogue, fix_tool)
    withdraw_corrected = partial(withdraw_corrected_requests, requester)
    return {
        CHANGE_TOOL_NAME: change_tool,
        WithdrawChange.name: WithdrawChange(requester),
        FIX_TOOL_NAME: build_fix_tool(ownership, inquiry.asker, withdraw_corrected),
        ListRequests.name: ListRequests(
            runtime, requester.change_client, requester.principal, inquiry.question.group_reader
        ),
    }


def build_query_inputs(runtime: TurnServices, inquiry: Inquiry, reads: TurnReads) -> QueryInputs:
    attachments = list_attachments(inquiry.question.quotes)
    if inquiry.previous_turns and not inquiry.question.shared:  # a chat thread brings its files again
        from interlock.agent.intake.uploads import list_earlier_files

        attachments[:0] = list_earlier_files(runtime.store, inquiry.conversation, inquiry.asker.id)
    return QueryInputs(attachments, reads.evidence.find_by_display_id, inquiry.text)


def keep_typed_values(runtime: TurnServices, inquiry: Inquiry, reads: TurnReads) -> None:
    """Let this and the asker's later questions use the addresses and IBANs that they typed."""
    typed_text = "\n".join([inquiry.question.text, *inquiry.question.typed_values])
    values_by_marker = reads.tool_runner.hidden_values.add_typed_text(typed_text)
    typed_values = TypedValueStore(runtime.store, SystemClock(), inquiry.asker.id)
    typed_values.save_values(values_by_marker)
