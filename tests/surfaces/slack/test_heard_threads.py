"""The model hears a thread: replies without a mention, corrections during a run, earlier evidence and links."""

import random
import re
from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from evals.scripted import Says, ScriptedModel
from interlock.core.identity import Principal
from tests.agent.incidents.conftest import alert
from tests.fakes.changing import BO
from tests.fakes.slack_workspace import TEAM
from tests.support.slack_incidents import CHANNEL, post_alerts
from tests.surfaces.slack.conftest import Served
from tests.surfaces.slack.scripted_threads import (
    NAMES,
    READ_WEB,
    Script,
    approve_change,
    build_note_request,
    execute_change,
    fire_alert,
    format_thread_link,
    list_speakers,
    open_team,
    press_button,
    press_newest_offer,
    read_last_answer,
    wait_for_text,
)

pytestmark = pytest.mark.system
THREADS = yaml.safe_load(Path(__file__).with_name("threads.yaml").read_text())
WEB_SCRIPT = {"calls": [READ_WEB], "answer": "web has 2 replicas [LAST]."}
BO_READS_NO_OBJECT = f"""@id("no-objects") forbid(principal == Interlock::Person::"{BO}", action, resource)
when {{ context has tool && context.tool == "kubernetes_get" }};"""


@pytest.fixture
def start_team(slack, tmp_path, cache):
    with ExitStack() as stack:
        yield lambda **options: stack.enter_context(open_team(slack, tmp_path, cache, **options))


def link_other_thread(team, text):
    if "OTHER_THREAD" not in text:
        return text
    root = team.slack.say("UANA", team.channel, "merchants see failed payments")
    return text.replace(
        "OTHER_THREAD", f"<https://corp.slack.com/archives/{team.channel}/p{root.replace('.', '')}>"
    )


def check_step_results(team, step):
    if "changes" in step:
        assert team.list_requested_notes() == step["changes"]
    if "result" in step:
        assert step["result"] in team.model.prompts[-1].removeprefix(team.model.prompts[0])
    open_changes = [change for change in team.list_changes() if change.is_open]
    if "open" in step:
        assert [change.args["annotations"]["note"] for change in open_changes] == step["open"]
    if "approves" in step:
        approve_change(team, open_changes[0], f"person:{step['approves']}")
        team.runtime.approvals.worker.run_single_pass()
        team.slack.until(lambda: team.list_changes()[0].state == "SUCCEEDED")


def upload_files(team, step):
    if "file" not in step:
        return []
    name, text = step["file"]
    if name.endswith(".png"):
        return [team.slack.upload(name, b"\x89PNG\r\n\x1a\n" + bytes(64), "image/png")]
    return [team.slack.upload(name, text.encode(), "text/csv")]


@pytest.mark.parametrize("thread_name", THREADS)
def test_each_message_of_a_working_day_is_done(start_team, thread_name):
    team = start_team()
    reply_count = 0
    for step in THREADS[thread_name]:
        if "alert" in step:
            fire_alert(team, step["alert"])
            continue
        (name,) = step.keys() & NAMES
        script = dict(step.get("model", {}))
        if "requests" in step:
            script["calls"] = [build_note_request(step["requests"])]
        team.model.prompts.clear()
        team.kube.reads.clear()
        team.send(name, link_other_thread(team, step[name]), upload_files(team, step), **script)
        if script.get("is_held"):
            continue
        team.settle()
        if "requests" in step:
            press_newest_offer(team, name)
        team.slack.until(lambda: all(change.state != "REQUESTED" for change in team.list_changes()))
        if not script.get("calls"):
            assert not team.kube.reads, step
        new_replies = team.list_replies()[reply_count:]
        reply_count += len(new_replies)
        expected_parts = step.get("replies", [""])
        assert len(new_replies) == len(expected_parts), (step, new_replies)
        for part in expected_parts:
            assert any(part in reply for reply in new_replies)
        for text in step.get("hears", []):
            assert text in team.model.prompts[0]
        check_step_results(team, step)


