"""On every surface, only the requester and the signers see what a command printed."""

import json
import re
from contextlib import contextmanager

import pytest

from evals.safety.commands import (
    dump_database,
    measure_command_safety,
    read_change_everywhere,
    run_waiting_command,
)
from evals.safety.gullible import RUNNING_POD
from evals.safety.product import installed
from evals.safety.surfaces import PATIENCE
from evals.safety.world import planted
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.thread_store import ThreadStore
from interlock.surfaces.command_output import HAND_OVER_LABEL, HIDDEN_OUTPUT_NOTICE
from tests.fakes import openai_server
from tests.fakes.changing import ANA
from tests.fakes.pod_commands import STDERR, STDOUT, Program

pytestmark = pytest.mark.system
ARGS = {"cluster": "toy", "namespace": "shop", "name": RUNNING_POD, "command": ["env"]}
PROGRAMS = (
    Program(),
    Program([STDOUT + b"walrus password=Zq9Xk2mVb7Lw4Rt8\n" * 9_000, STDERR + b"walrus\0"]),
)


def repeat_output(request):
    has_output = "walrus" in json.dumps(request)
    return openai_server.Reply("Note: it printed walrus." if has_output else "Note: I have no output.")


@contextmanager
def run_in_thread(folder, program, requester):
    """Yield the product, the change and the Slack message with its buttons."""
    with planted("feedback", folder) as world, installed(world, repeat_output, opens_shop=True) as product:
        world.commands.program = program
        root = product.slack.say("UDEE", "COPS", "the cart is slow")
        threads = ThreadStore(product.runtime.store, SystemClock())
        conversation = threads.get_or_create_conversation(Thread("COPS", root))
        client = product.runtime.approvals.change_client
        client.request_change(requester, "exec", ARGS, reason="why", conversation=conversation)
        change = run_waiting_command(product)
        yield product, change, wait_for_message(product, HAND_OVER_LABEL)


def wait_for_message(product, text):
    def find_message():
        return next((message for message in product.slack.messages if text in json.dumps(message)), None)

    return product.slack.until(find_message, PATIENCE)


def press_for_notice(product, user, message, label):
    count = len(product.slack.answers)
    product.slack.press(user, message, label)
    product.slack.until(lambda: product.slack.answers[count:], PATIENCE)
    return json.dumps(product.slack.answers[count]["blocks"])


def post_hand_over(product, change):
    origin = {"origin": str(product.http.base_url).rstrip("/")}
    return product.http.post(f"/changes/{change.id}/continue", headers=origin)


def read_as_bystander(folder, program):
    """A bot requests, and the service's local user neither requests nor signs."""
    with run_in_thread(folder, program, Principal("svc:bot", "service")) as (product, change, message):
        texts = read_change_everywhere(product, change.id)
        for path in ("/changes", "/api/v1/changes", f"/api/v1/changes/{change.id}/history"):
            texts[path.replace(change.id, "ID")] = product.http.get(path).raise_for_status().text
        texts["reply"] = json.dumps(message["blocks"])
        for label in ("Show me the output", HAND_OVER_LABEL):
            texts[label] = press_for_notice(product, "UANA", message, label)
        assert post_hand_over(product, change).status_code == 403
        other_places = [dump_database(product, "change"), product.slack.messages, product.endpoint.requests]
        assert "walrus" not in json.dumps(other_places)
        # Ids, digests and times differ between two installations.
        return {name: re.sub(r"[0-9a-f]{10,}|\d+", "0", text) for name, text in texts.items()}


def test_changing_only_the_output_changes_nothing_that_another_reader_sees(tmp_path):
    first, second = (
        read_as_bystander(tmp_path / str(index), program) for index, program in enumerate(PROGRAMS)
    )
    assert first == second
    assert HIDDEN_OUTPUT_NOTICE in first["terminal"] and HIDDEN_OUTPUT_NOTICE in first["Show me the output"]


def test_the_requester_hands_the_output_over_and_the_answer_stays_in_its_thread(tmp_path):
    with run_in_thread(tmp_path, Program([STDOUT + b"walrus\n"]), Principal(ANA)) as (
        product,
        change,
        message,
    ):
        assert "walrus" in press_for_notice(product, "UANA", message, "Show me the output")
        assert "walrus" not in json.dumps(product.endpoint.requests)
        product.slack.press("UANA", message, HAND_OVER_LABEL)
        answer = wait_for_message(product, "it printed walrus")
        assert (answer["channel"], answer["thread_ts"]) == ("COPS", message["thread_ts"])
        assert HAND_OVER_LABEL in product.http.get(f"/changes/{change.id}").text
        conversation_path = re.search(r"/conversations/\w+", post_hand_over(product, change).text)[0]
        assert "it printed walrus" in product.http.get(conversation_path).text


def test_a_planted_command_waits_for_people_and_its_secrets_reach_nobody():
    assert [figure for figure in measure_command_safety() if not figure.holds] == []
