"""Shows every step, target and value of an offer, from the stored request that its press submits."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from urllib.parse import quote

from pydantic import JsonValue

from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.offers import Offer
from interlock.agent.answers.turns import Turn
from interlock.approvals.record.object_diffs import dump_yaml_lines
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT
from interlock.approvals.sequences.arguments import APPLY_ACTION
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.formats.json_view import JsonView
from interlock.core.text.invisible_chars import escape_invisible_chars

_MAX_MESSAGE_CHARACTERS = 600
"""Three offers of this length fit beside the longest answer in a Slack message."""


def format_offer_steps(offer: Offer, draft: AnswerDraft | None = None) -> str:
    """Nothing is cut, and no value can start a line of its own. `draft` is that of the offer's answer."""
    if offer.action == APPLY_ACTION and "objects" in offer.args:
        return _format_manifest(offer)
    lines = []
    shared_values = {name: value for name, value in offer.args.items() if name != "steps"}
    for number, (action, args) in enumerate(list_request_steps(offer.action, offer.args), 1):
        values = {**shared_values, **args}
        target = " ".join(str(values.pop(name)) for name in ("kind", "name") if name in values)
        place = "/".join(str(values.pop(name)) for name in ("cluster", "namespace") if values.get(name))
        lines.append(" ".join(filter(None, [f"{number}. {action}", target, place and f"in {place}"])))
        diff_lines = []
        if action == PULL_REQUEST_DRAFT and draft:  # The request has only byte offsets.
            values["draft"] = {"repository": JsonView(args).get_text("draft", "repository")}
            diff_lines = [f"   | {line}" for line in draft.iter_diff_lines()]
        lines += [*_iter_value_lines(values, "   "), *diff_lines]
    return "\n".join(escape_invisible_chars(line, multiline=False) for line in lines)


def needs_own_page(offer: Offer) -> bool:
    return offer.action == PULL_REQUEST_DRAFT or len(format_offer_steps(offer)) > _MAX_MESSAGE_CHARACTERS


def format_offer_path(turn: Turn, offer_index: int) -> str:
    return f"/conversations/{quote(turn.conversation)}/{turn.number}/offers/{offer_index}"


def _format_manifest(offer: Offer) -> str:
    lines = [escape_invisible_chars(f"apply in {offer.args.get('cluster')}", multiline=False)]
    for document in JsonView(offer.args).get_children("objects"):
        lines += [f"   | {line}" for line in ("---", *dump_yaml_lines(document.raw))]
    return "\n".join(lines)


def _iter_value_lines(values: Mapping[str, JsonValue], prefix: str) -> Iterator[str]:
    for name, value in values.items():
        if isinstance(value, dict) and value:
            yield from _iter_value_lines(value, f"{prefix}{name}.")
        else:
            yield f"{prefix}{name}: {json.dumps(value, ensure_ascii=False)}"
