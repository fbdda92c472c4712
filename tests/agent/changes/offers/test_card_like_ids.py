"""An id that looks like a card number stays masked. Its request works, or the refusal names the way round."""

from __future__ import annotations

import json

import pytest

from evals.scripted import Says, ScriptedModel
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from tests.fakes.changing import BO
from tests.fakes.json_documents import DocumentServer
from tests.support.declared_requests import ARGS, open_harness
from tests.support.demo_runtime import ask

__all__ = ["open_harness"]

CARD_LIKE_ID = 378282246310005
MARKER = "<card:amex-0005#1>"


@pytest.fixture
def databricks():
    with DocumentServer() as server:
        yield server


@pytest.fixture
def open_repair_harness(open_harness, databricks):
    def open_with_run(model=None, **fields):
        run = {"job_id": 7, "run_name": "nightly", "state": {"result_state": "FAILED"}} | fields
        databricks.documents = {"/runs/get": run}

        def use_databricks(settings):
            settings["platforms"]["sources"]["airflow"]["url"] = databricks.url
            settings["approvals"]["tasks"]["retry"]["request"] |= {
                "uses": "databricks-repair-run",
                "url": databricks.url,
                "choices": {"job": [str(run["job_id"])]},
            }

        return open_harness(use_databricks, model=model)

    return open_with_run


@pytest.mark.parametrize("typed_id", [CARD_LIKE_ID, str(CARD_LIKE_ID)], ids=["number", "text"])
def test_a_typed_id_reaches_the_call_but_no_view(open_repair_harness, databricks, typed_id):
    desk = open_repair_harness(job_id=CARD_LIKE_ID)
    change = desk.run_change(desk.request_retry(parameters={"job": typed_id, "run": typed_id}))
    assert json.loads(databricks.calls[0].body)["run_id"] == CARD_LIKE_ID
    for surface in ("web", "slack"):
        view = desk.client.get(Principal(BO, surface=surface), change.id)
        assert str(CARD_LIKE_ID) not in f"{view.to_json()} {view.card.render_text()}"
    with desk.runtime.store.read() as connection:
        for table in ("outbox", "audit"):
            rows = connection.exec_driver_sql(f"SELECT * FROM {table}").all()
            assert str(CARD_LIKE_ID) not in repr(list(map(tuple, rows)))


def test_a_marker_is_refused_with_the_way_round(open_repair_harness):
    with pytest.raises(BadInput, match=r"run is masked.*card number") as refusal:
        open_repair_harness().request_retry(parameters={"job": "7", "run": MARKER})
    assert "interlock request run-task" in refusal.value.hint


@pytest.mark.parametrize("run_id", [MARKER, CARD_LIKE_ID])
def test_a_model_learns_the_way_round(open_repair_harness, run_id):
    step = {"action": "run-task", "args": ARGS | {"parameters": {"job": "7", "run": run_id}}}
    calls = [("offer_fix", {"steps": [step], "reason": "the data is back"})]
    tool_replies = []

    def reply_to_messages(messages, tools):
        tool_replies.extend(message.text for message in messages if message.type == "tool")
        return Says(calls=(calls.pop(),)) if tools and calls else Says("Use the command.")

    desk = open_repair_harness(model=lambda: ScriptedModel(script=reply_to_messages))
    ask(desk.runtime, "how do I get my model trained?")
    assert "interlock request run-task" in tool_replies[-1]


def test_a_request_without_an_identity_names_the_setting(open_harness):
    with pytest.raises(BadInput, match="card number") as refusal:
        open_harness().request_retry(parameters=ARGS["parameters"] | {"run": str(CARD_LIKE_ID)})
    assert "target.identity" in refusal.value.hint


def test_a_masked_id_of_an_earlier_repair_is_refused_with_its_cause(open_repair_harness):
    desk = open_repair_harness(repair_history=[{"type": "REPAIR", "id": CARD_LIKE_ID}])
    with pytest.raises(BadInput, match="last_repair looks like a secret or a card number"):
        desk.request_retry(parameters={"job": "7", "run": "8"})