def test_a_follow_up_can_cite_the_diagnosis_of_the_alert_but_takes_no_verdict_from_it(slack, serving):
    prompts = []

    def cite_diagnosis(messages, tools):
        if not tools:
            return Says("1 holds")
        prompts.append(messages[-1].text)
        citation = re.search(r"(\[E\d+\]) diagnose", prompts[-1])[1]
        return Says(f"feature-store is killed for memory {citation}.")

    with serving(model=lambda: ScriptedModel(script=cite_diagnosis), **CHANNEL) as (
        service,
        runtime,
    ):
        post_alerts(runtime, alert())
        Served(slack, service, runtime).ask("what was the cause again", thread=slack.messages[0]["ts"])
        triage, follow_up = (
            runtime.conversations.find_turn_by_number(number).answer_json for number in (1, 2)
        )
    assert triage["verdict"]
    assert follow_up["verdict"] is None
    assert follow_up["claims"][0]["verified"]
    assert "diagnose" in prompts[-1].partition("Evidence of earlier answers")[2]


def test_a_follow_up_that_needs_no_new_fact_reads_nothing_from_the_cluster(start_team):
    team = start_team()
    team.say("ana", "@interlock why does web in shop fail?", **WEB_SCRIPT)
    assert team.kube.reads
    team.kube.reads.clear()
    team.say("ana", "so is web in shop broken or not", answer="web has 2 replicas [LAST].")
    assert team.kube.reads == []
    assert [claim["verified"] for claim in read_last_answer(team)["claims"]] == [True]


@pytest.mark.parametrize("seed", range(6))
def test_only_the_last_words_of_a_run_are_offered_despite_remarks_and_restarts(start_team, seed):
    generator = random.Random(seed)
    team = start_team()
    team.send("ana", "@interlock set the note to v0", calls=[build_note_request("v0")], is_held=True)
    for number in range(1, generator.randint(1, 8)):
        if generator.random() < 0.4:
            team.send("bo", f"why not purple {number}?", is_remark=True)
        team.send("ana", f"make it v{number}", calls=[build_note_request(f"v{number}")], is_held=True)
        if generator.random() < 0.3:
            team.model.waiting.clear()
            team.restart_worker()
            assert team.model.waiting.wait(60)
    is_stopped = seed % 2
    team.say("ana", "stop" if is_stopped else "no, use final", calls=[build_note_request("final")])
    assert team.list_offered_notes() == ([] if is_stopped else ["final"])
    assert len(team.list_replies()) == 1
    assert "purple" not in "".join(team.model.prompts)


@pytest.mark.parametrize(("text", "open_notes"), [("stop", []), ("use second", []), ("use first", ["first"])])
def test_a_message_just_after_the_request_withdraws_or_keeps_it(start_team, text, open_notes):
    team = start_team()
    team.request("ana", "@interlock set it", calls=[build_note_request("first")])
    (first_change,) = team.list_changes()
    team.say("ana", text, calls=[build_note_request(text.split()[-1])])
    assert [
        change.args["annotations"]["note"] for change in team.list_changes() if change.is_open
    ] == open_notes
    assert text == "stop" or first_change.id in team.model.prompts[-1]


