"""What people see when Slack is away for long, a look-up is cut, or work keeps killing its replica."""

from datetime import timedelta

import pytest
from pydantic import SecretStr
from sqlalchemy import update

from interlock.agent.intake.watches import Subscriber, Watch
from interlock.agent.watches.store import WATCH_RUN_KIND, WatchStore
from interlock.core.errors import ChatAway
from interlock.core.messaging.inbox import NewDelivery
from interlock.core.messaging.leased_jobs import MAX_CRASHES
from interlock.core.messaging.work_kinds import MAX_ATTEMPTS
from interlock.core.store.tables import inbox, job, posted
from interlock.surfaces.slack.bot_identity import identify_bot
from interlock.surfaces.slack.channels import MAX_READERS
from interlock.surfaces.slack.settings import SlackSettings
from tests.fakes.slack_rules import shown
from tests.surfaces.slack.scripted_threads import READ_WEB, Script, build_note_request, execute_change
from tests.surfaces.slack.stepped_service import open_stepped_service

CAUSE = "The pool is small"


@pytest.fixture
def service(tmp_path, cache):
    with open_stepped_service(tmp_path, cache) as stepped_service:
        stepped_service.team.model.scripts[""] = Script(answer=f"{CAUSE} [LAST].", calls=[READ_WEB])
        yield stepped_service


def refuse_calls(service, is_refused=lambda *_: True):
    service.slack.choose_fault = lambda *call: "refused" if is_refused(*call) else ""


def end_outage(service):
    refuse_calls(service, lambda *_: False)
    assert service.settle()


def update_rows(service, table, **values):
    with service.runtime.store.write() as connection:
        connection.execute(update(table).values(**values))


def request_change(service, note="one", channel="COPS"):
    root = service.say("ana", f"note {note}", build_note_request(note), channel=channel)
    service.run_rounds(2)
    service.press("ana", "Request")
    service.run_rounds(3)
    return root


@pytest.mark.parametrize("way", ["word", "button"])
def test_a_stop_that_waits_for_slack_keeps_its_change_from_running(service, way):
    root = request_change(service)
    service.restart()  # No account is cached.
    refuse_calls(service)
    STOP_BY_WAY[way](service, root)
    service.run_rounds(2 * MAX_ATTEMPTS)
    execute_change(service.team, service.team.list_changes()[0])
    assert service.team.list_changes()[0].state == "APPROVED"
    end_outage(service)
    assert service.team.list_changes()[0].state == "REVOKED"


def test_a_stop_whose_writer_slack_refuses_keeps_its_hold(service):
    root = request_change(service)
    service.restart()
    service.say("ana", "stop", thread=root)
    del service.slack.users["UANA"]
    assert service.settle()
    execute_change(service.team, service.team.list_changes()[0])
    assert service.team.list_changes()[0].state == "APPROVED"


def test_a_stuck_card_or_triage_delays_none_in_another_thread(service):
    stuck_root = service.say("ana", "note one", build_note_request("one"))
    service.run_rounds(2)
    stuck_roots = {stuck_root}
    refuse_calls(service, lambda _, arguments: arguments.get("thread_ts") in stuck_roots)
    service.press("ana", "Request")
    stuck_roots.add(service.slack.post("COPS", text="[FIRING:1] WebDown shop critical"))
    service.run_rounds(2)
    service.slack.post("COPS", text="[FIRING:1] CartDown shop critical")
    request_change(service, "two")
    texts = "\n".join(service.list_posts())
    assert (texts.count("Waits for approval"), texts.count(CAUSE)) == (1, 1)
    end_outage(service)
    texts = "\n".join(service.list_posts())
    assert (texts.count("Waits for approval"), texts.count(CAUSE)) == (2, 2)


def test_a_post_whose_response_was_lost_a_day_ago_is_found(service):
    yesterday = service.now() - timedelta(days=1)
    service.slack.read_clock = yesterday.timestamp
    service.slack.broken["chat.postMessage"] = lambda: refuse_calls(service)
    service.fire_alert("WebDown")
    service.run_rounds(2)
    update_rows(service, posted, at=yesterday.isoformat())
    service.run_rounds(2)
    end_outage(service)
    (post,) = service.list_posts()
    assert CAUSE in post


def test_a_triage_that_kills_its_replicas_is_given_up_in_its_thread_and_stays_so(service):
    service.fire_alert("WebDown")
    with service.runtime.store.write() as connection:
        crashed_job = update(job).where(job.c.name.startswith("incident:"))
        connection.execute(crashed_job.values(crashes=MAX_CRASHES - 1, leased_until="2000"))
    assert service.settle()
    service.fire_alert("WebDown")
    assert service.settle()
    (post,) = service.list_posts()
    assert "WebDown" in post
    assert "The triage was given up" in post
    assert not service.team.model.prompts


def test_work_that_is_given_up_is_named_and_leaves_no_status_message(service):
    service.slack.broken["chat.postMessage"] = lambda: refuse_calls(service)
    service.say("ana", "why is web slow")
    service.run_rounds(1)
    service.slack.post("COPS", text="[FIRING:1] CartDown shop critical")
    service.run_rounds(2)
    assert "[Stop]" in service.list_posts("COPS")[0]
    update_rows(service, inbox, attempts=MAX_ATTEMPTS)
    end_outage(service)
    (reply,) = service.list_posts("COPS")
    assert reply.startswith("This alert was not triaged.")
    assert 'your message "why is web slow"' in service.list_posts("DUANA")[0]


