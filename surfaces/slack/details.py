"""The details behind a short answer, each opened by a button: evidence, timeline, ruled-out causes, runbook
and code.

A button identifies the turn and the part. The user who presses it is authorized like a user who asks, and
only that user sees the part.
"""

from __future__ import annotations

from collections.abc import Sequence

from pydantic import JsonValue

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.offers.runbook_update import RUNBOOK_CORRECTION_LABEL
from interlock.surfaces.slack.blocks import PART_ACTION_PREFIX, REST_PART_PREFIX, Button, build_detail_message
from interlock.surfaces.slack.deliveries import CORRECTION_ACTION
from interlock.surfaces.slack.drafts import build_rest_message, format_draft_patch
from interlock.surfaces.slack.evidence import build_evidence_message
from interlock.surfaces.slack.feedback import build_rating_buttons
from interlock.tools.analysis.sql.result import TOOL_NAME as SQL_TOOL

_EVIDENCE_PART = "evidence"
_TITLE_BY_PART = {
    "preview": "Preview",
    "patch": "Patch",
    "query": "Query",
    "timeline": "Timeline",
    "ruled_out": "Ruled out",
    "runbook": "Runbook",
    "code": "Code",
}


def build_part_message(answer: Answer, part: str) -> dict[str, JsonValue] | None:
    """Build the message that a detail button opens. Return None if the answer has no such part."""
    if part == _EVIDENCE_PART:
        return build_evidence_message(answer) if answer.evidence else None
    if (start := part.removeprefix(REST_PART_PREFIX)).isdecimal():
        return build_rest_message(answer, int(start))
    text = _format_text_parts(answer).get(part)
    return build_detail_message(_TITLE_BY_PART[part], text) if text else None


def _format_text_parts(answer: Answer) -> dict[str, str]:
    """Return the text of each non-empty part of an answer, keyed by the name that its button carries."""
    text_by_title = {
        section.title: "\n".join(f"- {line}" for line in section.sentences) for section in answer.sections
    }
    text_by_title["Query"] = "\n\n".join(
        f"-- {evidence.id}\n{evidence.args.get('query')}"
        for evidence in answer.evidence
        if evidence.tool == SQL_TOOL
    )
    if answer.draft:
        text_by_title["Preview"] = "\n".join(answer.draft.iter_lines())
        text_by_title["Patch"] = format_draft_patch(answer.draft)
    if answer.verdict:
        text_by_title.setdefault(
            "Timeline", "\n".join(f"{entry.at} {entry.text}" for entry in answer.verdict.timeline)
        )
        text_by_title.setdefault("Ruled out", "\n".join(answer.verdict.ruled_out))
    parts = {name: text_by_title.get(title, "") for name, title in _TITLE_BY_PART.items()}
    return {name: text for name, text in parts.items() if text.strip()}


def build_evidence_buttons(answer: Answer, turn: Turn) -> list[Button]:
    """Return a list with the button that opens the answer's evidence. The list is empty if it has none."""
    if not answer.evidence:
        return []
    return [Button("Evidence", PART_ACTION_PREFIX + _EVIDENCE_PART, turn.reference)]


def build_detail_and_rating_buttons(turn: Turn) -> Sequence[Button]:
    """Build one button for each non-empty detail, such as the evidence, followed by the rating buttons."""
    answer = turn.answer
    buttons = build_evidence_buttons(answer, turn)
    if answer.outdated_runbook:
        buttons.append(Button(RUNBOOK_CORRECTION_LABEL, CORRECTION_ACTION, turn.reference))
    buttons += [
        Button(_TITLE_BY_PART[name], PART_ACTION_PREFIX + name, turn.reference, is_secondary=True)
        for name in _format_text_parts(answer)
    ]
    return [*buttons, *build_rating_buttons(turn)]
