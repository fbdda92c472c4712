"""Shows the advice on a proposal. Slack finds no link and no mention in these kinds of block."""

from __future__ import annotations

from interlock.agent.advice.model import Advice
from interlock.surfaces.slack.blocks import build_footnote_block, build_text_block
from interlock.surfaces.slack.rich_text import Block


def build_advice_blocks(advice: Advice | None) -> list[Block]:
    """Only concerns get large print, so that their absence does not look like an approval."""
    if advice is None:
        return []
    if not advice.concerns:
        return [build_footnote_block(f"{advice.heading}. {advice.footnote}".strip())]
    blocks = [build_text_block(advice.heading, bold=True)]
    for number, concern in enumerate(advice.concerns, start=1):
        blocks.append(build_text_block(f"Concern {number}: {concern.consequence}"))
        blocks.append(build_footnote_block(f"{concern.source_note}\n{concern.memory_note}".strip()))
    return [*blocks, build_footnote_block(advice.footnote)]
