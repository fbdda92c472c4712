"""The forms on the page of a change. A button appears only if it would work.

Each form carries the session's CSRF token. The decision form also carries the full digest of the proposal
that was shown.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING
from urllib.parse import quote

from interlock.approvals.record.card import Card
from interlock.approvals.record.changes import Change
from interlock.core.clock import parse_time
from interlock.core.errors import BadInput, InterlockError, PolicyDenied, Unauthenticated
from interlock.core.text.wording import (
    capitalize_sentence,
    format_count,
    shorten_with_ellipsis,
    truncate_words_with_ellipsis,
)
from interlock.surfaces.change_summary import describe_requested_action, summarize_impact
from interlock.surfaces.change_words import describe_missing_signers
from interlock.surfaces.http.pages.change_rights import Refusals
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import render_demo_role_switch, render_section
from interlock.surfaces.http.pages.navigation import Site
from interlock.surfaces.http.pages.rehearsal import render_rehearsal_form
from interlock.surfaces.http.pages.responses import Form
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element

if TYPE_CHECKING:
    from interlock.agent.team.notes.model import Note
    from interlock.approvals.record.follow_ups import PresentState

_MAX_BUTTON_ACTION_LENGTH = 48
_MAX_EFFECT_LENGTH = 130
_NIGHT_RULE_NOTICE = "You may approve this alone, under the night rule. Another person reviews it afterwards."
_OWN_REQUEST_TEXT = "You asked for this: others decide."
_BUTTONS_BY_ROUTE = {"decisions": ("approve", "deny"), "revoke": ("revoke", "leave")}


@dataclass(frozen=True)
class ChangePageView:
    """The viewer of a change's page, and the actions that are available to them."""

    site: Site
    now: datetime
    viewer_id: str = ""
    csrf: str = ""
    refusals: Refusals = field(default_factory=dict)
    no_login_reason: str = ""
    sign_in_url: str = ""
    external_decision_url: str = ""
    service_absence: str = ""
    chat_page_url: str = ""
    """The same change in the chat service, if this is the approvals service."""
    has_advice: bool = False
    original: Change | None = None
    """The change that this one undoes or keeps, if the viewer may read it."""
    problem: InterlockError | None = None
    failed_route: str = ""
    entered_reason: str = ""
    notes: tuple[Note, ...] = ()
    """The team's notes about the target that the viewer may read."""
    finding: Html | None = None
    advice: Html | None = None
    can_rehearse: bool = False
    """Whether the change is from a recording, in a service where nobody can sign in to decide."""
    is_rehearsed: bool = False
    present_state: PresentState | None = None
    output_text: str | None = None
    """What the change's command printed, if the viewer may see it."""

    @property
    def working_buttons(self) -> set[str]:
        return {button for button, refusal in self.refusals.items() if refusal is None}

    def has_form(self, route: str) -> bool:
        return not self.working_buttons.isdisjoint(_BUTTONS_BY_ROUTE.get(route, (route,)))

    def describe_error(self, error: InterlockError) -> str:
        """Word an error with people's names, and without the name of its rule."""
        message = error.plain_message if isinstance(error, PolicyDenied) else error.message
        return f"{capitalize_sentence(self.site.names.replace_ids(message)).removesuffix('.')}."

    def render_local_time(self, timestamp: datetime | str, time_format: str = "%H:%M") -> Html:
        """Render a time so that the browser can also show it in the reader's time zone."""
        parsed_time = parse_time(timestamp) if isinstance(timestamp, str) else timestamp
        return render_time_element(parsed_time, format_utc_time(parsed_time, self.now, time_format))


def render_reason_form(
    path: str, label: str, *controls: Html, csrf: str, text: str = "", placeholder: str | None = None
) -> Html:
    """Render a form that asks for a reason. It has no `maxlength`, because a browser would cut pasted text silently."""
    route = path.rpartition("/")[2]
    field_id = "reason" if route == "decisions" else f"{route}-reason"
    return render_tag(
        "form",
        _render_hidden_input("csrf", csrf),
        render_tag("label", f"{label} (saved in the audit log)", for_=field_id),
        render_tag(
            "textarea",
            text,
            id=field_id,
            name="reason",
            rows="1" if placeholder else "2",
            placeholder=placeholder,
            required=True,
        ),
        *controls,
        method="post",
        action=path,
    )


def render_submit_button(
    label: str, name: str | None = None, value: str | None = None, class_: str | None = None
) -> Html:
    return render_tag("button", label, type="submit", name=name, value=value, class_=class_)