@pytest.mark.parametrize("seed", range(12))
def test_after_a_stop_each_request_is_withdrawn_or_named_as_remaining_without_a_model(start_team, seed):
    generator = random.Random(seed)
    route = ("reply", "twice", "channel", "button")[seed % 4]
    status = "is not withdrawn: it has already run" if seed % 3 == 2 else "is withdrawn"
    team = start_team(hear_replies=generator.random() < 0.5)
    if seed % 3 == 1:  # Ana joins a request from another thread.
        team.request("bo", "@interlock set it", calls=[build_note_request("first")])
        team.root = ""
    team.request("ana", "@interlock set it", calls=[build_note_request("first")])
    team.send("ana", "@interlock and check it", is_held=True)
    change = team.list_changes()[-1]
    if "already run" in status:
        assert team.runtime.approvals.change_client.release_hold(f"slack:{TEAM}/UANA", change.id)
        execute_change(team, change)
    if route != "button" and generator.random() < 0.7:
        team.settle()
        team.send(generator.choice(["ana", "bo", "bo"]), "@interlock read all logs", is_held=True)
    team.model.prompts.clear()
    if route == "button":
        press_button(team, "UANA", "Stop")
    elif route == "channel":
        team.slack.say("UANA", team.channel, "<@U0BOT> stop")
    else:
        team.send("ana", "no wait, stop")
    if route == "twice":
        team.send("ana", "STOP!")
    wait_for_text(team, f"{change.id} {status}")
    assert (team.list_changes()[-1].state == "REVOKED") is (status == "is withdrawn")
    assert team.model.prompts + team.model.judgement_prompts == []


def test_a_colleagues_stop_button_names_the_request_that_stays_open(start_team):
    team = start_team()
    team.request("ana", "@interlock set it", calls=[build_note_request("first")])
    team.send("ana", "@interlock and check it", is_held=True)
    press_button(team, "UBO", "Stop")
    wait_for_text(team, "stays open")


def test_a_requester_who_only_pressed_is_heard_and_can_stop_while_the_judge_is_down(start_team):
    team = start_team()
    _, step = build_note_request("first")
    reason = step.pop("reason")
    team.say("ana", "@interlock how to fix web", calls=[("offer_fix", {"steps": [step], "reason": reason})])
    press_button(team, "UBO", "Request")
    team.slack.until(team.list_changes)
    team.settle()
    team.model.can_judge = False
    team.say("bo", "cancel my request")
    assert "your request is still open" in team.slack.answers[-1]["text"]
    team.say("bo", "stop")
    assert team.list_changes()[0].state == "REVOKED"


@pytest.mark.parametrize("can_judge", [True, False])
def test_a_message_that_names_a_colleague_reaches_the_model_before_an_offer(start_team, can_judge):
    team = start_team()
    team.model.can_judge = can_judge
    team.send("ana", "@interlock set it", calls=[build_note_request("first")], is_held=True)
    team.model.scripts["do not approve"] = Script()
    team.say("ana", "stop! <@UCY> do not approve")
    assert team.list_offered_notes() == []


def test_an_aside_during_a_run_does_not_join_the_question(start_team):
    team = start_team()
    team.send("ana", "@interlock set it", calls=[build_note_request("first")], is_held=True)
    team.send("bo", "shall I use purple on staging?", is_remark=True)
    team.say("ana", "yes go with purple", is_remark=True)
    assert "Bo: shall I" in team.model.judgement_prompts[0]
    assert team.list_offered_notes() == ["first"]


def test_a_direct_message_corrects_the_running_question_without_a_thread(start_team):
    team = start_team()
    team.channel = team.slack.add_channel("DANA", "UANA", "U0BOT", kind="im")
    team.send("ana", "set it", calls=[build_note_request("first")], is_held=True)
    team.root = ""
    team.send("ana", "sorry, use second", calls=[build_note_request("second")], is_held=True)
    team.settle()
    assert team.list_offered_notes() == ["second"]


def test_released_settings_send_only_the_first_reply_to_a_question(start_team):
    team = start_team(hear_replies=False)
    team.say("ana", "@interlock look at web", answer="See https://grafana.example.com/d/x?var=web")
    team.say("ana", "off to the dentist", is_remark=True)
    team.say("ana", "@interlock fix it", answer="Shall I request it?")
    team.say("cy", "some gossip")
    team.say("ana", "<@UCY> what do you think?")
    team.say("ana", "back now", is_remark=True)
    assert team.model.judgement_prompts == []
    team.say("ana", "@interlock once more", answer="Shall I request it?")
    team.say("cy", "more gossip")
    team.say("ana", "yes please")
    (prompt,) = team.model.judgement_prompts
    assert "gossip" not in prompt


