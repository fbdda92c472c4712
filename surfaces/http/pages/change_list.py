"""The page that lists the changes that a user may see."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from urllib.parse import quote

from interlock.approvals.state.changes import Change
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_json import ENABLE_CHANGES_HINT
from interlock.surfaces.change_summary import summarize_request
from interlock.surfaces.http.pages.change import describe_change_state
from interlock.surfaces.http.pages.change_progress import get_state_label, render_state_pill
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import (
    render_backticks_as_code,
    render_error_alert,
    render_page,
    render_section,
)
from interlock.surfaces.http.pages.navigation import CHANGES_NAV, Site
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element

NO_OPEN_CHANGES_TEXT = "No change waits for a decision."
NO_ENDED_CHANGES_TEXT = (
    "Nothing was changed yet. Changes are requested in the chat, or with `interlock request`."
)


def render_change_list_page(
    changes: Sequence[Change],
    list_filter: ListFilter,
    *,
    site: Site,
    viewer_id: str,
    halt_reason: str | None,
    now: datetime,
) -> str:
    """Render the changes that match the filter, with the open ones first and the ended ones after them."""
    matches = [change for change in changes if _matches_filter(change, list_filter, site.names)]
    open_changes = [
        change for change in matches if change.is_open or change.state in ("CLAIMED", "OUTCOME_UNKNOWN")
    ]
    unreviewed_changes = [change for change in matches if change.awaits_review and change not in open_changes]
    ended_changes = [change for change in matches if change not in (*open_changes, *unreviewed_changes)]
    sections = []
    for title, section_changes, empty_text in (
        ("Open", open_changes, NO_OPEN_CHANGES_TEXT),
        ("Approved alone, and not reviewed yet", unreviewed_changes, ""),
        ("Ended", ended_changes, NO_ENDED_CHANGES_TEXT),
    ):
        if section_changes:
            rows = (_render_change_list_item(change, site.names, now) for change in section_changes)
            sections.append(render_section(title, render_tag("ul", *rows, class_="earlier")))
        elif empty_text and not list_filter.is_active:
            sections.append(
                render_section(title, render_tag("p", render_backticks_as_code(empty_text), class_="soft"))
            )
    states = sorted({get_state_label(change) for change in changes})
    return render_page(
        "Changes",
        render_error_alert(f"Changes are halted: {halt_reason}", "`interlock resume` lets them go on")
        if halt_reason
        else None,
        list_filter.render_form(CHANGES_NAV.path, "changes", state=states) if changes else None,
        *(sections or [list_filter.render_no_match_note(CHANGES_NAV.path, "changes")]),
        site=site,
        viewer_id=viewer_id,
        current_nav_item=CHANGES_NAV,
        include_time_script=True,
    )


def render_changes_disabled_page(*, site: Site, viewer_id: str) -> str:
    """Render the page that is shown if changes are disabled. It explains changes and how to enable them."""
    return render_page(
        "Changes",
        render_tag(
            "p", render_tag("strong", "Here changes are off."), " Interlock looks, and moves nothing."
        ),
        render_tag(
            "p",
            "Where they are on, anybody whom the policy allows can request one. Others see exactly what it would do, and sign.",
        ),
        render_tag(
            "p",
            render_backticks_as_code(f"To let people request changes and sign them, {ENABLE_CHANGES_HINT}."),
        ),
        site=site,
        viewer_id=viewer_id,
        current_nav_item=CHANGES_NAV,
    )


def _matches_filter(change: Change, list_filter: ListFilter, names: DisplayNames) -> bool:
    people = map(
        names.format_name_with_id,
        (*change.requesters, *(decision.principal for decision in change.decisions)),
    )
    headline = summarize_request(change, names).headline
    return list_filter.matches(
        change.id,
        change.action,
        change.target,
        change.reason,
        headline,
        *people,
        state=get_state_label(change),
    )


def _render_change_list_item(change: Change, names: DisplayNames, now: datetime) -> Html:
    summary = summarize_request(change, names)
    return render_tag(
        "li",
        render_state_pill(change),
        render_tag("a", summary.headline, href=f"/changes/{quote(change.id)}"),
        render_time_element(change.requested_at, format_utc_time(change.requested_at, now)),
        render_tag("p", f"{summary.target} · {describe_change_state(change)}"),
    )
