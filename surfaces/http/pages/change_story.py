"""Tells what has become of a change, in plain words. Its page in both services and its card in a chat show this."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from urllib.parse import quote

from pydantic import JsonValue

from interlock.approvals.record.changes import Change
from interlock.core.clock import parse_time
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_differences import word_card_differences
from interlock.surfaces.change_words import describe_change_state, describe_participants, get_state_label
from interlock.surfaces.http.pages.change_progress import render_change_progress
from interlock.surfaces.http.pages.html import EMPTY_HTML, Child, Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import link_bracketed_changes, render_bullet_list
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element

_RULE_PATTERN = re.compile(r" \(rule: [\w.-]+\)")
_LABEL_BY_EVENT = {
    "request": "Requested",
    "propose": "Previewed",
    "refuse": "Refused",
    "vote": "Approved",
    "approve": "Approved",
    "deny": "Denied",
    "expire": "Expired",
    "revoke": "Cancelled",
    "withdraw": "Withdrawn",
    "stale": "Outdated",
    "claim": "Started",
    "resume": "Continued",
    "succeed": "Applied",
    "fail": "Failed",
    "lose": "Interrupted",
    "reopen": "Reopened",
    "join": "Joined",
    "leave": "Left",
    "review": "Reviewed",
    "hold": "Held",
    "release": "Released",
}


def render_change_story(change: Change, names: DisplayNames, deadline: Child = None) -> Html:
    """Render how far a change has come, who took part, what it waits for, and what followed."""
    note = _format_note(change.note, names)
    notes = [note, change.ending.format_status() if change.ending else ""]
    warnings = [change.format_cap_warning()]
    people = describe_participants(change, names)
    if approvers := change.approvers:
        warnings += [approvers.shortage, change.owner_notice]
        people += [f"Can still approve: {approvers.format_names(names)}"] if approvers.known_ids else []
    description = describe_change_state(change)
    state = (render_tag("strong", get_state_label(change)), f": {description}" if description else None)
    return join_html(
        [
            render_change_progress(change),
            render_tag("p", *state, deadline, role="status", class_="standing"),
            render_change_link("Undone by ", change.undone_by, "a later change")
            if change.undone_by
            else None,
            render_change_link("Made again by ", change.redone_by, "a later change")
            if change.redone_by
            else None,
            *(render_tag("p", link_bracketed_changes(text), class_="remark") for text in notes if text),
            *(render_tag("p", text, class_="note warning") for text in warnings if text),
            render_tag("p", " ".join(people), class_="standing") if people else None,
            _render_follow_up(change),
        ]
    )


def _format_note(note: str, names: DisplayNames) -> str:
    """The stored note of a denial or a cancellation starts with the state, and that of a refusal names its rule."""
    first_word, _, reason = note.partition(": ")
    return reason if first_word in ("denied", "revoked") else names.replace_ids(_RULE_PATTERN.sub("", note))


def _render_follow_up(change: Change) -> Html:
    if change.follow_up is None:
        return EMPTY_HTML
    lines = render_bullet_list(change.follow_up.format_lines(change.requested_at))
    return (
        render_tag("details", render_tag("summary", "Before the undo"), lines) if change.was_undone else lines
    )


def render_change_link(opening: str, change_id: str, label: str) -> Html:
    """Render a sentence that ends in a link. The id of a change that the viewer may not open is masked."""
    link = render_tag("a", label, href=f"/changes/{quote(change_id)}")
    return render_tag("p", opening, link if change_id.startswith("chg-") else label, ".", class_="standing")


def list_undo_warnings(undo: Change, original: Change) -> list[str]:
    """Return what the approvers of an open undo must read first."""
    warnings = []
    follow_up = original.follow_up
    if follow_up and (follow_up.is_symptom_gone or follow_up.is_last_check_clean or follow_up.gone_at):
        warnings.append("The problem was gone after that change. This undo may bring it back.")
    is_replaced = follow_up is not None and bool(follow_up.replaced_by)
    if (
        is_replaced
        or (original.ending and original.ending.undo_warning)
        or _finds_other_values(undo, original)
    ):
        warnings.append("This undo would overwrite a later edit.")
    return warnings


def _finds_other_values(undo: Change, original: Change) -> bool:
    """Return whether a field that the original wrote had another value when the undo was previewed."""
    if not (undo.card and original.card) or (original.outcome and original.outcome.pull_request):
        return False
    written_values = {(field.path, field.new) for field in word_card_differences(original.card) if field.path}
    written_paths = {path for path, _ in written_values}
    return any(
        field.path in written_paths and (field.path, field.old) not in written_values
        for field in word_card_differences(undo.card)
    )


def list_next_requests(change: Change) -> dict[str, str]:
    """Return the label of each request that can follow a change, by its route in the chat service."""
    if change.can_be_requested_again:
        return {"again": "Request again"}
    if change.awaits_end:
        return {
            "end": "End it now",
            **({"keep": "Request to keep it"} if change.can_be_kept_for_good else {}),
        }
    return {"undo": "Request the undo"} if change.can_request_undo else {}


def render_next_request_forms(change: Change, routes: Collection[str]) -> Html:
    warning = change.ending.undo_warning if change.ending else ""
    return join_html(
        render_tag(
            "form",
            render_tag("p", warning, class_="note warning") if warning else None,
            render_tag("button", label, type="submit"),
            method="post",
            action=f"/changes/{quote(change.id)}/{route}",
        )
        for route, label in list_next_requests(change).items()
        if route in routes
    )


def render_change_history(
    events: Sequence[Mapping[str, JsonValue]], names: DisplayNames, now: datetime
) -> Html:
    own_ids = {
        "interlock",
        *(str(entry["principal"]) for entry in events if entry["event"] in ("claim", "resume", "lose")),
    }
    rows = []
    for entry in events:
        event, actor_id, at = str(entry["event"]), str(entry["principal"]), parse_time(str(entry["at"]))
        note = _format_note(str(entry.get("note") or ""), names)
        rows.append(
            render_tag(
                "li",
                render_time_element(at, format_utc_time(at, now, "%H:%M:%S")),
                f": {_LABEL_BY_EVENT.get(event, event.capitalize())}",
                None if actor_id in own_ids else f" by {names.format_name(actor_id)}",
                link_bracketed_changes(f" ({note})") if note and event != "join" else None,
            )
        )
    return render_tag("ol", *rows) if rows else EMPTY_HTML