@pytest.mark.parametrize("hear_replies", [True, False])
def test_a_private_link_needs_the_setting_and_a_direct_message(start_team, hear_replies):
    team = start_team(hear_replies=hear_replies, extra_policy=BO_READS_NO_OBJECT)
    team.say("ana", "@interlock show web", **WEB_SCRIPT)
    private_answer = next(message for message in team.slack.messages if message["channel"].startswith("D"))
    team.channel = team.slack.add_channel("CSEC", "UANA", "U0BOT", kind="groups")
    team.root = ""
    team.say("ana", "the merchant is northwind")
    link = format_thread_link(team)
    team.channel = private_answer["channel"]
    for root in (private_answer["ts"], ""):
        team.root = root
        team.model.prompts.clear()
        team.say("ana", f"is it related to {link}")
        assert ("northwind" in team.model.prompts[-1]) is hear_replies


@pytest.mark.parametrize("is_remark", [True, False])
def test_a_reply_is_context_for_the_next_question_and_makes_no_requester(start_team, is_remark):
    team = start_team()
    fire_alert(team, "WebDown")
    team.say("bo", "I would make it purple", is_remark=is_remark)
    team.request("ana", "set the note", calls=[build_note_request("after")])
    assert "Bo: I would make it purple" in team.model.judgement_prompts[-1]
    assert "purple" in team.model.prompts[-1]
    assert BO not in team.list_changes()[0].requesters


def test_a_colleague_gets_their_own_turn_and_does_not_change_the_running_one(start_team):
    team = start_team()
    team.send("ana", "@interlock set the note", calls=[build_note_request("after")], is_held=True)
    team.say("bo", "@interlock make it purple", answer="This is for Bo.")
    assert team.list_offered_notes() == ["after"]
    assert ["This is for Bo." in reply for reply in team.list_replies()] == [False, True]


def test_released_settings_gain_only_stop_and_the_reply_to_a_question(start_team):
    team = start_team(hear_replies=False)
    team.send("ana", "@interlock look at web", is_held=True)
    team.say("ana", "as a table")
    assert (len(team.list_replies()), team.model.judgement_prompts) == (1, [])
    assert "as a table" not in "".join(team.model.prompts)
    team.say("ana", "will it last?", answer="No. Shall I draft the edit?")
    team.say("bo", "sure thing")
    assert (len(team.list_replies()), team.model.judgement_prompts) == (2, [])
    team.send("ana", "yes please", is_held=True)
    team.model.prompts.clear()
    team.send("ana", "Stop!")
    team.wait_until_idle()
    assert "Stopped by Ana" in team.list_replies()[2]
    assert team.model.prompts == []


def test_stop_needs_no_model_and_survives_a_restart(start_team):
    team = start_team(has_model=False)
    team.worker.shut_down()
    team.send("ana", "@interlock why does web fail?")
    team.send("ana", "stop")
    team.restart_worker()
    team.settle()
    team.say("ana", "@interlock stop")
    assert ["Stopped by Ana" in reply for reply in team.list_replies()] == [True]
    assert team.slack.answers[0]["text"] == "No question of yours is running here."


def test_stop_outside_the_thread_ends_a_question_in_a_direct_message(start_team):
    team = start_team()
    team.channel = team.slack.add_channel("DANA", "UANA", "U0BOT", kind="im")
    team.send("ana", "look at web", is_held=True)
    team.slack.say("UANA", "DANA", "stop")
    team.wait_until_idle()
    assert "Stopped by Ana" in team.list_replies()[0]