def _render_change_form(
    change: Change,
    view: ChangePageView,
    route: str,
    label: str,
    *controls: Html,
    placeholder: str | None = None,
) -> Html:
    if not view.has_form(route):
        return EMPTY_HTML
    text = view.entered_reason if view.failed_route == route else ""
    path = f"/changes/{quote(change.id)}/{route}"
    return render_reason_form(path, label, *controls, csrf=view.csrf, text=text, placeholder=placeholder)


def render_decision_section(change: Change, view: ChangePageView) -> Html:
    """Render the approve and deny form, the reason why there is none, or a link to where it is.

    Render nothing unless the change awaits a decision. The section stays at the bottom of the window, however
    long the page is.
    """
    if change.state != "PROPOSED" or change.card is None:
        return EMPTY_HTML
    return render_tag(
        "section",
        render_tag("h2", "Decide", class_="skip", id="decide"),
        _render_risk_and_effect(change.card),
        *_iter_decision_elements(change, change.card, view),
        class_="decide",
        aria_labelledby="decide",
    )


def _render_risk_and_effect(card: Card) -> Html:
    """Render what must be in sight whenever the Approve button is. The page repeats it in full."""
    known_lines = [line for index, line in enumerate(card.radius) if index not in card.unread_radius_indexes]
    gaps = ["some effects are unknown"] if card.unread_radius_indexes else []
    effect = summarize_impact([*known_lines, *gaps])
    if card.findings:
        effect = shorten_with_ellipsis(card.findings[0].format_sentence(), _MAX_EFFECT_LENGTH)
    warning_count = sum(finding.is_harm for finding in card.findings[1:]) + len(card.other_warnings)
    return render_tag(
        "p",
        render_tag("b", f"Risk {card.risk}"),
        join_html([", ", render_tag("a", format_count(warning_count, "warning"), href="#warnings")])
        if warning_count
        else None,
        f": {effect}" if effect else None,
        class_="hint" if card.findings else "hint impact",
    )


def _iter_decision_elements(change: Change, card: Card, view: ChangePageView) -> Iterator[Html]:
    action = truncate_words_with_ellipsis(describe_requested_action(change), _MAX_BUTTON_ACTION_LENGTH)
    approve_label = "Approve the undo" if change.undoes else f"Approve: {action}"
    if view.external_decision_url:
        yield render_tag(
            "p",
            f"{describe_missing_signers(change, view.site.names)} ".lstrip(),
            render_tag("a", "Decide this change", href=view.external_decision_url),
            _render_cancel_link(view),
        )
        return
    if view.can_rehearse:
        yield render_rehearsal_form(change.id, approve_label)
        yield render_tag(
            "details", render_tag("summary", "How to decide for real"), render_tag("p", view.no_login_reason)
        )
        return
    buttons = [
        render_submit_button(label, "verdict", verdict, css_class)
        for label, verdict, css_class in ((approve_label, "approve", "yes"), ("Deny", "deny", "no"))
        if verdict in view.working_buttons
    ]
    if "approve" not in view.working_buttons:
        explanation = _explain_missing_approval(change, view)
        signers = describe_missing_signers(change, view.site.names)
        yield render_tag(
            "p",
            f"{explanation} {signers}".strip(),
            " ",
            _render_sign_in_link(view, "approve"),
            _render_cancel_link(view),
        )
        if view.site.is_demo:
            yield render_demo_role_switch(view.viewer_id, back=f"/changes/{quote(change.id)}")
    elif view.viewer_id in change.requesters and not card.solo:
        yield render_tag("p", _describe_own_signature(card), class_="hint")
    digest_input = _render_hidden_input("digest", change.digest)
    yield _render_change_form(
        change,
        view,
        "decisions",
        "Your reason",
        digest_input,
        *buttons,
        placeholder="Your reason, for the audit log",
    )


def _explain_missing_approval(change: Change, view: ChangePageView) -> str:
    refusal = view.refusals.get("approve")
    if refusal is None:
        return view.no_login_reason
    if any(decision.principal == view.viewer_id for decision in change.decisions):
        return "You have approved this."
    if view.viewer_id not in change.requesters or isinstance(refusal, Unauthenticated):
        return f"You cannot approve this now. {view.describe_error(refusal)}"
    if view.viewer_id in change.left_by:
        return "You left this request. You had asked for it, so others decide."
    if isinstance(refusal, PolicyDenied) and refusal.rule == "own-request":
        return _OWN_REQUEST_TEXT
    return f"{_OWN_REQUEST_TEXT} You cannot approve it alone. {view.describe_error(refusal)}"


