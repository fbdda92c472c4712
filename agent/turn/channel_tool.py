"""The tool `channel_read`: what was said in the asker's channel.

Threat: somebody's message in the channel becomes an offer, or reaches readers outside the channel.
Mechanism: after this tool the turn can offer nothing, and its answer is stored outside the thread's
conversation. Guarantee: no later turn of the thread gets the messages or their summary.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.changes.offers.fix_tool import FIX_TOOL_NAME
from interlock.agent.intake.discussion import (
    DISCUSSION_PROMPT,
    ChannelContent,
    convert_discussion_to_evidence,
)
from interlock.agent.intake.quotes import Quote, format_unread_notices
from interlock.agent.intake.watches import WATCH_TOOL_NAME
from interlock.agent.llm.tools import CompositeTool
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME, WithdrawChange
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.own_records import OWN_RECORDS_PROMPT, OWN_RECORDS_SUBJECT, OwnRecords
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.core.errors import PolicyDenied
from interlock.core.messaging.events import Event
from interlock.tools.tool import Args

CHANNEL_TOOL = "channel_read"
_DESCRIPTION = (
    "What people and apps wrote in this channel: for a recap, a status update, a handover or a postmortem. "
    "After it you can neither request nor offer a change, so do that first."
)
_RECORDS_PROMPT = (
    "Your own posts are not among these messages. Read them with sql_query: incidents, changes and threads, joined by "
    "conversation. Name each change with its state; one that awaits approval is open."
)
_ACTING_TOOLS = frozenset({CHANGE_TOOL_NAME, WithdrawChange.name, FIX_TOOL_NAME, WATCH_TOOL_NAME})


def build_channel_tool(
    runtime: TurnServices,
    reads: TurnReads,
    remarks: Remarks,
    destination: Destination,
    own_records: OwnRecords,
    read_channel: Callable[[], ChannelContent],
) -> CompositeTool:
    def read_channel_for_model(_args: Args, _emit: Callable[[Event], None]) -> str:
        content = read_channel()
        destination.forbid_changes()
        destination.divert_answer(content.answer_conversation)
        remarks.unread_notices += map(runtime.redactor.clean_text, format_unread_notices(content.gaps))
        blocks = format_discussion_blocks(reads, remarks, own_records, content.messages, conversations=())
        return "\n\n".join([*blocks, _RECORDS_PROMPT])

    return CompositeTool(CHANNEL_TOOL, _DESCRIPTION, Args, read_channel_for_model)


def refuse_action_after_channel(destination: Destination, tool: str) -> None:
    """Raise PolicyDenied for a tool that acts in the asker's name, once the channel was read."""
    if destination.summary_conversation and tool in _ACTING_TOOLS:
        raise PolicyDenied(
            f"{tool} cannot follow {CHANNEL_TOOL}",
            rule="no-wish",
            hint="the asker can ask for it in a new message",
        )


def format_discussion_blocks(
    reads: TurnReads,
    remarks: Remarks,
    own_records: OwnRecords,
    messages: Sequence[Quote],
    conversations: Sequence[str],
) -> list[str]:
    """Return the messages and Interlock's own records of these conversations, as evidence for the model."""
    discussion = convert_discussion_to_evidence(messages, reads.tool_runner)
    blocks = reads.format_evidence_blocks(discussion) or ["No message of the channel was read."]
    blocks.append(DISCUSSION_PROMPT)
    if record_quotes := own_records.collect_quotes(conversations):
        record_evidence = convert_discussion_to_evidence(
            record_quotes, reads.tool_runner, OWN_RECORDS_SUBJECT
        )
        blocks += [*reads.format_evidence_blocks(record_evidence), OWN_RECORDS_PROMPT]
    if remarks.unread_notices:
        notices = "\n".join(remarks.unread_notices)
        blocks.append(wrap_in_evidence_markers("Readers see this below the answer", notices))
    return blocks
