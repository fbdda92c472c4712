"""With `all_posts`, everything that Interlock posts in a channel is its group's view."""

import random
import re

import pytest

from interlock.core.identity import Principal
from interlock.surfaces.slack.changes import HIDDEN_DETAILS_NOTICE
from tests.support.company import READ_VAULT, list_bot_messages
from tests.surfaces.slack.group_channel import (
    SECRETS,
    build_parrot,
    deliver_events,
    fire_second_alert,
    open_group_channel,
    read_channel,
    start_incident,
    visit_channel,
)
from tests.surfaces.slack.scripted_threads import READ_WEB, execute_change, press_button, wait_for_text

pytestmark = pytest.mark.system
NOTICE = "The answer went to Ana alone"


@pytest.fixture
def team(tmp_path):
    with open_group_channel(tmp_path) as team:
        yield team


def build_offer(namespace, name, reason="it helps"):
    args = {"kind": "Deployment", "namespace": namespace, "name": name, "annotations": {"note": "new"}}
    return "offer_fix", {"steps": [{"action": "annotate", "args": args}], "reason": reason}


def request_offer(team):
    """Press the button as Ana, and return the card in the channel."""
    press_button(team, "UANA", "Request")
    deliver_events(team)
    team.runtime.approvals.worker.run_single_pass()
    (change,) = team.list_changes()
    wait_for_text(team, f"interlock show {change.id}")
    return next(post for post in list_bot_messages(team, "COPS") if f"interlock show {change.id}" in post)


def ask_beside_guest(team):
    """Give Ana a private answer that the group may read, so that only its place protects her reply."""
    team.slack.add_user("UGUEST", is_restricted=True)
    team.slack.channels["COPS"]["members"].append("UGUEST")
    team.say("ana", "@interlock hello")
    team.slack.channels["COPS"]["members"].remove("UGUEST")


def play_world(team, secret, generator):
    start_incident(team)
    ask_beside_guest(team)
    for channel in generator.sample(["DUANA", "COTHER"], 2):
        file = team.slack.upload(f"{channel}.csv", f"customer\n{secret}\n".encode(), "text/csv")
        read_file = ("sql_query", {"query": f"SELECT * FROM file('{channel}.csv')"})
        with visit_channel(team, channel):
            team.say("ana", f"@interlock is it {secret}?", files=[file], choose_reply=build_parrot(read_file))
        assert secret in list_bot_messages(team, channel)[-1]
    team.say("ana", "@interlock look at safe", choose_reply=build_parrot(READ_VAULT))
    queries = [("sql_query", {"query": f"SELECT * FROM {table}"}) for table in ("threads", "incidents")]
    calls = [READ_WEB, ("channel_read", {}), *queries]
    for number, call in enumerate(generator.sample(calls, len(calls))):
        asker = generator.choice(["ana", "cy"])
        team.say(asker, f"@interlock question {number}", choose_reply=build_parrot(call))
    fire_second_alert(team)


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.matrix(keep=1)
def test_hidden_data_and_private_words_change_no_post(tmp_path, seed):
    worlds = []
    for secret in SECRETS:
        with open_group_channel(tmp_path / secret, secret=secret) as team:
            play_world(team, secret, random.Random(seed))
            worlds.append(re.sub(r"[0-9a-f]{8,}|\d+", "#", read_channel(team, "COPS")))
    assert worlds[0] == worlds[1]
    assert worlds[0].count(NOTICE) == 2
    assert worlds[0].count("I heard of nothing") >= 5


def test_answers_stay_in_their_thread_unless_they_used_what_the_group_may_not_read(team):
    team.say("ana", "@interlock open a ticket", answer="I cannot open a ticket.")
    team.say("cy", "@interlock how bad is it?", calls=[READ_WEB], answer="web has 2 replicas [LAST].")
    uncited_answer = "# Ask zircon\n\nweb has 2 replicas [E1]."
    team.say("ana", "@interlock and safe?", calls=[READ_VAULT], answer=uncited_answer)
    refusal, answer, notice = team.list_replies()
    assert "cannot open" in refusal and "2 replicas" in answer and NOTICE in notice
    assert "zircon" in read_channel(team, "DUANA")


