"""Two processes on one PostgreSQL database tell a thread of its change: one card and one message to the approver, also when one of them is killed."""

from __future__ import annotations

from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.settings import Settings
from tests.fakes.changing import ARGS, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.surfaces.slack.conftest import program


def test_one_card_is_posted_and_the_one_that_lives_rewrites_it(
    slack: Slack, postgres_url: str, tmp_path: Path
) -> None:
    with ExitStack() as stack:
        kube = stack.enter_context(changing_kube())
        made = sections(
            kube.url, bundle(tmp_path / "policy"), url="https://ops.example.com", key=str(tmp_path / "key")
        )
        made["identity"]["people"]["person:bo"].append("bo@example.com")
        made["store"] = {"url": postgres_url}
        # Who asks and decides does so elsewhere: on the page, in a third process.
        page = stack.enter_context(
            open_runtime(
                Settings(made),
                principal=Principal("person:ana"),
                state_dir=tmp_path / "page",
                cache_dir=tmp_path / "cache",
                environment={},
            )
        )
        for name in ("one", "two"):
            (tmp_path / name).mkdir()
        one, _ = (
            stack.enter_context(program(slack, tmp_path / name, "slack", replay="", **made))
            for name in ("one", "two")
        )
        root = slack.say("UANA", "COPS", "the note of web is wrong")
        conversation = ThreadStore(page.store, SystemClock()).get_or_create_conversation(Thread("COPS", root))
        approvals = page.approvals
        assert approvals and approvals.workflow
        change = approvals.change_client.request_change(
            page.principal, "annotate", ARGS, reason="as asked", conversation=conversation
        )
        (card,) = slack.until(
            lambda: [m for m in slack.thread("COPS", root) if "Waits for approval" in shown(m)], 60
        )
        slack.until(lambda: [m for m in slack.messages if m["channel"] == "DUBO"], 60)
        one.kill()
        one.communicate()  # the preloaded command ends a moment after its program
        bo = ResolvedPrincipal(Principal("person:bo"), known=True, alias="oidc:bo")
        approvals.workflow.submit_decision(
            Approver(bo, datetime.now(UTC), "", "web"), change.id, change.digest, "deny", "not now"
        )
        slack.until(lambda: "was denied" in card["text"], 60)
        slack.until(lambda: [m for m in slack.messages if "no longer waits" in shown(m)], 60)
        slack.until(lambda: "was denied" in shown(slack.thread("COPS", root)[-1]), 60)
    assert [m["channel"] for m in slack.messages].count("DUBO") == 1
    assert len(slack.thread("COPS", root)) == 2
