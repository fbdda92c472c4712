"""The page that lists the changes that a user may see."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from datetime import datetime
from typing import TYPE_CHECKING
from urllib.parse import quote

from interlock.approvals.gate.states import STATES
from interlock.approvals.record.changes import Change
from interlock.approvals.record.titles import describe_target
from interlock.approvals.record.view import UNFINISHED_STATES, WORDING_BY_STATUS, build_change_view
from interlock.core.identity.display_names import DisplayNames
from interlock.core.text.wording import capitalize_sentence
from interlock.surfaces.change_json import ENABLE_CHANGES_HINT
from interlock.surfaces.change_summary import summarize_request
from interlock.surfaces.http.pages.change_progress import render_state_pill
from interlock.surfaces.http.pages.filters import PAGE_SIZE, ListFilter
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import (
    render_backticks_as_code,
    render_page,
    render_section,
)
from interlock.surfaces.http.pages.navigation import CHANGES_NAV, Site
from interlock.surfaces.http.pages.times import format_utc_time, render_time_element

if TYPE_CHECKING:
    from interlock.approvals.client.change_client import ChangeClient
    from interlock.core.identity import Principal

MAX_SEARCHED_CHANGES = 500
_STATE_LABELS = [wording.label for wording in WORDING_BY_STATUS.values()]
NO_OPEN_CHANGES_TEXT = "No change waits for a decision or its return."
NO_ENDED_CHANGES_TEXT = (
    "Nothing was changed yet. Changes are requested in the chat, or with `interlock request`."
)


def render_change_list_page(
    change_client: ChangeClient,
    viewer: Principal,
    list_filter: ListFilter,
    *,
    site: Site,
    render_halt_section: Callable[[Sequence[Change]], Html],
    now: datetime,
) -> str:
    """Render all matching changes that are open, and then one page of the ended ones."""

    def select_matches(changes: Iterable[Change]) -> list[Change]:
        return [change for change in changes if _matches_filter(change, list_filter, site.names)]

    all_open_changes = change_client.list_open_changes(viewer)
    open_ids = {change.id for change in all_open_changes}
    open_changes = unreviewed_changes = []
    if not list_filter.before:
        open_changes = select_matches(all_open_changes)
        open_changes.sort(key=lambda change: not build_change_view(change).needs_attention)
        unreviewed_changes = select_matches(reversed(change_client.list_unreviewed_changes(viewer)))
    limit = MAX_SEARCHED_CHANGES if list_filter.is_active else PAGE_SIZE + 1
    ended_states = set(STATES).difference(UNFINISHED_STATES)
    searched_changes = change_client.list_visible_changes(
        viewer, states=ended_states, limit=limit, before=list_filter.before
    )
    matches = select_matches(searched_changes)
    ended_changes, page_links = list_filter.take_page(CHANGES_NAV.path, matches, lambda change: change.id)
    if len(searched_changes) == limit and len(matches) <= PAGE_SIZE:
        older_url = list_filter.build_url(CHANGES_NAV.path, before=searched_changes[-1].id)
        page_links += render_tag(
            "p",
            f"{limit} ended changes were searched. ",
            render_tag("a", "Search older ones", href=older_url),
        )
    sections = []
    for title, changes, empty_text in (
        ("Open", open_changes, NO_OPEN_CHANGES_TEXT),
        (
            "Approved alone, and not reviewed yet",
            [change for change in unreviewed_changes if change.id not in open_ids],
            "",
        ),
        (
            "Ended",
            [change for change in ended_changes if not (change.awaits_review or change.id in open_ids)],
            "" if ended_changes else NO_ENDED_CHANGES_TEXT,
        ),
    ):
        if changes:
            rows = (_render_change_list_item(change, site.names, now) for change in changes)
            sections.append(render_section(title, render_tag("ul", *rows, class_="earlier")))
        elif empty_text and not (list_filter.is_active or list_filter.before):
            sections.append(
                render_section(title, render_tag("p", render_backticks_as_code(empty_text), class_="soft"))
            )
    has_rows = open_changes or searched_changes or list_filter.is_active
    return render_page(
        "Changes",
        render_halt_section(all_open_changes),
        list_filter.render_form(CHANGES_NAV.path, "changes", state=_STATE_LABELS) if has_rows else None,
        *(sections or [list_filter.render_no_match_note(CHANGES_NAV.path, "changes")]),
        page_links,
        site=site,
        viewer_id=viewer.id,
        current_nav_item=CHANGES_NAV,
        follow_url=list_filter.build_follow_url(CHANGES_NAV.path),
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
    view = build_change_view(change, names.format_name)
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
        view.title,
        *people,
        state=view.label,
    )


def _render_change_list_item(change: Change, names: DisplayNames, now: datetime) -> Html:
    view = build_change_view(change, names.format_name)
    facts = [describe_target(change)]
    if change.is_open and not change.is_scheduled:  # Approvers need the harms and the values.
        summary = replace(summarize_request(change, names), prefix="Undo: " if change.undoes else "")
        headline = summary.headline
    else:
        headline = capitalize_sentence(view.title)
        facts.append(view.origin)
    at = change.written_at or change.requested_at
    return render_tag(
        "li",
        render_state_pill(view, now),
        render_tag("a", headline, href=f"/changes/{quote(change.id)}"),
        render_time_element(at, format_utc_time(at, now)),
        render_tag("p", " · ".join(facts)),
        data_key=change.id,
    )
