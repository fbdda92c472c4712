"""Renders the parts of a turn that depend on its changes: the status line, the progress and the remaining offers."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import quote

from interlock.approvals.record.changes import Change
from interlock.core.clock import parse_time
from interlock.core.formats.json_view import JsonView
from interlock.surfaces.change_summary import summarize_request
from interlock.surfaces.http.pages.change_progress import (
    has_ended_symptom,
    is_in_progress,
)
from interlock.surfaces.http.pages.change_story import (
    render_change_story,
    render_next_request_forms,
)
from interlock.surfaces.http.pages.chat.answer import TurnView, render_offer_buttons, render_status_line
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag


def assign_changes_to_turns(turns: Sequence[TurnView], changes: Sequence[Change]) -> dict[int, list[Change]]:
    """Give each change, oldest first, to the turn that requested or offered it, or else to the turn before it."""
    changes_by_turn: dict[int, list[Change]] = {turn_view.turn.number: [] for turn_view in turns}
    for change in sorted(changes, key=lambda change: change.requested_at):
        earlier_turns = [
            view
            for view in turns
            if not view.turn.at or parse_time(view.turn.at).replace(microsecond=0) <= change.requested_at
        ]
        requesting_turns = [
            view for view in turns if any(row.get("id") == change.id for row in view.answer.requests)
        ]
        offering_turns = [
            view
            for view in earlier_turns
            if any((change.action, change.args) == (offer.action, offer.args) for offer in view.answer.offers)
        ]
        if candidates := requesting_turns or offering_turns or earlier_turns or turns[:1]:
            changes_by_turn[candidates[-1].turn.number].append(change)
    return changes_by_turn


def render_live_status(turn_view: TurnView) -> Html:
    is_fixed = any(map(has_ended_symptom, turn_view.changes))
    return render_tag("div", render_status_line(turn_view.answer, is_fixed=is_fixed), aria_live="polite")


def render_live_changes(turn_view: TurnView, offers_path: str) -> Html:
    """Render the turn's changes, and its remaining offers. No offers are shown if `offers_path` is ''."""
    changes = turn_view.changes
    offer_indexes = _list_remaining_offers(turn_view) if offers_path else []
    offers = render_offer_buttons(turn_view, offers_path, offer_indexes)
    for change_id in turn_view.answer.open_requests if offer_indexes else ():
        button = render_tag("button", f"Withdraw {change_id}", type="submit")
        offers += render_tag("form", button, method="post", action=f"/changes/{quote(change_id)}/withdraw")
    rows = [_render_change_card(change, turn_view) for change in changes] or _render_stored_requests(
        turn_view
    )
    cards = render_tag("ul", *rows, class_="changes") if rows else EMPTY_HTML
    return render_tag("div", cards, offers, id=f"changes-{turn_view.turn.number}", aria_live="polite")


def _list_remaining_offers(turn_view: TurnView) -> list[int]:
    """A person may have asked for several changes, so one press leaves the other buttons."""
    changes = [
        change
        for change in turn_view.changes
        if is_in_progress(change) or (change.state == "SUCCEEDED" and not change.should_offer_undo)
    ]
    return [
        index
        for index, offer in enumerate(turn_view.answer.offers)
        if not any(change.matches_request(offer.action, offer.args) for change in changes)
    ]


def _render_change_card(change: Change, turn_view: TurnView) -> Html:
    headline = summarize_request(change, turn_view.names).headline
    return render_tag(
        "li",
        render_tag("p", render_tag("a", headline, href=f"/changes/{quote(change.id)}")),
        render_change_story(change, turn_view.names),
        render_next_request_forms(change, turn_view.routes_by_change.get(change.id, ())),
    )


def _render_stored_requests(turn_view: TurnView) -> list[Html]:
    """Link the requests of an answer whose changes cannot be listed now."""
    return [
        render_tag(
            "li",
            render_tag(
                "a",
                f"{row.get_text('action')} {row.get_text('target')}",
                href=f"/changes/{quote(row.get_text('id'))}",
            ),
        )
        for row in map(JsonView, turn_view.answer.requests)
    ]
