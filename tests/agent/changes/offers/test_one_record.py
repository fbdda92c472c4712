"""Named changes and offered fixes act on one record of the conversation, on either of two replicas."""

from __future__ import annotations

import random
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime

import pytest

from evals.scripted import ScriptedModel
from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.changes.offers.requests import request_offered_change
from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.agent.turn.change_request import list_recent_change_events
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.follow_ups import FollowUpStore
from interlock.core.clock import SystemClock
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.settings import Settings
from interlock.surfaces.http.pages.chat.change_finding import render_change_finding
from tests.fakes.changing import ANA, BO, CY, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.http_service import served
from tests.support.demo_runtime import WHY, ask, opened, settings_in
from tests.support.follow_ups import FollowUpClock, list_stages
from tests.support.installation import copy_installation
from tests.support.measured_fixes import STEP, SYMPTOM, Shop

pytestmark = pytest.mark.system

STRANGER = "person:stranger"
STRANGER_READS_NO_CHANGES_OR_METRICS = f"""@id("stranger")
forbid(principal == Interlock::Person::"{STRANGER}", action, resource)
when {{ context has tool && ["proposals", "metrics_query"].contains(context.tool) }};"""
READ_CALL = ("kubernetes_list", {"kind": "deployments", "namespace": "shop"})


@dataclass
class PromptKeepingShop(Shop):
    prompt: str = ""

    def reply(self, messages, tools):
        if tools:
            self.prompt = "\n".join(message.text for message in messages)
        return super().reply(messages, tools)


class TeamThread:
    """A shared conversation. The first replica also decides and executes; the second can only request."""

    def __init__(self, open_replica, shop, kube):
        self.open_replica = open_replica
        self.shop = shop
        self.kube = kube
        self.runtime = self.gate_runtime = open_replica(split=False)
        self.gate = self.runtime.approvals
        self.conversation = "cv_team"
        threads = ThreadStore(self.runtime.store, SystemClock())
        threads.get_or_create_conversation(Thread("C1", "1.0"), self.conversation)

    def restart_chat(self):
        self.runtime = self.open_replica(split=True)

    def send_message(self, person, call):
        self.shop.call = call
        list(self.runtime.ask(Question("go on", Principal(person), self.conversation, shared=True)))
        return self.runtime.conversations.find_latest_turn(self.conversation)

    def offer_fix(self, step):
        return self.send_message(ANA, ("offer_fix", {"steps": [step], "reason": "stuck", "symptom": SYMPTOM}))

    def request_by_name(self, step, person=ANA, **options):
        turn = self.send_message(person, ("request_change", {**step, "reason": "wanted", **options}))
        return self.press_button(turn, person)

    def press_button(self, turn, person=ANA):
        return request_offered_change(self.runtime, Principal(person), turn.reference, 0)[0].id

    def withdraw_in_words(self, change_id, person=ANA):
        self.send_message(person, ("withdraw_change", {"change": change_id}))
        return self.shop.tool_results[-1]

    def read_change(self, change_id):
        return self.gate.change_client.get_redacted_change(change_id)

    def read_probe(self, change_id):
        _, symptom = FollowUpStore(self.runtime.store, SystemClock()).get(change_id)
        return symptom and symptom.measured and symptom.measured.probe

    def approve_change(self, change_id, person=CY):
        approver = Approver(
            ResolvedPrincipal(Principal(person), alias=person, known=True), datetime.now(UTC), "", "web"
        )
        digest = self.read_change(change_id).digest
        self.gate.workflow.submit_decision(approver, change_id, digest, "approve", "fine")

    def follow_change(self, change_id, backlog):
        clock = FollowUpClock(self.runtime)
        clock.passes(0.1, change_id)
        self.approve_change(change_id)
        self.gate.worker.run_single_pass()
        self.shop.backlog = backlog
        return clock.watch_change(15, change_id)


@contextmanager
def open_team_thread(home, cache):
    shop = PromptKeepingShop()
    with changing_kube() as kube, served(shop.answer_query) as url, ExitStack() as stack:
        state_dir = copy_installation(home / "state")
        policy = bundle(home, extra=STRANGER_READS_NO_CHANGES_OR_METRICS)

        def open_replica(split):
            settings = sections(kube.url, policy, split=split)
            settings["metrics"] = {"sources": {"main": {"url": url}}}
            replica = open_runtime(
                Settings(settings),
                principal=Principal(ANA),
                state_dir=state_dir,
                cache_dir=cache,
                environment={},
                model=lambda: ScriptedModel(script=shop.reply),
            )
            return stack.enter_context(replica)

        yield TeamThread(open_replica, shop, kube)


