"""The buttons that request an answer's offers. A button requests only what it shows whole."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.answers.turns import Turn
from interlock.agent.changes.offers.requests import load_offer, request_offered_change
from interlock.agent.changes.offers.steps import format_offer_path, format_offer_steps, needs_own_page
from interlock.agent.runtime import Runtime
from interlock.approvals.record.changes import Change
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.slack.blocks import Button
from interlock.surfaces.slack.deliveries import OFFER_ACTION_PREFIX, WITHDRAW_ACTION_PREFIX

_MAX_LABEL_LENGTH = 75


def build_offer_buttons(runtime: Runtime, turn: Turn, skipped_indexes: Sequence[int] = ()) -> list[Button]:
    """The buttons reveal part of the answer, so show them only to users who may see it."""
    buttons = []
    for index, offer in enumerate(turn.answer.offers):
        if index in skipped_indexes:
            continue
        button = Button(
            _format_label(f"Request: {offer.label}"),
            f"{OFFER_ACTION_PREFIX}{index}",
            turn.reference,
            primary=not index,
            is_secondary=index > 0,
        )
        if needs_own_page(offer):
            label = _format_label(f"Review: {offer.label}")
            button = replace(button, label=label, url=_build_page_url(runtime, turn, index))
        else:
            button = replace(button, steps=format_offer_steps(offer), is_secondary=False)
        buttons.append(button)
    for index, change_id in enumerate(turn.answer.open_requests if buttons else ()):
        buttons.append(Button(f"Withdraw {change_id}", f"{WITHDRAW_ACTION_PREFIX}{index}", change_id))
    return buttons


def request_shown_offer(
    runtime: Runtime,
    principal: Principal,
    turn_reference: str,
    offer_index: int,
    alias_ids: Sequence[str],
    *,
    audience: Sequence[Principal],
    change_id: str,
) -> tuple[Change, bool]:
    """Slack also reports the press of a link, so refuse an offer that only its page shows."""
    turn, offer = load_offer(runtime, principal, turn_reference, offer_index, alias_ids, audience=audience)
    if needs_own_page(offer):
        url = _build_page_url(runtime, turn, offer_index)
        hint = url or "Ask in the browser or a terminal, or have serve.public_url set."
        raise BadInput("read and confirm this change on its page", hint=hint)
    return request_offered_change(
        runtime, principal, turn_reference, offer_index, alias_ids, audience=audience, change_id=change_id
    )


def _format_label(text: str) -> str:
    return shorten_with_ellipsis(escape_invisible_chars(text, multiline=False), _MAX_LABEL_LENGTH)


def _build_page_url(runtime: Runtime, turn: Turn, offer_index: int) -> str:
    public_url = runtime.settings.get_section(ServeSettings).public_url.rstrip("/")
    return public_url and public_url + format_offer_path(turn, offer_index)
