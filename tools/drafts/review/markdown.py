"""Renders the review of a change as a pull request comment.

Threat: text from the repository becomes a link, an image, a mention or a command of the forge.
Mechanism: such text is escaped or stands in code formatting, and never starts a line outside a code block.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from html import escape

from interlock.core.drafts.preview import PreviewWarning
from interlock.core.settings_files import describe_settings_edits
from interlock.tools.drafts.review.report import ChangeReview
from interlock.tools.terraform.report.markdown import (
    LEVEL_ICONS,
    escape_markdown,
    format_code_block,
    format_code_span,
    join_comment_parts,
)

_MAX_OPEN_LINES = 20


def render_change_markdown(review: ChangeReview) -> str:
    scope = ", on the code alone" if review.coverage.is_code_only else ""
    commit = f" Commit {review.head[:12]}." if review.head else ""
    parts = [
        f"### Interlock review: {review.verdict}{scope}",
        f"**{_escape_line(review.summary)}**",
        "\n".join(_iter_alarm_bullets(review)),
        _escape_line(review.coverage.format_line()),
        _format_list("Not previewed", review.preview.gaps),
        _format_list("Not checked", review.checks.gaps),
        _format_list("Notes", review.checks.notes),
        *_iter_effect_sections(review),
        _escape_line(f"{review.heading}.{commit}"),
    ]
    return join_comment_parts([part for part in parts if part])


def _iter_alarm_bullets(review: ChangeReview) -> Iterator[str]:
    for finding in review.checks.merge_findings():
        places = ", ".join(filter(None, (finding.rule, finding.environment)))
        subject = format_code_span(_join_lines(finding.subject))
        text = _escape_line(f"{finding.format_text()} ({places})")
        yield f"- {LEVEL_ICONS[finding.level]} **{finding.level}** {subject}: {text}"
    yield from dict.fromkeys(map(_format_warning_bullet, review.preview.warnings))
    if review.edited_settings:
        yield f"- **note** {_escape_line(describe_settings_edits(review.edited_settings))}"


def _format_warning_bullet(warning: PreviewWarning) -> str:
    if warning.kind == "invalid":
        return f"- {LEVEL_ICONS['stop']} **stop** {_escape_line(warning.text)}"
    # Escaping puts an invisible character into an address, which a reader may want to copy.
    is_literal = warning.kind == "addresses"
    text = format_code_span(_join_lines(warning.text)) if is_literal else _escape_line(warning.text)
    return f"- ⚠️ **warning** {text}"


def _format_list(title: str, texts: Sequence[str]) -> str:
    bullets = [f"- ❔ {_escape_line(text)}" for text in texts]
    return "\n".join([f"**{title}**", "", *bullets]) if bullets else ""


def _iter_effect_sections(review: ChangeReview) -> Iterator[str]:
    groups = review.shown_preview.group_effects()
    is_short = sum(len(lines) for _, lines in groups) <= _MAX_OPEN_LINES
    for heading, lines in groups:
        yield _format_section(heading, lines, is_open=is_short)


def _format_section(title: str, lines: Iterable[str], *, is_open: bool) -> str:
    block = format_code_block("\n".join(map(_join_lines, lines)), "text")
    summary = f"<summary><code>{escape(_join_lines(title))}</code></summary>"
    return f"<details{' open' if is_open else ''}>{summary}\n\n{block}\n\n</details>"


def _escape_line(text: str) -> str:
    return escape_markdown(_join_lines(text))


def _join_lines(text: str) -> str:
    return " ".join(text.splitlines()).strip()