@pytest.fixture
def thread(tmp_path, cache):
    with open_team_thread(tmp_path, cache) as team_thread:
        yield team_thread


def build_step(value, key="note"):
    return STEP | {"args": STEP["args"] | {"annotations": {key: value}}}


def play_conversation(thread, seed, *, uses_buttons):
    """Request a fix and correct it, with other events in between. Return what must not depend on the route."""
    generator = random.Random(seed)
    change_ids = []
    for number in range(3):
        step = build_step(f"value-{number}")
        turn = thread.offer_fix(step)
        if generator.random() < 0.5:
            thread.restart_chat()
        else:
            thread.runtime = thread.gate_runtime
        if generator.random() < 0.4:
            thread.send_message(BO, READ_CALL)
        if change_ids and generator.random() < 0.5:
            thread.approve_change(change_ids[-1])
        if change_ids and generator.random() < 0.3:
            thread.withdraw_in_words(change_ids[-1])
        change_ids.append(thread.press_button(turn) if uses_buttons else thread.request_by_name(step))
        thread.gate.worker.run_single_pass()
    assert thread.kube.real_writes == []
    assert [thread.read_change(change_id).state for change_id in change_ids] == [
        "REVOKED",
        "REVOKED",
        "PROPOSED",
    ]
    for requester in thread.read_change(change_ids[-1]).requesters:
        with pytest.raises(PolicyDenied):
            thread.approve_change(change_ids[-1], requester)
    backlog = 900 if seed % 2 else 3
    change = thread.follow_change(change_ids[-1], backlog)
    assert list_stages(change)[1] == ("not_helped" if seed % 2 else "gone")
    thread.send_message(STRANGER, READ_CALL)
    assert not any(text in thread.shop.prompt for text in ("waiting orders", "value-2", change.id))
    return change.args, change.card.diff, change.requesters, thread.read_probe(change.id), list_stages(change)


@pytest.mark.parametrize("seed", range(6))
@pytest.mark.matrix(keep=2)
def test_a_named_change_and_an_offered_fix_give_the_same_proposal_and_verdict(tmp_path, cache, seed):
    results = []
    for uses_buttons in (True, False):
        with open_team_thread(tmp_path / str(uses_buttons), cache) as thread:
            results.append(play_conversation(thread, seed, uses_buttons=uses_buttons))
    assert results[0] == results[1]


def test_a_corrected_value_keeps_the_symptom_and_replaces_only_its_own_field(thread):
    first_id = thread.press_button(thread.offer_fix(build_step("192")))
    unrelated_id = thread.request_by_name(build_step("x", key="other"), is_fix=False)
    second_id = thread.request_by_name(build_step("256"))
    assert f"{first_id} is withdrawn" in thread.shop.tool_results[-1]
    assert thread.read_change(first_id).state == "REVOKED"
    assert thread.read_probe(second_id).query == SYMPTOM["query"]
    assert thread.read_change(unrelated_id).is_open
    assert not thread.read_probe(unrelated_id)


def test_a_colleague_neither_withdraws_nor_replaces_a_request(thread):
    change_id = thread.request_by_name(build_step("192"))
    assert "only a requester" in thread.withdraw_in_words(change_id, BO)
    thread.request_by_name(build_step("256"), BO)
    assert thread.read_change(change_id).is_open


def test_a_request_of_another_conversation_is_not_withdrawn(thread):
    args = {"cluster": "toy", **STEP["args"]}
    change = thread.gate.change_client.request_change(Principal(ANA), "annotate", args, reason="elsewhere")
    assert "not requested in this conversation" in thread.withdraw_in_words(change.id)


