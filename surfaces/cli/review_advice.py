"""Asks for the advice of `interlock review`, and formats it for a comment."""

from __future__ import annotations

from pathlib import Path

import click

from interlock.agent.changes.advice.model import Advice
from interlock.agent.changes.advice.reviews import advise_on_review
from interlock.agent.runtime import Runtime
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.surfaces.cli.live_status import show_work_progress
from interlock.tools.iac.drafts.review.markdown import CommentAdvice
from interlock.tools.iac.terraform.report.markdown import escape_markdown, format_code_span


def ask_for_advice(runtime: Runtime, evidence: Evidence, cache_folder: Path | None) -> Advice:
    """Return the advice. No failure of it may cost the review, or change its exit code."""
    try:
        with show_work_progress():
            return advise_on_review(runtime, evidence, cache_folder or runtime.cache_dir / "advice")
    except KeyboardInterrupt:
        return Advice(state="unfinished", reason="it was interrupted")
    except Exception as error:
        detail = error.format_with_hint() if isinstance(error, InterlockError) else type(error).__name__
        click.echo(f"note: the second opinion failed: {runtime.redactor.clean_text(detail)}", err=True)
        return Advice(state="unfinished", reason="it failed; the command's log says why")


def build_comment_advice(advice: Advice) -> CommentAdvice:
    return CommentAdvice(
        markdown=_format_advice_markdown(advice),
        concern_count=len(advice.concerns),
        is_finished=advice.state == "finished",
    )


def _format_advice_markdown(advice: Advice) -> str:
    if not advice.concerns:
        return escape_markdown(f"{advice.heading}. {advice.footnote}".strip())
    bullets = []
    for concern in advice.concerns:
        lines = [
            f"- **Concern:** {escape_markdown(concern.consequence)}",
            f"In {escape_markdown(concern.place)}: {format_code_span(concern.quotation)}",
            escape_markdown(concern.memory_note),
        ]
        bullets.append("<br>".join(filter(None, lines)))
    heading = f"**{escape_markdown(advice.heading)}**"
    return "\n\n".join([heading, "\n".join(bullets), escape_markdown(advice.footnote)])
