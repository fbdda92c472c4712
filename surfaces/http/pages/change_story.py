"""Tells what has become of a change, in plain words. Its page in both services and its card in a chat show this."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from urllib.parse import quote

from pydantic import JsonValue

from interlock.approvals.record.changes import Change
from interlock.approvals.record.view import ChangeView, build_change_view
from interlock.core.clock import SystemClock, parse_time
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_differences import word_card_differences
from interlock.surfaces.change_words import (
    describe_missing_signers,
    describe_participants,
    describe_uncounted_approvals,
)
from interlock.surfaces.command_output import HAND_OVER_LABEL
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
    "succeed": "Finished",
    "fail": "Failed",
    "lose": "Interrupted",
    "reopen": "Reopened",
    "join": "Joined",
    "leave": "Left",
    "review": "Reviewed",
    "hold": "Held",
    "release": "Released",
    "end": "Announced",
    "settle": "Settled",
    "keep": "Kept",
    "supersede": "Superseded",
    "undo": "Undone",
    "redo": "Made again",
}
_EVENTS_WITHOUT_NOTE = ("join", "vote", "succeed")
"""The page says in another place what their notes say."""
_LINK_BY_RELATION = {
    "undone_by": "See the undo",
    "redone_by": "See the change that made it again",
    "returned_by": "See its return",
    "kept_by": "See the request that kept it",
    "superseded_by": "See the later change",
}


def render_change_story(
    change: Change, names: DisplayNames, deadline: Child = None, *, shows_signers: bool = True
) -> Html:
    """Render how far a change has come, who took part, what it waits for, and what followed."""
    view = build_change_view(change, names.format_name)
    warnings = [change.format_cap_warning(), describe_uncounted_approvals(change)]
    if change.approvers:
        warnings += [change.approvers.shortage, change.owner_notice]
    people = describe_participants(change, names)
    if shows_signers and (signers := describe_missing_signers(change, names)):
        people.append(signers)
    note = _format_note(change.note, names) if _has_telling_note(change) else ""
    return join_html(
        [
            render_change_progress(change),
            _render_standing(view, deadline),
            render_tag("p", link_bracketed_changes(note), class_="remark") if note else None,
            *(render_tag("p", text, class_="note warning") for text in warnings if text),
            render_tag("p", " ".join(people), class_="standing") if people else None,
            _render_later_changes(change),
            _render_follow_up(change),
        ]
    )


def _render_standing(view: ChangeView, deadline: Child) -> Html:
    end_time = None
    if view.ends_at:
        end_time = render_time_element(view.ends_at, format_utc_time(view.ends_at, SystemClock().now()))
    return render_tag(
        "p",
        render_tag("strong", view.label, view.qualifier, end_time),
        deadline,
        f". {view.explanation}".rstrip(),
        role="status",
        class_="note warning" if view.needs_attention else "standing",
    )


def _has_telling_note(change: Change) -> bool:
    """The view counts the approvals, and says how a plain write or a keep went."""
    if change.state == "PROPOSED":
        return change.approvers is None
    return change.cause not in ("applied", "not_working") and not (change.keeps and change.outcome)


def _render_later_changes(change: Change) -> Html:
    links = [
        (_LINK_BY_RELATION[relation], change_id)
        for relation, change_id in change.list_relations().items()
        if relation in _LINK_BY_RELATION
    ]
    links += [("See the rerun of its Job", change_id) for change_id in change.rerun_by]
    return join_html(render_change_link("", change_id, label) for label, change_id in links)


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
    if change.has_command_output:
        return {"continue": HAND_OVER_LABEL}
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
                link_bracketed_changes(f" ({note})") if note and event not in _EVENTS_WITHOUT_NOTE else None,
            )
        )
    return render_tag("ol", *rows) if rows else EMPTY_HTML
