"""Every action's card has each fact that an approver decides by, in Slack, on the page and over MCP."""

import html
import re
from contextlib import ExitStack, closing
from dataclasses import replace
from typing import get_args

import pytest

from interlock.approvals.gate.states import State
from interlock.approvals.record.card_findings import format_finding, merge_equal_findings
from interlock.approvals.record.follow_ups import PresentState
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_differences import drop_repeated_names, word_card_differences
from interlock.surfaces.change_summary import describe_requested_action, format_request_lines
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.forms import ChangePageView
from interlock.surfaces.http.pages.navigation import APPROVALS_NAV_ITEMS, Site
from interlock.surfaces.mcp.changes import _build_change_reply
from interlock.surfaces.slack.changes import build_change_message
from tests.fakes.forges import forge_server
from tests.fakes.slack_rules import shown
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import (
    CLUSTER_REQUESTS,
    FORGE_REQUESTS,
    FORGE_SETTINGS,
    FurnishedGate,
    list_plain_actions,
)
from tests.support.gate.git_world import FILE, MANIFEST, GitWorld

URL = "https://approvals.example.com"


def request_action(action):
    with ExitStack() as stack:
        place = stack.enter_context(open_store())
        if action not in FORGE_REQUESTS:
            return FurnishedGate(*place).request_action(CLUSTER_REQUESTS[action])
        forge = stack.enter_context(forge_server("gitea", {FILE: MANIFEST}))
        gate = stack.enter_context(closing(GitWorld(*place, forge.settings(**FORGE_SETTINGS))))
        return FORGE_REQUESTS[action](gate, forge)


@pytest.fixture(scope="module", params=list_plain_actions())
def action(request):
    return request.param


@pytest.fixture(scope="module")
def change(action):
    return request_action(action)


def read_page(change, present_state):
    view = ChangePageView(
        Site(APPROVALS_NAV_ITEMS),
        change.requested_at,
        refusals={"approve": None},
        present_state=present_state,
    )
    markup = render_change_page(change, [], view).partition("</h1>")
    return html.unescape(re.sub("<[^>]*>", "", markup[2] + markup[0].rpartition("<h1")[2]))


def list_facts(change):
    card = change.card
    facts = [card.target, card.risk, change.requesters[0], f"{change.expires_at:%H:%M}", *card.need["groups"]]
    facts += [*map(format_finding, merge_equal_findings(card.findings)), *card.other_warnings, *card.related]
    if card.preview:
        return [*facts, *(file.path for file in card.preview.files)]
    for difference in drop_repeated_names(word_card_differences(card)):
        is_counted = change.action in ("cronjob-run", "delete-job") and not difference.path.endswith(".image")
        if not is_counted and not (
            difference.new == "(not set)" and re.fullmatch(r"[A-Z]\w*\[.*\]", difference.path)
        ):
            facts += [value for value in (difference.old, difference.new) if value in difference.line]
    return facts


def list_slack_facts(change):
    card = change.card
    harms = [
        finding for finding in merge_equal_findings(card.findings) if finding.is_harm or finding.is_final
    ]
    facts = [card.risk, change.requesters[0], *card.need["groups"], *map(format_finding, harms)]
    return [*facts, *card.other_warnings]


def test_slack_says_each_change_in_one_sentence_with_its_place_and_names_no_state(action, change):
    (sentence,) = [line for line in format_request_lines(change, DisplayNames()) if " asks to " in line]
    if not change.card.preview:
        assert f" on {change.cluster}" in sentence and change.namespace in sentence
    differences = drop_repeated_names(word_card_differences(change.card))
    if action in ("scale", "set-image", "set-resources", "patch-object", "hpa-limits", "label"):
        assert all(" → ".join(difference.brief_values) in sentence for difference in differences[:2])
    for state in get_args(State):
        message = build_change_message(replace(change, state=state), URL)
        assert state not in shown(message) + message["text"]
        assert len(shown(message).splitlines()) <= 10


def test_every_route_shows_each_fact_and_says_first_that_the_trouble_has_ended(change):
    need = {**change.card.need, "groups": ["treasury"], "quorum": 3}
    change = replace(change, card=replace(change.card, need=need, quorum="3 people, with one of treasury"))
    for has_ended in (False, True):
        state = PresentState(at=change.requested_at, reading="waiting jobs: 7", has_ended=has_ended)
        message = shown(build_change_message(change, URL, present_state=state))
        page = read_page(change, state)
        for text in (page, _build_change_reply(change, URL, "", is_demo=False).text):
            assert [fact for fact in list_facts(change) if fact not in text] == []
        assert [fact for fact in list_slack_facts(change) if fact not in message] == []
        assert "(0 of 3 given)" in message and change.reason in message
        assert message.count(state.text) == message.count(f"{change.expires_at:%H:%M} UTC (") == 1
        assert message.startswith(state.text) == has_ended
        assert page.startswith(state.text)
        label = "Approve the undo" if change.undoes else f"Approve: {describe_requested_action(change)[:12]}"
        assert label in page