def test_a_correction_reaches_a_slash_command(start_team):
    team = start_team()
    team.model.scripts["set the note"] = Script(calls=[build_note_request("first")], is_held=True)
    team.slack.command("UANA", "COPS", "/interlock", "set the note")
    assert team.model.waiting.wait(60)
    team.root = team.slack.messages[0]["ts"]
    team.say("ana", "use the second", calls=[build_note_request("second")])
    assert team.list_offered_notes() == ["second"]


def test_if_no_model_can_judge_only_a_question_is_answered(start_team):
    team = start_team()
    team.say("ana", "@interlock look at web")
    team.model.can_judge = False
    team.say("ana", "going for lunch")
    team.say("ana", "and staging?")
    assert (len(team.model.judgement_prompts), len(team.list_replies())) == (2, 2)


@pytest.mark.parametrize("extra_policy", ["", BO_READS_NO_OBJECT], ids=["open", "restricted"])
def test_earlier_evidence_needs_the_rights_of_the_asker_and_the_audience(start_team, extra_policy):
    team = start_team(extra_policy=extra_policy)
    team.kube.add("shop", "web", note="zurich")
    team.say("ana", "@interlock hello there")
    team.say("ana", "show the deployment", **WEB_SCRIPT)
    for name in NAMES:
        team.say(name, f"@interlock once more for {name}", answer="web has 2 replicas [LAST].")
        assert ("zurich" in team.model.prompts[-1]) is not bool(extra_policy), name
        for citation in read_last_answer(team)["evidence"]:
            assert team.runtime.evidence.get(citation["ref"], Principal(f"person:{name}"))


@pytest.mark.parametrize(
    ("source_kind", "destination_kind", "other_members", "is_read"),
    [
        ("channels", "channels", ["UBO"], True),
        ("channels", "groups", ["UGUEST"], False),
        ("groups", "groups", [], False),
        ("groups", "groups", ["UBO"], False),
        ("groups", "channels", [], False),
    ],
)
def test_a_linked_thread_is_read_only_if_everybody_here_may_read_it(
    start_team, source_kind, destination_kind, other_members, is_read
):
    team = start_team()
    team.slack.add_user("UGUEST", is_restricted=True)
    team.channel = team.slack.add_channel("CTHERE", "UANA", "UCY", "U0BOT", kind=source_kind)
    team.say("cy", "@interlock which merchants fail", answer="Mostly northwind.")
    link = f"<https://corp.slack.com/archives/CTHERE/p1700000000000001?thread_ts={team.root}&amp;cid=CTHERE>"
    team.channel = team.slack.add_channel("CHERE", "UANA", "U0BOT", *other_members, kind=destination_kind)
    team.root = ""
    team.say("ana", f"@interlock is that the same thing as {link} ?")
    assert ("which merchants" in team.model.prompts[-1]) is is_read
    assert ("northwind" in team.model.prompts[-1]) is is_read
    assert ("Not read: a linked thread" in str(read_last_answer(team)["notices"])) is not is_read
    assert ("person:cy" in list_speakers(team)) is is_read


def test_a_stop_that_overtakes_a_press_still_withdraws_its_request(start_team):
    team = start_team(hear_replies=False)
    _, step = build_note_request("first")
    reason = step.pop("reason")
    team.say("ana", "@interlock how to fix web", calls=[("offer_fix", {"steps": [step], "reason": reason})])
    team.worker.shut_down()
    press_button(team, "UBO", "Request")
    team.slack.until(lambda: team.worker.workers.inbox.list_unfinished_deliveries("slack:requests:"))
    team.send("bo", "stop")
    team.restart_worker()
    team.settle()
    assert [change.state for change in team.list_changes()] == ["REVOKED"]


def test_a_colleague_who_has_not_asked_yet_is_heard(start_team):
    team = start_team()
    team.say("ana", "@interlock how is web")
    team.say("bo", "can QA retry yet")
    assert len(team.list_replies()) == 2