def test_every_member_of_a_large_channel_counts_and_a_failed_look_up_is_no_verdict(service):
    others = [f"U{number}" for number in range(MAX_READERS + 100)]
    service.slack.add_channel("CBIG", "U0BOT", *others, "UANA", kind="groups")
    has_member = service.runtime.channel_members.has_member
    for method in ("conversations.members", "users.lookupByEmail", "users.info"):
        refuse_calls(service, lambda called_method, _, method=method: called_method == method)
        with pytest.raises(ChatAway):
            has_member("CBIG", "person:ana")
    end_outage(service)
    assert has_member("CBIG", "person:ana")
    assert not has_member("CBIG", "person:bo")


def test_a_status_message_whose_response_was_lost_goes_when_its_question_is_stopped(service):
    service.slack.broken["chat.postMessage"] = lambda: refuse_calls(service)
    root = service.say("ana", "why is web slow")
    service.run_rounds(1)
    service.say("ana", "stop", thread=root)
    service.run_rounds(3)
    end_outage(service)
    assert service.list_posts() == ["Stopped by Ana. Ask again to go on."]
    assert service.slack.answers == []


@pytest.mark.parametrize("owner", ["a dead replica", None])
def test_a_watch_that_kills_its_replicas_ends_and_its_owner_is_told(service, owner):
    subscriber = Subscriber(user="UANA", channel="COPS")
    watches = WatchStore(service.runtime.store, service)
    tomorrow = service.now() + timedelta(days=1)
    watch = Watch(
        id="w-1", owner="person:ana", subscriber=subscriber, created=service.now(), once_at=tomorrow
    )
    watches.add(watch)
    service.queue.inbox.store_new_deliveries([NewDelivery("run", WATCH_RUN_KIND, {"watch": watch.id})])
    update_rows(service, inbox, attempts=MAX_ATTEMPTS, owner=owner)
    assert service.settle()
    assert (watches.get(watch.id) is None) == bool(owner)
    assert [watch.id in post for post in service.list_posts("DUANA")] == [True] * bool(owner)


def press_stop_button(service, root):
    button = {"type": "button", "text": {"text": "Stop"}, "action_id": "stop", "value": "slack:COPS:1"}
    status = {"ts": "1", "channel": "COPS", "thread_ts": root, "blocks": [{"elements": [button]}]}
    service.slack.press("UANA", status, "Stop")


STOP_BY_WAY = {
    "word": lambda service, root: service.say("ana", "stop", thread=root),
    "reply": lambda service, root: service.slack.say("UANA", "COPS", "stop", thread=root),
    "command": lambda service, _: service.slack.command("UANA", "COPS", "/interlock", "stop"),
    "button": press_stop_button,
}


def list_reports(service):
    texts = [*service.list_posts(), *map(shown, service.slack.answers)]
    return [text for text in texts if "is withdrawn" in text]


@pytest.mark.parametrize("way", STOP_BY_WAY)
@pytest.mark.parametrize("kind", ["groups", "channels"])
def test_a_stop_withdraws_where_it_was_said_after_the_bot_is_removed(service, way, kind):
    service.slack.add_channel("COPS", "UANA", "UBO", "U0BOT", kind=kind)
    root = request_change(service)
    refuse_calls(service)
    STOP_BY_WAY[way](service, root)
    service.run_rounds(2)
    service.slack.channels["COPS"]["members"].remove("U0BOT")
    end_outage(service)
    assert service.team.list_changes()[0].state == "REVOKED"
    assert len(list_reports(service)) == 1


@pytest.mark.parametrize("way", STOP_BY_WAY)
def test_a_stop_withdraws_the_waiting_presses_before_it_and_reports_once(service, way):
    root = service.say("ana", "note one", build_note_request("one"))
    service.run_rounds(2)
    refuse_calls(service, lambda method, _: method == "conversations.info")
    for _ in range(2):
        service.press("ana", "Request")
        service.run_rounds(1)
    STOP_BY_WAY[way](service, root)
    service.run_rounds(2)
    end_outage(service)
    assert [change.state for change in service.team.list_changes()] == ["REVOKED"]
    assert len(list_reports(service)) == 1


@pytest.mark.parametrize("way", STOP_BY_WAY)
def test_a_stop_leaves_what_was_pressed_after_it(service, way):
    root = service.say("ana", "note one", build_note_request("one"))
    service.run_rounds(2)
    STOP_BY_WAY[way](service, root)
    service.start_round()
    slow_runs = [service.runs.pop() for _ in list(service.runs)]
    service.press("ana", "Request")
    service.start_round()
    service.runs.extend(slow_runs)
    assert service.settle()
    assert [change.state for change in service.team.list_changes()] == ["PROPOSED"]
    assert list_reports(service) == []


def test_a_replica_that_starts_while_slack_is_away_knows_the_bot_of_its_own_token_only(service):
    root = request_change(service)
    refuse_calls(service)
    service.restart()
    service.say("ana", "stop", thread=root)
    service.run_rounds(2)
    settings = service.runtime.settings.get_section(SlackSettings)
    with pytest.raises(ChatAway):
        identify_bot(settings.model_copy(update={"bot_token": SecretStr("other")}), service.runtime.store)
    end_outage(service)
    assert service.team.list_changes()[0].state == "REVOKED"


def test_a_repeated_alert_is_posted_once_the_bot_is_back_in_its_channel(service):
    members = service.slack.channels["COPS"]["members"]
    members.remove("U0BOT")
    service.fire_alert("WebDown")
    assert service.settle()
    assert service.list_posts() == []
    members.append("U0BOT")
    for _ in range(2):
        service.fire_alert("WebDown")
        assert service.settle()
    (post,) = service.list_posts()
    assert CAUSE in post
