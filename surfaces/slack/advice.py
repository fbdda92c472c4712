"""Shows the advice on a proposal. Slack finds no link and no mention in these kinds of block."""

from __future__ import annotations

from interlock.agent.changes.advice.model import Advice
from interlock.approvals.gate.decisions import Decision
from interlock.approvals.record.changes import Change
from interlock.core.text.wording import join_first_names
from interlock.surfaces.slack.blocks import build_footnote_block, build_text_block
from interlock.surfaces.slack.rich_text import Block


def build_advice_blocks(advice: Advice | None) -> list[Block]:
    """Only concerns get large print, so that their absence does not look like an approval."""
    if advice is None:
        return []
    if not advice.concerns:
        return [build_footnote_block(_summarize_advice(advice))]
    blocks = [build_text_block(advice.heading, bold=True)]
    for number, concern in enumerate(advice.concerns, start=1):
        blocks.append(build_text_block(f"Concern {number}: {concern.consequence}"))
        blocks.append(build_footnote_block(f"{concern.source_note}\n{concern.memory_note}".strip()))
    return [*blocks, build_footnote_block(advice.footnote)]


def _summarize_advice(advice: Advice) -> str:
    if advice.state != "finished":
        return f"{advice.heading}."
    written_at = f", {advice.written_at:%Y-%m-%d %H:%M} UTC" if advice.written_at else ""
    summary = f"{advice.heading} (a model{written_at})."
    return f"{summary} Not read: {join_first_names(advice.unread)}." if advice.unread else summary


def list_unwarned_approvals(change: Change, advice: Advice | None) -> list[Decision]:
    """Return the approvals that came before a concern, unless the change has ended without running."""
    has_ended_unused = not (change.is_open or change.is_running or change.outcome)
    if advice is None or not advice.concerns or advice.written_at is None or has_ended_unused:
        return []
    return [
        decision
        for decision in change.decisions
        if decision.verdict == "approve" and decision.at <= advice.written_at
    ]


def describe_late_concern(change: Change) -> str:
    next_step = "Its page can still cancel it." if change.is_open else "It has already started."
    return f"The second opinion on {change.id} raised a concern after an approval was given. {next_step}"