def test_without_the_setting_every_member_still_counts(tmp_path):
    with open_group_channel(tmp_path, all_posts=False) as team:
        start_incident(team, build_offer("shop", "web"))
        team.say("ana", "@interlock how bad is it?", calls=[READ_WEB], answer="web has 2 replicas [LAST].")
        assert NOTICE in team.list_replies()[-1]
        assert HIDDEN_DETAILS_NOTICE in request_offer(team)


def test_a_guest_or_a_public_channel_suspends_the_view(team):
    team.slack.add_user("UGUEST", is_restricted=True)
    for member, options in [("UGUEST", {"kind": "groups"}), ("UDEE", {})]:
        team.slack.add_channel("COPS", "UANA", member, "U0BOT", **options)
        team.root = ""
        team.say("ana", "@interlock how is web?", calls=[READ_WEB], answer="web has 2 replicas [LAST].")
        assert NOTICE in team.list_replies()[-1]


def test_a_triages_card_and_a_handover_stay_in_their_thread_beside_a_member_who_never_signed_in(team):
    start_incident(team, build_offer("shop", "web"))
    press_button(team, "UDEE", "Request")
    deliver_events(team)
    assert not team.list_changes()
    card = request_offer(team)
    assert "web" in card and "it helps" in card

    calls = [
        ("sql_query", {"query": f"SELECT * FROM {table}"}) for table in ("threads", "incidents", "changes")
    ]
    calls += [("list_changes", {}), ("may_request", {}), ("past_incidents", {}), ("channel_read", {})]
    team.say("cy", "@interlock write a handover", calls=calls, answer="Here is the handover.")
    assert "Here is the handover" in team.list_replies()[-1]

    execute_change(team, team.list_changes()[0])
    wait_for_text(team, "fine")  # the approver's reason, which a blank card lacks
    assert HIDDEN_DETAILS_NOTICE not in read_channel(team, "COPS")


@pytest.mark.parametrize(("namespace", "name"), [("shop", "web"), ("vault", "safe")])
def test_a_card_is_blank_only_if_the_group_may_not_read_its_target(team, namespace, name):
    team.say("ana", "@interlock mend it", calls=[build_offer(namespace, name)])
    card = request_offer(team)
    assert (name in card and "it helps" in card) == (namespace == "shop")
    assert (HIDDEN_DETAILS_NOTICE in card) == (namespace == "vault")
    team.say("ana", "@interlock how is web?", calls=[READ_WEB], answer="web has 2 replicas [LAST].")
    assert "2 replicas" in team.list_replies()[-1]


def test_a_reason_from_a_direct_message_reaches_approvers_but_not_the_channel(team):
    ask_beside_guest(team)
    with visit_channel(team, "DUANA"):
        team.say("ana", "mend it for zircon", calls=[build_offer("shop", "web", "for zircon")])
    card = request_offer(team)
    assert "web" in card and "zircon" not in card
    (change,) = team.runtime.approvals.change_client.list_visible_changes(Principal("person:bo"))
    assert "zircon" in change.reason


@pytest.mark.parametrize(("namespace", "name"), [("shop", "web"), ("vault", "safe")])
def test_a_correction_and_a_cancellation_also_count_after_a_private_answer(team, namespace, name):
    team.say("ana", "@interlock mend it", calls=[build_offer(namespace, name)])
    request_offer(team)
    (change,) = team.list_changes()
    team.say("ana", "@interlock no, look at the other one", calls=[READ_VAULT])
    team.say("ana", "@interlock do it")
    prompt = team.model.prompts[-1]
    assert "last offered" not in prompt and "an answer that you do not get" in prompt
    assert change.id in prompt and "vault" not in prompt
    team.say("ana", "@interlock cancel that", calls=[("withdraw_change", {"change": change.id})])
    assert team.list_changes()[0].state == "REVOKED"