def _describe_own_signature(card: Card) -> str:
    if card.need.get("others"):
        return "You asked for this. Your approval counts, and somebody else must approve too."
    if card.need.get("alone_groups"):
        return "You asked for this, and may approve it alone."
    return _NIGHT_RULE_NOTICE


def _render_sign_in_link(view: ChangePageView, button: str) -> Html:
    """Render the way to a sign-in, if the button lacks only that."""
    needs_sign_in = view.no_login_reason or isinstance(view.refusals.get(button), Unauthenticated)
    label = "Sign in to decide" if view.no_login_reason else "Sign in again"
    return render_tag("a", label, href=view.sign_in_url) if needs_sign_in and view.sign_in_url else EMPTY_HTML


def _render_cancel_link(view: ChangePageView) -> Html:
    label = "Leave the request" if "leave" in view.working_buttons else "Cancel it"
    return (
        render_tag("a", label, href="#revoke-reason", class_="aside")
        if view.has_form("revoke")
        else EMPTY_HTML
    )


def _render_way_to_form(view: ChangePageView, button: str) -> Html:
    """Say where a form is, or why the viewer does not get it."""
    if view.external_decision_url:
        return render_tag(
            "p", render_tag("a", f"{button.capitalize()} this change", href=view.external_decision_url)
        )
    refusal = view.refusals.get(button)
    explanation = view.describe_error(refusal) if refusal else view.no_login_reason
    return (
        render_tag("p", explanation, " ", _render_sign_in_link(view, button)) if explanation else EMPTY_HTML
    )


def render_settle_form(change: Change, view: ChangePageView) -> Html:
    """Render the form that closes an unknown outcome, or a change that did not go back."""
    if not change.awaits_settling:
        return EMPTY_HTML
    if change.state == "OUTCOME_UNKNOWN":
        explanation = (
            "The executor was lost after it may have asked the server. Look at the object yourself, then say what"
            " you found. It is not run again either way."
        )
        yes_label, no_label = "It was applied", "It was not applied"
    else:
        explanation = (
            "This stays open until it is undone, a later change sets its fields, or an approver settles it."
            " Settling changes nothing in the cluster."
        )
        yes_label, no_label = "It stays as it is", "It is back already"
    buttons = (
        render_submit_button(yes_label, "applied", "yes"),
        render_submit_button(no_label, "applied", "no"),
    )
    form = _render_change_form(change, view, "settle", "What you found", *buttons)
    return render_section("Settle", render_tag("p", explanation), _render_way_to_form(view, "settle"), form)


def render_review_section(change: Change, view: ChangePageView) -> Html:
    """Render the review of a change that its requester approved alone, or the way to give it."""
    approval = change.night_approval
    if approval is None or change.state in ("APPROVED", "CLAIMED"):
        return EMPTY_HTML
    if review := approval.review:
        reviewer = view.site.names.format_name_with_id(review.principal)
        heading = render_tag("p", f"{reviewer}: {review.verdict}, ", view.render_local_time(review.at))
        return render_section("Review", heading, render_tag("blockquote", review.reason))
    if view.viewer_id in change.requesters:
        text = "Another approver reviews this. If that is overdue, you cannot approve alone."
        return render_section("Review", render_tag("p", text))
    buttons = (
        render_submit_button("I agree", "verdict", "agree"),
        render_submit_button("I object", "verdict", "object"),
    )
    form = _render_change_form(change, view, "review", "Would you have approved this, and why?", *buttons)
    return render_section("Review", _render_way_to_form(view, "review"), form)


def render_revoke_form(change: Change, view: ChangePageView) -> Html:
    """Render the form that cancels a change, or that leaves it if the viewer only joined it."""
    if "leave" in view.working_buttons:
        first_name = view.site.names.format_name(change.requesters[0])
        text = f"You joined the request of {first_name}, which stays open. You still count as a requester for signing."
        button = render_submit_button("Leave the request", "leaves", "yes")
        form = _render_change_form(change, view, "revoke", "Why you leave it", button)
        return render_section("Leave", render_tag("p", text, class_="standing"), form)
    button = render_submit_button("Stop before the next step" if change.is_running else "Cancel the change")
    return render_section("Cancel", _render_change_form(change, view, "revoke", "Why you cancel it", button))


def _render_hidden_input(name: str, value: str) -> Html:
    return render_tag("input", type="hidden", name=name, value=value)


def require_form_reason(form: Form) -> str:
    if not form.get("reason", "").strip():
        raise BadInput("say why: the reason is written to the audit log")
    return form["reason"]