def test_a_withdrawn_change_does_not_run_before_the_worker_has_closed_it(thread):
    change_id = thread.request_by_name(STEP)
    thread.approve_change(change_id)
    thread.restart_chat()
    assert "will not run" in thread.withdraw_in_words(change_id)
    thread.send_message(ANA, READ_CALL)
    assert f"{change_id} is REVOKED" in thread.shop.prompt
    assert thread.gate.execute_approved_change(change_id).state == "REVOKED"
    assert thread.kube.real_writes == []


def test_a_finished_fix_is_seen_by_later_turns_cannot_be_withdrawn_and_lends_no_symptom(thread):
    change = thread.follow_change(thread.press_button(thread.offer_fix(STEP)), backlog=3)
    for person in (ANA, BO):
        thread.send_message(person, READ_CALL)
        assert f"{change.id} is SUCCEEDED" in thread.shop.prompt
        assert f"{CY}: approve" in thread.shop.prompt
    assert "is SUCCEEDED: it cannot be revoked" in thread.withdraw_in_words(change.id)
    assert not thread.read_probe(thread.request_by_name(build_step("later")))


@pytest.mark.parametrize("is_split", [False, True])
def test_a_press_in_another_conversation_joins_and_its_correction_leaves_the_change_open(thread, is_split):
    change_id = thread.request_by_name(STEP, BO)
    thread.conversation = "cv_other"
    if is_split:
        thread.restart_chat()
    thread.press_button(thread.offer_fix(STEP))
    thread.gate.worker.run_single_pass()
    clock = FollowUpClock(thread.runtime)
    clock.passes(0.1, change_id)
    assert clock.calls == ["ask"]
    assert ANA in thread.read_change(change_id).requesters
    assert not thread.read_probe(change_id)
    thread.request_by_name(build_step("256"))
    assert thread.read_change(change_id).is_open


def test_the_changes_of_other_threads_are_listed_only_for_their_readers(thread):
    change_id = thread.request_by_name(STEP)
    thread.approve_change(change_id)
    thread.conversation = "cv_other"
    turn = thread.send_message(BO, ("list_changes", {"only_open": True}))
    assert f"{CY}: approve" in thread.shop.tool_results[-1]
    assert not can_see_answer(thread.runtime, Principal(STRANGER), turn.answer)
    thread.conversation = "cv_third"
    thread.send_message(STRANGER, ("list_changes", {}))
    assert change_id not in thread.shop.prompt


def test_a_conversation_that_joined_hears_the_verdict(thread):
    change_id = thread.press_button(thread.offer_fix(STEP))
    thread.conversation = "cv_other"
    thread.request_by_name(STEP, BO)
    change = thread.follow_change(change_id, backlog=3)
    last_event = list_recent_change_events(thread.runtime.store, "cv_other")[-1]
    assert change.follow_up.milestones[-1].text in last_event.text


def test_a_correction_replaces_an_own_request_that_the_conversation_joined(thread):
    change_id = thread.request_by_name(STEP)
    thread.conversation = "cv_other"
    thread.request_by_name(STEP)
    thread.request_by_name(build_step("256"))
    assert thread.read_change(change_id).state == "REVOKED"


def test_a_refused_request_is_not_named_as_a_replacement(thread):
    change_id = thread.request_by_name(STEP)
    thread.send_message(ANA, ("request_change", {**build_step("before"), "reason": "wanted"}))
    assert thread.read_change(change_id).note == "its requester wants another value"


def test_a_request_that_has_joined_is_withdrawn_by_its_first_id(thread):
    change_id = thread.request_by_name(STEP)
    thread.conversation = "cv_other"
    thread.restart_chat()
    joined_id = thread.request_by_name(STEP)
    thread.gate.worker.run_single_pass()
    assert f"{change_id} is withdrawn" in thread.withdraw_in_words(joined_id)


def test_an_approver_sees_the_finding_only_if_they_may_read_its_evidence(tmp_path, cache):
    no_logs = f"""@id("no-logs") forbid(principal == Interlock::Person::"{CY}", action, resource)
    when {{ context has tool && ["pod_logs", "log_search"].contains(context.tool) }};"""
    with opened(tmp_path, cache, settings_in(tmp_path, no_logs)) as runtime:
        change, _ = request_offered_change(runtime, Principal(ANA), ask(runtime, WHY).reference, 0)
        assert "128Mi" in render_change_finding(runtime, Principal(BO), change).markup
        assert not render_change_finding(runtime, Principal(CY), change).markup
