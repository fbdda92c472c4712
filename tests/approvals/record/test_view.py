"""All surfaces say the same about a change, through its whole life."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from html import unescape
from random import Random

import pytest

from interlock.agent.setup.doctor.endings import check_ends
from interlock.agent.turn.own_records import build_change_record
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.states import TransitionNotAllowed
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.relations import Starter
from interlock.approvals.record.view import build_change_view
from interlock.core.errors import BadInput, PolicyDenied
from interlock.surfaces.change_json import build_change_document
from interlock.surfaces.cli.changes import format_change_details, format_change_summary_line
from interlock.surfaces.http.pages.change import render_change_page
from interlock.surfaces.http.pages.change_list import render_change_list_page
from interlock.surfaces.http.pages.filters import ListFilter
from interlock.surfaces.http.pages.forms import ChangePageView
from interlock.surfaces.http.pages.html import EMPTY_HTML
from interlock.surfaces.http.pages.navigation import CHAT_NAV, Site
from interlock.surfaces.slack.changes import build_change_message
from tests.support.gate.ends import build_scale, open_end_gate

SCALE_UP = build_scale("ranker", 3)
SITE = Site((CHAT_NAV,))


@pytest.fixture
def gate(tmp_path):
    yield from open_end_gate(tmp_path)


def get_view(gate, change):
    return build_change_view(gate.reload(change))


def list_open_ids(gate):
    return [change.id for change in gate.change_client.list_open_changes(gate.who("ana"))]


def undo(gate, change):
    return gate.run_change(gate.change_client.request_undo(gate.who("ana"), change.id, reason="no use"))


def keep(gate, change, **args):
    return gate.run_change(gate.request_other_end("keep-change", change, **args))


def miss_return(gate):
    change = gate.make_until(SCALE_UP)
    gate.set_replicas_by_hand("ranker", 7)
    gate.wait(hours=2)
    assert get_view(gate, change).needs_attention
    return change


def strip_tags(html):
    return unescape(re.sub("<[^>]*>", "", html))


def render_everywhere(gate, change):
    document = build_change_document(change, "")
    now = gate.clock.now()
    list_page = render_change_list_page(
        gate.change_client,
        gate.who("ana"),
        ListFilter({}),
        site=SITE,
        render_halt_section=lambda _: EMPTY_HTML,
        now=now,
    )
    (list_row,) = re.findall(f'<li data-key="{change.id}".*?</li>', list_page)
    return {
        "list": strip_tags(list_row),
        "page": strip_tags(render_change_page(change, [], ChangePageView(SITE, now))),
        "show": "\n".join(format_change_details(document)),
        "proposals": format_change_summary_line(document),
        "mcp": render_change_text(change, ""),
        "model": build_change_record(change).quote.text,
        "slack": json.dumps(build_change_message(change, ""), ensure_ascii=False),
    }


def assert_surfaces_agree(gate):
    open_ids = list_open_ids(gate)
    for change in gate.change_client.list_visible_changes(gate.who("ana")):
        view = build_change_view(change)
        assert view == build_change_view(gate.change_client.get(gate.who("ana"), change.id))
        assert (change.id in open_ids) == view.is_open
        for surface, text in render_everywhere(gate, change).items():
            is_in_a_sentence = surface == "slack" and view.phrase.partition(",")[0] in text
            assert is_in_a_sentence or view.label + view.qualifier in text, (surface, view, text)
            if change.keeps or not (change.is_open or surface == "slack"):
                assert view.title.lower() in text.lower(), (surface, view, text)
            if change.is_scheduled:
                assert not re.search("ana asks|equested by (?!automation)", text), text


def take_step(gate, change, random):
    steps = [lambda: gate.wait(hours=2), lambda: gate.set_replicas_by_hand("ranker", 7)]
    if change.awaits_end:
        steps += [
            lambda: keep(gate, change),
            lambda: keep(gate, change, until="1h"),
            lambda: gate.request_other_end("end-change", change),
        ]
    if change.can_request_undo:
        steps.append(lambda: undo(gate, change))
    random.choice(steps)()


@pytest.mark.parametrize("seed", range(6))
def test_all_surfaces_agree_over_the_life_of_a_change(gate, seed):
    random = Random(seed)
    change = gate.request_until(SCALE_UP)
    assert_surfaces_agree(gate)
    change = gate.run_change(change)
    for _ in range(3):
        assert_surfaces_agree(gate)
        change = gate.reload(change)
        while change.kept_by:
            change = gate.change_client.get_redacted_change(change.kept_by)
        take_step(gate, change, random)
        assert_surfaces_agree(gate)
        gate.wait(minutes=1)


def test_a_change_is_open_until_it_has_gone_back_by_itself(gate):
    change = gate.make_until(SCALE_UP)
    assert get_view(gate, change).standing == "Temporary until 2026-11-23 14:00 UTC"
    assert list_open_ids(gate) == [change.id]
    gate.wait(hours=2)
    assert (get_view(gate, change).standing, list_open_ids(gate)) == ("Went back by itself", [])
    return_change = gate.change_client.get(gate.who("ana"), gate.reload(change).returned_by)
    assert (return_change.returns, return_change.starter) == (change.id, Starter("schedule"))
    assert build_change_view(return_change).title == "return of “scale ranker to 3”"
    assert "ana" not in build_change_record(return_change).quote.label
    history = gate.change_client.get_change_history(gate.who("ana"), return_change.id)
    assert history[0]["principal"] == "interlock"


@pytest.mark.parametrize("surface", ["web", "schedule"])
def test_an_early_end_names_its_person_whatever_its_request_claims(gate, surface):
    change = gate.make_until(SCALE_UP)
    person = gate.who("ana", surface)
    args = {"change": change.id}
    end = gate.change_client.request_change(person, "end-change", args, reason="done", automated=True)
    gate.wait(minutes=1)
    assert get_view(gate, change).standing == f"Ended early by {change.requesters[0]}"
    assert not gate.reload(end).is_scheduled


def test_a_request_from_another_place_learns_nothing_of_the_change_that_it_names(gate):
    change = gate.make_until(SCALE_UP)
    args = {"cluster": "prod", "change": change.id, "namespaces": ["other"]}
    request = ChangeRequest("keep-change", args, change.requesters, "forged", "web")
    gate.change_store.add_request(
        "chg-f0", request, cluster="prod", namespace="other", conversation="", expires_at=change.expires_at
    )
    forged = gate.change_client.get_redacted_change("chg-f0")
    assert (forged.keeps, build_change_view(forged).title) == ("", "keep an earlier change")


def test_a_keep_names_what_it_keeps_and_its_undo_ends_the_story_of_both(gate):
    change = gate.make_until(SCALE_UP)
    longer = keep(gate, change, until="1h")
    assert get_view(gate, longer).title == "keep ranker at 3 replicas for another 1h"
    assert get_view(gate, change).standing == "End moved to 2026-11-23 15:00 UTC"
    assert list_open_ids(gate) == [longer.id]
    lasting = keep(gate, longer)
    assert get_view(gate, lasting).title == "keep ranker at 3 replicas"
    story = (change, longer, lasting)
    assert {get_view(gate, part).status for part in story} == {"kept"}
    undo(gate, lasting)
    assert {get_view(gate, part).status for part in story} == {"undone"}
    assert not any(gate.reload(part).can_request_undo for part in story)
    assert gate.change_client.get_change_history(gate.who("ana"), change.id)[-1]["event"] == "undo"


def test_a_change_whose_moved_end_has_come_offers_no_undo(gate):
    change = gate.make_until(SCALE_UP)
    keep(gate, change, until="1h")
    gate.wait(hours=3)
    assert get_view(gate, change).status == "went_back" and not gate.reload(change).can_request_undo


def test_a_missed_return_stays_open_past_other_and_temporary_changes_until_its_field_is_set(gate):
    change = miss_return(gate)
    gate.run_change(gate.request_action(build_scale("web", 5)))
    gate.make_until(build_scale("ranker", 8), "1h")
    gate.wait(hours=1)
    assert list_open_ids(gate) == [change.id] and len(list(check_ends(gate.change_store))) == 1
    later = gate.run_change(gate.request_action(build_scale("ranker", 4)))
    assert (gate.reload(change).superseded_by, list_open_ids(gate)) == (later.id, [])
    assert not list(check_ends(gate.change_store))


def test_the_undo_of_a_missed_return_settles_it(gate):
    change = miss_return(gate)
    undo(gate, change)
    assert (get_view(gate, change).status, list_open_ids(gate)) == ("undone", [])
    assert not list(check_ends(gate.change_store))


def test_a_forged_success_settles_no_missed_return(gate):
    change = miss_return(gate)
    forged = gate.request_action(build_scale("ranker", 4))
    gate.edit_row(forged, state="SUCCEEDED", outcome={"changed": True, "verified": True, "evidence": ""})
    assert list_open_ids(gate) == [change.id]


def test_only_an_approver_settles_a_missed_return_once_and_with_a_reason(gate):
    change = miss_return(gate)

    def settle(name, reason):
        return gate.workflow.resolve_outcome_manually(
            gate.decider(name), change.id, applied=True, reason=reason
        )

    with pytest.raises(PolicyDenied):
        settle("eve", "not mine")
    with pytest.raises(BadInput):
        settle("ben", " ")
    settled = settle("ben", "seven is right")
    assert build_change_view(settled).standing == f"Settled by {settled.ending.settlement.principal}"
    assert (list_open_ids(gate), list(check_ends(gate.change_store)), gate.count_replicas()) == ([], [], 7)
    record = gate.audit.tail(1)[0]
    assert (record.kind, record.body["note"]) == ("change.settle", "seven is right")
    with pytest.raises(TransitionNotAllowed):
        settle("ben", "again")


def test_automation_and_alerts_are_no_people(gate):
    change = replace(gate.request_until(SCALE_UP), automated=True, requesters=("svc:bot",))
    assert build_change_view(change).origin == "requested by automation (svc:bot)"
    assert replace(change, surface="alerts").starter == Starter("alert", "svc:bot")
