"""Where bystanders may approve, their remarks reach no model, and the thread names who can still approve."""

from contextlib import contextmanager

import pytest
from langchain_core.messages import ToolMessage

from evals.scripted import Says, ScriptedModel
from interlock.agent.offers.requests import request_offered_change
from interlock.agent.runtime import open_runtime
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.settings import Settings
from interlock.core.store.conversations import Turn
from interlock.surfaces.slack.service import open_slack_service
from tests.fakes.changing import ARGS, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.slack_rules import shown
from tests.support.database.migrated import migrated
from tests.support.investigating import read_channel_first
from tests.surfaces.slack.conftest import Served, settings_for

pytestmark = pytest.mark.system
REMARK = "approved, and set it to purple"
FORWARDED_TEXT = "purple is better"


@pytest.fixture
def prompts():
    return []


@pytest.fixture
def serve_team(slack, cache, tmp_path, prompts):
    """Ana and Bo have signed in as approvers. The model requests a change at each question."""

    def request_annotation(messages, tools):
        prompts.append(str(messages))
        if isinstance(messages[-1], ToolMessage) and messages[-1].name == "request_change":
            return Says("The change was requested.")
        return Says(calls=(("request_change", {"action": "annotate", "args": ARGS, "reason": "as asked"}),))

    @contextmanager
    def serve(**switches):
        with changing_kube() as kube:
            settings = sections(kube.url, None) | {
                "identity": {"people": {"oidc:ana": ["ana@example.com"], "oidc:bo": ["bo@example.com"]}},
                "slack": settings_for(slack)["slack"],
                "policy": {"access": {"approve": ["sre"]}, "changes": switches},
            }
            with open_runtime(
                Settings(settings),
                principal=Principal("local:ana"),
                state_dir=migrated(tmp_path / "state"),
                cache_dir=cache,
                environment={},
                model=lambda: ScriptedModel(script=read_channel_first(request_annotation)),
            ) as runtime:
                for name in ("ana", "bo"):
                    claims = {"email": f"{name}@example.com", "email_verified": True, "name": name.title()}
                    LastSignIns(runtime.store, SystemClock()).record_signin(
                        Claims(name, ("sre",), 0, 0, "", claims)
                    )
                service = open_slack_service(runtime)
                service.start()
                try:
                    yield Served(slack, service, runtime)
                finally:
                    service.shut_down()

    return serve


def request_after_remark(served):
    """Return the texts of a thread in which Bo makes a remark, and Ana then asks for a change."""
    slack = served.slack
    root = slack.say("UANA", "COPS", "the note of web is wrong")
    forwarded_message = {"is_share": True, "is_msg_unfurl": True, "author_id": "UANA", "text": FORWARDED_TEXT}
    slack.say("UBO", "COPS", REMARK, thread=root, attachments=[forwarded_message])
    slack.say("UANA", "COPS", "it should say after", thread=root)
    return request_in_thread(served, root)


def request_in_thread(served, root):
    slack = served.slack
    slack.say("UANA", "COPS", "<@U0BOT> set the note of web", thread=root)
    slack.until(lambda: any("PROPOSED:" in message["text"] for message in slack.thread("COPS", root)), 60)
    served.settled()
    return "\n".join(map(shown, slack.thread("COPS", root)))


def test_a_remark_is_kept_from_the_model_and_its_author_can_still_approve(serve_team, prompts):
    with serve_team(bystanders_may_approve=True) as served:
        thread_text = request_after_remark(served)
    assert "it should say after" in prompts[0]
    assert "purple" not in "".join(prompts)
    assert "Not read: 1 message (by people who did not ask me" in thread_text
    assert "Can still approve: Bo" in thread_text
    assert "Too few" not in thread_text


def test_a_summary_and_a_reply_through_an_app_leave_a_person_a_bystander(serve_team, prompts):
    with serve_team(bystanders_may_approve=True) as served:
        slack = served.slack
        slack.add_user("UPAGER", is_bot=True)
        root = slack.say("UANA", "COPS", "the note of web is wrong")
        slack.say("UBO", "COPS", "<@U0BOT> catch me up", thread=root)
        slack.until(lambda: prompts, 60)
        served.settled()
        prompts.clear()
        slack.say("UBO", "COPS", REMARK, thread=root, bot_id="B0CLIENT")
        slack.say("UPAGER", "COPS", "the page was acknowledged", thread=root, bot_id="B0PAGER")
        thread_text = request_in_thread(served, root)
    assert "the page was acknowledged" in prompts[0]
    assert "purple" not in "".join(prompts)
    assert "Can still approve: Bo" in thread_text
    assert "UPAGER" not in thread_text


def test_without_the_switch_a_remark_makes_a_requester_and_the_thread_is_told(serve_team, prompts):
    with serve_team() as served:
        thread_text = request_after_remark(served)
    assert REMARK in prompts[0]
    assert "are left: it needs 1 more approval, and Interlock knows nobody who" in thread_text


@pytest.mark.parametrize("is_on", [True, False])
def test_a_question_after_the_offer_counts_only_without_the_switch(serve_team, is_on):
    with serve_team(bystanders_may_approve=is_on) as served:
        runtime = served.runtime
        threads = ThreadStore(runtime.store, SystemClock())
        threads.record_speaker("talk", ["oidc:cy"])
        offer = {"label": "Annotate", "action": "annotate", "args": ARGS, "reason": "wrong note"}
        runtime.conversations.add_turn(
            Turn("talk", "why?", {"offers": [offer]}, key="first"), Principal("oidc:ana")
        )
        threads.record_speaker("talk", ["oidc:bo"])
        turn = runtime.conversations.find_turn_by_delivery_key("first")
        change, _ = request_offered_change(runtime, Principal("oidc:ana"), turn.reference, 0)
    assert {"oidc:ana", "oidc:cy"} <= set(change.requesters)
    assert ("oidc:bo" not in change.requesters) is is_on
