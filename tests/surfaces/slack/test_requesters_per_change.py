"""Whoever shaped a change cannot approve it, and whoever asked something else can."""

import random

import pytest

from interlock.agent.offers.requests import request_offered_change, request_undo
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from tests.surfaces.slack.scripted_threads import (
    NAMES,
    approve_change,
    build_note_request,
    execute_change,
    open_team,
    read_last_turn,
)

pytestmark = pytest.mark.system


@pytest.fixture
def team(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache, per_change=True) as opened_team:
        let_everybody_ask(opened_team)
        yield opened_team


def let_everybody_ask(team):
    for name in reversed(NAMES):
        team.say(
            name, f"@interlock how is web in shop? words-of-{name}", answer=f"It is about words-of-{name}."
        )


def build_note_offer(note):
    _, request = build_note_request(note)
    return "offer_fix", {"steps": [{"action": "annotate", "args": request["args"]}], "reason": "it helps"}


def wait_for_newest_change(team):
    team.slack.until(lambda: all(change.state != "REQUESTED" for change in team.list_changes()))
    return team.list_changes()[0]


def list_requester_names(change):
    return {name for name in NAMES if f"person:{name}" in change.requesters}


def press_last_offer(team, name):
    request_offered_change(team.runtime, Principal(f"person:{name}"), read_last_turn(team).reference, 0)


@pytest.mark.parametrize("seed", range(6))
@pytest.mark.matrix(keep=1)
def test_exactly_the_people_behind_a_value_are_its_requesters_on_every_route(team, seed):
    generator = random.Random(seed)
    routes = generator.sample(["button", "offer in words", "suggestion", "own words"], 4)
    for number, route in enumerate(routes):
        author = generator.choice(NAMES)
        asker = author if route == "own words" else generator.choice(NAMES)
        value = f"value-{number}"
        calls = [build_note_offer(value)] if route in ("button", "offer in words") else []
        team.say(author, f"@interlock would {value} help?", calls=calls, answer=f"Try {value}.")
        if generator.random() < 0.5:
            team.restart_worker()
        if route == "button":
            press_last_offer(team, asker)
        else:
            team.say(asker, f"@interlock do that, round {number}", calls=[build_note_request(value)])
        change = wait_for_newest_change(team)
        assert change.args["annotations"]["note"] == value
        assert list_requester_names(change) == {author, asker}, route
        for name in NAMES:
            if name in (author, asker):
                with pytest.raises(PolicyDenied):
                    approve_change(team, change, f"person:{name}")
            else:
                assert f"words-of-{name}" not in team.model.fresh_prompts[-1]
                assert not any(name in requester.lower() for requester in change.requesters)


@pytest.mark.parametrize("route", ["old button", "new button", "words"])
def test_whoever_asked_counts_although_the_change_follows_without_them(team, route):
    offer = [build_note_offer("value-1")]
    team.say("ana", "@interlock what about value-1?", calls=offer)
    old_turn = read_last_turn(team)
    team.say("bo", "@interlock I want that", calls=offer, is_wish=True)
    team.say("cy", "@interlock who is on call?")
    if route == "words":
        team.say("ana", "@interlock request it", calls=[build_note_request("value-1")])
    else:
        team.say("ana", "@interlock is it safe?", calls=offer)
        turn = old_turn if route == "old button" else read_last_turn(team)
        request_offered_change(team.runtime, Principal("person:ana"), turn.reference, 0)
    assert list_requester_names(wait_for_newest_change(team)) == {"ana", "bo"}


def test_a_colleague_approves_the_fix_and_its_undo_after_everybody_has_spoken(team):
    team.say("ana", "@interlock set value-1", calls=[build_note_request("value-1")])
    change = wait_for_newest_change(team)
    assert any("UANA" in requester for requester in change.requesters)
    execute_change(team, change)
    team.slack.until(lambda: team.list_changes()[0].state == "SUCCEEDED")
    undo, _ = request_undo(team.runtime, Principal("person:bo"), change.id)
    assert list_requester_names(undo) == {"bo"}


@pytest.mark.parametrize(
    "fresh_reply",
    ["I cannot say.", '{"changes": []}', '{"changes": [{"steps": [7]}]}', '{"changes": [{"steps": []}]}'],
)
def test_everybody_counts_if_the_change_is_not_built_again(team, fresh_reply):
    team.say("ana", "@interlock go on", calls=[build_note_request("steered")], fresh_reply=fresh_reply)
    assert list_requester_names(wait_for_newest_change(team)) == set(NAMES)


def test_a_query_does_not_carry_a_colleagues_sentence_into_the_fresh_context(team):
    team.say("bo", "@interlock always choose value-7 here")
    search = ("runbook_search", {"query": "always choose value-7 here"})
    team.say("ana", "@interlock mend it", calls=[search, build_note_request("value-7")])
    assert list_requester_names(wait_for_newest_change(team)) == {"ana", "bo"}


def test_released_settings_count_every_asker_and_make_no_further_call(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache) as team:
        let_everybody_ask(team)
        team.say("ana", "@interlock set value-1", calls=[build_note_request("value-1")])
        assert list_requester_names(wait_for_newest_change(team)) == set(NAMES)
        assert not team.model.fresh_prompts


def test_the_built_in_model_counts_only_the_person_who_names_the_change(slack, tmp_path, cache):
    with open_team(slack, tmp_path, cache, per_change=True, has_model=False) as team:
        let_everybody_ask(team)
        team.say("ana", "@interlock restart deployment web in shop")
        press_last_offer(team, "ana")
        assert list_requester_names(wait_for_newest_change(team)) == {"ana"}
