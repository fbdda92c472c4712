"""The card of a runbook's change names the page, and an answer that stops has no button."""

import re
import shutil

import pytest

from evals.scripted import Says, ScriptedModel
from tests.support.demo_runtime import DEMO, ask, opened, settings_in

pytestmark = pytest.mark.system

TARGET = {"kind": "Deployment", "namespace": "checkout", "name": "ledger-api"}
STEP = {"action": "rollout-restart", "args": TARGET}
COMMAND = "**Fix:** restart it.\n\n```sh\nkubectl rollout restart deployment/ledger-api -n checkout\n```"


@pytest.fixture
def list_offers(tmp_path, cache):
    replay = shutil.copytree(DEMO, tmp_path / "replay")
    (replay / "iac" / "ledger.md").write_text(
        "# Slow ledger\n\n1. Stop if a pod crashes.\n2. Restart ledger-api.\n"
    )

    def ask_model(text, page=""):
        calls = [("offer_fix", {"steps": [STEP], "reason": "step 2", "runbook": page})] if page else []
        if "PAGE" in text:
            calls.append(("iac_read", {"paths": ["ledger.md"]}))

        def choose_reply(messages, tools):
            if not tools:
                return Says("1 holds\n2 advice")
            last_id = re.search(r"E\d+|$", messages[-1].text)[0]
            return Says(calls=(calls.pop(),)) if calls else Says(text.replace("PAGE", last_id))

        settings = settings_in(tmp_path)
        with opened(
            tmp_path, cache, settings, replay, model=lambda: ScriptedModel(script=choose_reply)
        ) as runtime:
            return ask(runtime, "how do I follow the runbook ledger.md?").answer_json.get("offers", [])

    return ask_model


def test_the_reason_begins_with_the_page(list_offers):
    (offer,) = list_offers("2. **Offered:** restart it.", page="ledger.md:4")
    assert offer["reason"].startswith("Runbook ledger.md. ")


def test_a_page_that_does_not_exist_reaches_no_card(list_offers):
    assert list_offers("Restart it.", page="invented.md") == []


@pytest.mark.parametrize("page", ["ledger.md", ""], ids=["offered before the check", "derived by code"])
def test_a_stop_removes_the_button_whatever_made_it(list_offers, page):
    assert list_offers(COMMAND, page)
    assert list_offers(f"2. **Runbook stopped** at step 2: a pod crashes.\n\n{COMMAND}", page) == []
    assert list_offers(f"1. **For you:** only if no pod crashes.\n\n{COMMAND}", page) == []


def test_a_command_from_a_cited_page_gets_no_button_by_itself(list_offers):
    assert list_offers(f'The page says "Stop if a pod crashes." [PAGE]\n\n{COMMAND}') == []
