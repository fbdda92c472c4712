"""The page of one change.

It shows the card (the generated preview of the change), the requesters, the decisions, and the form for a
user who may decide now.

The requester's text is quoted outside the card, because it may be wrong or written to persuade.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from urllib.parse import quote

from pydantic import JsonValue

from interlock.approvals.contract.model import BINDING_ARG
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.record.card import Card
from interlock.approvals.record.card_findings import format_finding
from interlock.approvals.record.changes import Change
from interlock.approvals.record.differences import CardDifference
from interlock.approvals.record.outcome import Outcome
from interlock.approvals.record.titles import describe_target
from interlock.approvals.record.view import build_change_view
from interlock.core.clusters.object_diff import DIFF_ARROW
from interlock.core.clusters.shape_changes import NOTHING
from interlock.core.errors import PolicyDenied, Unauthenticated
from interlock.core.formats.json_view import JsonView
from interlock.core.text.excerpts import shorten_middle
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.change_differences import Difference
from interlock.surfaces.change_json import format_request_command
from interlock.surfaces.change_summary import RequestSummary, summarize_request
from interlock.surfaces.command_output import HIDDEN_OUTPUT_NOTICE, OUTPUT_HEADING
from interlock.surfaces.http.pages.change_preview import render_change_preview, render_object_diffs
from interlock.surfaces.http.pages.change_progress import can_still_move, is_in_progress
from interlock.surfaces.http.pages.change_story import (
    list_next_requests,
    list_undo_warnings,
    render_change_history,
    render_change_link,
    render_change_story,
    render_next_request_forms,
)
from interlock.surfaces.http.pages.forms import (
    ChangePageView,
    render_decision_section,
    render_review_section,
    render_revoke_form,
    render_settle_form,
)
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import (
    omit_command_hint,
    render_bullet_list,
    render_definition_list,
    render_error_alert,
    render_page,
    render_section,
    render_with_path_breaks,
)
from interlock.surfaces.http.pages.navigation import CHANGES_NAV, CHAT_NAV
from interlock.surfaces.http.pages.rehearsal import render_rehearsed_approval

_MAX_STATE_LENGTH = 400
_MAX_TITLE_LENGTH = 130


def render_change_page(
    change: Change, history: Sequence[Mapping[str, JsonValue]], view: ChangePageView
) -> str:
    """Render the page of a change.

    The page shows what the change does, the diff, the team's notes, the reason, the impact, and then the other
    details. The decision form comes last and stays visible.
    """
    names = view.site.names
    summary = replace(summarize_request(change, names), prefix="")
    title = _format_title(change, summary)
    may_change = can_still_move(change) or change.can_request_undo
    shows_output = view.output_text is not None  # Each reload would be audited as a reading.
    should_follow = may_change and not (view.problem or view.is_rehearsed or shows_output)
    awaits_decision = change.state == "PROPOSED"
    deadline = (
        join_html([", until ", view.render_local_time(change.card.expires_at)]) if change.card else None
    )
    has_approve_button = "approve" in view.working_buttons  # Without it, the bottom bar names the signers.
    story = render_change_story(
        change, names, deadline if awaits_decision else None, shows_signers=has_approve_button
    )
    undo_warnings = (
        list_undo_warnings(change, view.original)
        if view.original and change.undoes and change.is_open
        else []
    )
    return render_page(
        title,
        *(render_tag("p", text, class_="note warning") for text in undo_warnings),
        _render_present_state(view),
        _render_subtitle(change, summary, title, view),
        _render_earlier_changes(change),
        _render_problem_alert(change, view),
        render_tag("p", f"{capitalize_sentence(view.service_absence)}.", class_="note warning", role="status")
        if view.service_absence and (change.is_open or change.state == "CLAIMED")
        else None,
        render_tag("p", change.night_approval.format_status(), class_="mark")
        if change.night_approval
        else None,
        render_rehearsed_approval(change.card) if view.is_rehearsed and change.card else None,
        None if awaits_decision else story,
        _render_next_requests(change, view),
        render_settle_form(change, view),
        _render_execution_outcome(
            change.outcome, is_demo=view.site.is_demo, is_undone=not change.can_request_undo
        )
        if change.outcome and not change.has_command_output
        else None,
        _render_command_output(view) if change.has_command_output else None,
        _render_approval_card(change, change.card, summary, title, view)
        if change.card
        else _render_request_without_preview(change, view),
        view.advice,
        _render_advice_link(change, view),
        _render_team_notes(view),
        None if change.undoes else view.finding,  # It argues for the change that is taken back.
        _render_requester_reason(change),
        render_section("Status", story) if awaits_decision else None,
        render_revoke_form(change, view),
        render_review_section(change, view),
        _render_card_details(change, change.card, view) if change.card else None,
        _render_decisions_table(change, view),
        render_section("History", render_change_history(history, names, view.now)),
        _render_onward_links(change, view),
        None if view.is_rehearsed else render_decision_section(change, view),
        site=view.site,
        viewer_id=view.viewer_id,
        current_nav_item=CHANGES_NAV,
        follow_url=f"/changes/{quote(change.id)}" if should_follow else "",
        include_time_script=True,
        main_class="narrow change",
    )


def _format_title(change: Change, summary: RequestSummary) -> str:
    """Return a title that leaves room for the place and the diff on a phone. The card has a longer finding whole."""
    if not change.is_open or change.earlier_request:
        return capitalize_sentence(build_change_view(change).title)
    return summary.lead if 0 < len(summary.lead) <= _MAX_TITLE_LENGTH else summary.sentence


def _render_subtitle(change: Change, summary: RequestSummary, title: str, view: ChangePageView) -> Html:
    """Say who asks and where, unless the title has said it."""
    origin = capitalize_sentence(build_change_view(change, view.site.names.format_name).origin)
    if change.is_open and not (change.returns or change.keeps):
        origin = "" if title == summary.sentence else summary.sentence
    return render_tag("p", " · ".join(filter(None, (origin, describe_target(change)))), class_="requester")


def _render_earlier_changes(change: Change) -> Html:
    links = [
        ("It takes back ", change.undoes or change.returns, "an earlier change"),
        ("It keeps ", change.keeps, "a temporary change"),
        *((f"The Job {rerun.job} came from ", rerun.change, "an earlier change") for rerun in change.reruns),
    ]
    return join_html(
        render_change_link(opening, change_id, label) for opening, change_id, label in links if change_id
    )


def _render_next_requests(change: Change, view: ChangePageView) -> Html:
    """Only the chat service takes these requests, because it follows what comes of them."""
    if CHAT_NAV in view.site.nav_items:
        return render_next_request_forms(change, view.working_buttons)
    links = [
        render_tag("a", f"{label}, in the chat", href=view.chat_page_url, class_="button")
        for route, label in list_next_requests(change).items()
        if route in view.working_buttons and view.chat_page_url
    ]
    return render_tag("p", *links, class_="tools") if links else EMPTY_HTML


def _render_advice_link(change: Change, view: ChangePageView) -> Html:
    """Link to the chat service, which alone can tell who may read the advice and a hidden reason."""
    if not view.chat_page_url or (change.state != "PROPOSED" and not change.is_reason_hidden):
        return EMPTY_HTML
    subjects = ["the reason"] if change.is_reason_hidden else []
    if view.has_advice:
        subjects.append("the second opinion")
    label = f"Read {', '.join([*subjects, 'the evidence'])} and the whole objects"
    link = render_tag("a", label, href=view.chat_page_url)
    return render_tag("p", link, class_="note")


def _render_present_state(view: ChangePageView) -> Html:
    """The chat side writes this text, so it stands apart from the sealed card."""
    state = view.present_state
    if state is None:
        return EMPTY_HTML
    origin = render_tag("small", " Measured by the chat service; not part of what you sign.")
    text = shorten_middle(escape_invisible_chars(state.text), _MAX_STATE_LENGTH)
    return render_tag("p", text, origin, class_="note warning" if state.has_ended else "note")


def _render_onward_links(change: Change, view: ChangePageView) -> Html:
    links = []
    if is_in_progress(change):
        links.append(render_tag("a", "Look again", href=f"/changes/{quote(change.id)}"))
    if change.conversation and CHAT_NAV in view.site.nav_items and view.viewer_id in change.requesters[:1]:
        links.append(
            render_tag("a", "Open the conversation", href=f"/conversations/{quote(change.conversation)}")
        )
    if view.chat_page_url:
        links.append(render_tag("a", "Open it in the chat", href=view.chat_page_url))
    if view.external_decision_url:
        links.append(render_tag("a", "Open it in the approvals service", href=view.external_decision_url))
    return render_tag("p", *links, render_tag("a", "All changes", href="/changes"), class_="tools")


def _render_problem_alert(change: Change, view: ChangePageView) -> Html:
    """Render why a press failed. Its text stays here if its form is gone, and `times.js` carries it over a sign-in."""
    if view.problem is None:
        return EMPTY_HTML
    message, hint = view.describe_error(view.problem), omit_command_hint(view.problem.hint)
    if isinstance(view.problem, TransitionNotAllowed):
        message, hint = (
            f"This came too late. The change's state is now: {build_change_view(change).label}.",
            "",
        )
    parts = (
        [render_tag("p", f"Rule: {view.problem.rule}", class_="soft")]
        if isinstance(view.problem, PolicyDenied)
        else []
    )
    needs_sign_in = isinstance(view.problem, Unauthenticated) and view.sign_in_url
    if view.entered_reason and (needs_sign_in or not view.has_form(view.failed_route)):
        path = f"/changes/{quote(change.id)}/{view.failed_route}"
        parts.append(render_tag("label", "What you typed is kept", for_="kept"))
        parts.append(
            render_tag(
                "textarea", view.entered_reason, id="kept", name="reason", readonly=True, data_for=path
            )
        )
    if needs_sign_in:
        parts.append(render_tag("p", render_tag("a", "Sign in again", href=view.sign_in_url)))
    return render_error_alert(message, hint and capitalize_sentence(hint), *parts)


def _render_approval_card(
    change: Change, card: Card, summary: RequestSummary, title: str, view: ChangePageView
) -> Html:
    findings = summary.findings[1:] if title == summary.lead else summary.findings
    badges = (
        ("BREAK GLASS", card.break_glass),
        ("One person alone may decide this (approvals.solo)", card.solo),
        ("Requested by automation: two people decide", card.automated),
        ("Previewed on a recording: this can never run on a cluster", card.source == "replay"),
    )
    subject = _render_subject(change, card, summary, view)
    warnings = render_tag(
        "div",
        *(
            render_tag("p", format_finding(finding), class_="note warning" if finding.is_harm else "note")
            for finding in findings
        ),
        *(render_tag("p", text, class_="note warning") for text in _list_warnings(change, card)),
        id="warnings",
    )
    return render_tag(
        "section",
        *(
            render_tag("p", text, class_="mark urgent" if text == "BREAK GLASS" else "mark")
            for text, applies in badges
            if applies
        ),
        # Below a hundred objects, nobody would see a warning.
        *((warnings, subject) if card.objects else (subject, warnings)),
        _render_return(change, card),
        class_="card",
        aria_labelledby="card",
    )


def _render_subject(change: Change, card: Card, summary: RequestSummary, view: ChangePageView) -> Html:
    """A keep writes nothing, so its approvers read the differences of the change that it keeps."""
    kept_change = view.original if change.keeps else None
    if kept_change is None or kept_change.card is None:
        return render_tag("h2", "What changes", id="card") + _render_differences(card, summary)
    # The keep's own card lacks the fields that a later change has set for good.
    kept_card = replace(kept_change.card, differences=card.differences)
    kept_summary = summarize_request(replace(kept_change, card=kept_card), view.site.names)
    return render_tag("h2", "What stays", id="card") + _render_differences(kept_card, kept_summary)


def _list_warnings(change: Change, card: Card) -> list[str]:
    """The page links the kept change, whose id tells a person nothing."""
    if not change.keeps:
        return list(card.other_warnings)
    return [warning.replace(change.keeps, "The change") for warning in card.other_warnings]


def _render_return(change: Change, card: Card) -> Html:
    if not card.end_sentence:
        return EMPTY_HTML
    lines = (
        render_tag("li", render_tag("span", _render_diff_line(difference), class_="exact"))
        for difference in card.return_differences
    )
    text = "Its approval also covers this return:"
    if change.is_open:
        text = f"{card.end_sentence} Your approval also covers this:"
    sentence = render_tag("p", text)
    return render_tag("h2", "Its end") + sentence + render_tag("ul", *lines, class_="diff")


def _render_differences(card: Card, summary: RequestSummary) -> Html:
    if card.preview:
        return render_tag("div", render_change_preview(card.preview), class_="change-draft")
    if card.objects:
        return render_tag("div", render_object_diffs(card), class_="change-draft")
    if not card.differences:
        return render_tag("p", "Nothing that can be shown.")
    return render_tag("ul", *map(_render_difference, summary.differences), class_="diff")


def _render_card_details(change: Change, card: Card, view: ChangePageView) -> Html:
    manager = (
        "Not known: the cluster names no tool, and no code was searched"
        if card.is_manager_unchecked
        else card.owner
    )
    conditions = render_definition_list(
        ("Risk", card.risk),
        ("Needs", _describe_quorum(card) if change.is_open else None),
        ("Owners", card.owner_names),
        ("To undo it", None if change.outcome or change.keeps else card.undone_by),
        ("Managed by", manager),
        ("Proposal", render_tag("code", card.short_digest)),
    )
    request_details = render_definition_list(
        ("Action", card.title),
        ("Target", card.target),
        ("Arguments", render_bullet_list(card.args)),
        ("Who may approve", card.quorum),
        ("Preview", card.source),
        ("Requested by", ", ".join(map(view.site.names.format_name_with_id, card.requesters))),
        ("Expires", view.render_local_time(card.expires_at)),
    )
    folded_details = render_tag("details", render_tag("summary", "The whole request"), request_details)
    details = render_section("What it touches", conditions + render_bullet_list(card.radius)) + folded_details
    if card.related:
        return render_section("Unchanged, but related", render_bullet_list(card.related)) + details
    return details


def _describe_quorum(card: Card) -> str:
    """The whole rule is folded away with the whole request."""
    need = JsonView(card.need)
    quorum = need.get_int("quorum") or 1
    text = "one person" if quorum == 1 else f"{quorum} people"
    if groups := need.get_string_list("groups"):
        text += f", with one of {' and one of '.join(groups)}"
    if alone_groups := need.get_string_list("alone_groups"):
        text += f", or one of {' or '.join(alone_groups)} alone"
    return text


def _render_difference(difference: Difference) -> Html:
    """Render a changed field by its usual name, above the exact line that the approval covers."""
    if difference.exact.kind in ("parameter", "task"):
        parameter = (difference.path, ": ", render_tag("ins", difference.new))
        return render_tag("li", render_tag("span", *parameter, class_="exact"))
    exact_line = render_tag("span", _render_diff_line(difference.exact), class_="exact")
    has_usual_name = difference.name not in (difference.path, difference.path.partition(".")[2])
    if not difference.path or not (has_usual_name or difference.is_abridged):
        return render_tag("li", exact_line)
    old_value, new_value = difference.brief_values
    values = (render_tag("del", old_value), " → ", render_tag("ins", new_value))
    return render_tag(
        "li", render_tag("span", render_tag("b", difference.name), " ", *values, class_="summary"), exact_line
    )


def _render_diff_line(difference: CardDifference) -> Html:
    """Render one line of the diff with its exact text.

    The old and new values are coloured only if the line has exactly one " -> ", so that no value can be
    mistaken for that arrow.
    """
    if not difference.is_field or difference.line.count(DIFF_ARROW) > 1:
        return join_html([difference.line])
    return join_html(
        [
            render_with_path_breaks(difference.path),
            ": ",
            render_tag("del", difference.old or NOTHING),
            DIFF_ARROW,
            render_tag("ins", difference.new or NOTHING),
        ]
    )


def _render_request_without_preview(change: Change, view: ChangePageView) -> Html:
    """Render the requested action and arguments of a change that has no preview yet."""
    argument_lines = [
        f"{name}: {value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)}"
        for name, value in change.args.items()
        if name != BINDING_ARG
    ]
    requester_names = ", ".join(map(view.site.names.format_name_with_id, change.requesters))
    return render_section(
        "What is requested",
        render_definition_list(
            ("Action", change.action),
            ("Arguments", render_bullet_list(argument_lines)),
            ("Requested by", requester_names),
        ),
    )


def _render_team_notes(view: ChangePageView) -> Html:
    quotations = [
        render_tag("blockquote", note.text)
        + render_tag(
            "p",
            f"{view.site.names.format_name(note.principal)} noted this on {note.at[:10]} about {note.subject}.",
            class_="hint",
        )
        for note in view.notes
    ]
    return render_section("Team notes", *quotations) if quotations else EMPTY_HTML


def _render_requester_reason(change: Change) -> Html:
    if not change.reason:
        return EMPTY_HTML
    if change.is_reason_hidden:
        return render_section(
            "Reason given", render_tag("p", f"{change.reason} Judge by what changes.", class_="note")
        )
    # The request does not say whether the requester, a model or an offer wrote the reason.
    disclaimer = (
        f"This came with the request, over {change.surface}. Nobody checked it: judge by what changes."
    )
    return render_section(
        "Reason given", render_tag("blockquote", change.reason), render_tag("p", disclaimer, class_="hint")
    )


def _render_decisions_table(change: Change, view: ChangePageView) -> Html:
    rows = [
        render_tag(
            "tr",
            render_tag("td", view.site.names.format_name_with_id(decision.principal)),
            render_tag("td", decision.verdict),
            render_tag("td", decision.reason, class_="reason"),
            render_tag("td", decision.channel),
            render_tag("td", view.render_local_time(decision.at)),
        )
        for decision in change.decisions
    ]
    if not rows:
        return render_section(
            "Decisions", render_tag("p", "Nobody has decided yet.") if change.is_open else None
        )
    column_titles = ("Who", "Verdict", "Reason", "Over", "When")
    table_head = render_tag(
        "thead",
        render_tag("tr", *(render_tag("th", column_title, scope="col") for column_title in column_titles)),
    )
    return render_section(
        "Decisions", render_tag("table", table_head, render_tag("tbody", *rows), class_="decisions")
    )


def _render_command_output(view: ChangePageView) -> Html:
    if view.output_text is None:
        return render_tag("p", HIDDEN_OUTPUT_NOTICE, class_="note")
    return render_section(
        "Output",
        render_tag("p", f"{OUTPUT_HEADING}:", class_="soft"),
        render_tag("pre", escape_invisible_chars(view.output_text), tabindex="0"),
    )


def _render_execution_outcome(outcome: Outcome, *, is_demo: bool, is_undone: bool) -> Html:
    """The standing has said that a change was made, so only the exceptions get a line."""
    changed_label = {True: None, False: "no", None: "not known"}[outcome.changed]
    undo_command = (
        format_request_command(outcome.inverse, is_demo=is_demo) if outcome.inverse and not is_undone else ""
    )
    return render_section(
        "Outcome",
        render_definition_list(
            ("Changed", changed_label),
            ("Read back", None if outcome.verified else "no"),
            ("Seen", render_tag("pre", outcome.evidence) if "\n" in outcome.evidence else outcome.evidence),
            ("To undo", render_tag("code", undo_command) if undo_command else None),
        ),
    )
