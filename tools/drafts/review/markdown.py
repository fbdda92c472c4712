"""Renders the review of a change as a pull request comment.

Threat: text from the repository becomes a link, an image, a mention or a command of the forge.
Mechanism: such text is escaped or stands in code formatting, and never starts a line outside a code block.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from html import escape
from itertools import accumulate, chain
from typing import get_args

from interlock.core.assessment.model import ChangeFinding, FindingLevel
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
from interlock.tools.terraform.review.model import NO_OBJECTION_NOTE

_MAX_OPEN_LINES = 20
_MAX_OPEN_BULLETS = 5
_MAX_FOLDED_CHARS = 12_000


def render_change_markdown(review: ChangeReview, advice_markdown: str = "") -> str:
    scope = ", on the code alone" if review.coverage.is_code_only else ""
    commit = f" Commit {review.head[:12]}." if review.head else ""
    parts = [
        f"### Interlock review: {review.verdict}{scope}",
        NO_OBJECTION_NOTE if review.verdict == "pass" else "",
        f"**{_escape_line(review.summary)}**",
        _format_alarms(review),
        f"- **note** {_escape_line(describe_settings_edits(review.edited_settings))}"
        if review.edited_settings
        else "",
        _escape_line(review.coverage.format_line()),
        _format_list("Not previewed", review.preview.gaps),
        _format_list("Not checked", review.checks.gaps),
        advice_markdown,
        _format_list("Notes", review.checks.notes),
        *_iter_effect_sections(review),
        _escape_line(f"{review.heading}.{commit}"),
    ]
    return join_comment_parts([part for part in parts if part])


def _format_alarms(review: ChangeReview) -> str:
    """If there are many, show the first of each rule, worst first, and fold the others."""
    groups: dict[tuple[str, str], list[str]] = {}
    for finding in review.checks.merge_findings():
        groups.setdefault((finding.level, finding.rule), []).append(_format_finding_bullet(finding))
    for warning in {warning.text: warning for warning in review.preview.warnings}.values():
        level = "stop" if warning.kind == "invalid" else "review"
        groups.setdefault((level, warning.kind), []).append(_format_warning_bullet(warning))
    ranked_groups = [
        groups[key] for key in sorted(groups, key=lambda key: get_args(FindingLevel).index(key[0]))
    ]
    if sum(map(len, ranked_groups)) <= _MAX_OPEN_BULLETS:
        return "\n".join(chain(*ranked_groups))
    open_bullets = []
    other_bullets = list(chain(*ranked_groups[_MAX_OPEN_BULLETS:]))
    for first, *others in ranked_groups[:_MAX_OPEN_BULLETS]:
        open_bullets.append(f"{first} **and {len(others)} more of this rule**" if others else first)
        other_bullets += others
    return _fold_bullets(open_bullets, other_bullets)


def _format_finding_bullet(finding: ChangeFinding) -> str:
    places = ", ".join(filter(None, (finding.rule, finding.environment)))
    subject = format_code_span(_join_lines(finding.subject))
    text = _escape_line(f"{finding.format_text()} ({places})")
    return f"- {LEVEL_ICONS[finding.level]} **{finding.level}** {subject}: {text}"


def _format_warning_bullet(warning: PreviewWarning) -> str:
    if warning.kind == "invalid":
        return f"- {LEVEL_ICONS['stop']} **stop** {_escape_line(warning.text)}"
    # Escaping puts an invisible character into an address, which a reader may want to copy.
    is_literal = warning.kind == "addresses"
    text = format_code_span(_join_lines(warning.text)) if is_literal else _escape_line(warning.text)
    return f"- ⚠️ **warning** {text}"


def _format_list(title: str, texts: Sequence[str]) -> str:
    bullets = [f"- ❔ {_escape_line(text)}" for text in texts]
    text = _fold_bullets(bullets[:_MAX_OPEN_BULLETS], bullets[_MAX_OPEN_BULLETS:])
    return f"**{title}**\n\n{text}" if bullets else ""


def _fold_bullets(open_bullets: Sequence[str], other_bullets: Sequence[str]) -> str:
    lines = list(open_bullets)
    if other_bullets:
        fitting_count = sum(length <= _MAX_FOLDED_CHARS for length in accumulate(map(len, other_bullets)))
        lines += [
            "",
            f"<details><summary>{len(other_bullets)} more</summary>",
            "",
            *other_bullets[:fitting_count],
        ]
        if fitting_count < len(other_bullets):
            lines.append(f"- {len(other_bullets) - fitting_count} do not fit here; `--json` has all")
        lines += ["", "</details>"]
    return "\n".join(lines)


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
