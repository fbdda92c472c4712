"""What the model and the approvers read of a silence. Ana and Ben approve, and Cho only requests."""

from dataclasses import replace

import pytest

from interlock.agent.changes.offers.action_list import describe_enabled_actions
from interlock.agent.changes.offers.corrections import is_correction
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.identity.display_names import DisplayNames
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.change_summary import format_request_lines
from interlock.surfaces.slack.changes import build_change_message
from tests.support.database.migrated import migrated
from tests.support.gate.action_cases import FurnishedGate
from tests.support.gate.small_team import limit_approvers

MATCHERS = [{"name": "alertname", "value": "Slow"}, {"name": "namespace", "value": "data"}]
ARGS = {"cluster": "prod", "matchers": MATCHERS, "minutes": 120, "comment": "known"}


@pytest.fixture
def gate(tmp_path):
    store = open_default_sqlite_store(migrated(tmp_path))
    furnished_gate = FurnishedGate(store, tmp_path)
    limit_approvers(furnished_gate)
    yield furnished_gate
    store.close()


def request_silence(gate, asker="ana", **args):
    return gate.change_client.request_change(gate.who(asker), "silence", ARGS | args, reason="known")


@pytest.mark.parametrize(
    ("asker", "minutes", "quorum", "is_refused"),
    [("ana", 240, 1, False), ("ana", 241, 2, True), ("cho", 241, 2, False)],
)
def test_the_prediction_agrees_with_the_request(gate, asker, minutes, quorum, is_refused):
    context = gate.open_connection("prod").context
    args = ARGS | {"minutes": minutes}
    prediction = gate.change_client.predict_change(gate.who(asker), "silence", args, context)
    change = request_silence(gate, asker, minutes=minutes)
    assert f"{quorum} approval" in prediction.approvals
    assert ("too few" in prediction.approvals) is is_refused
    assert ("needs 2 approvals" in change.note) is is_refused


def test_the_model_is_told_when_a_silence_is_high_risk():
    settings = ApprovalsSettings().model_copy(update={"alertmanager": "https://alerts.invalid"})
    assert "high risk above 4 hours" in describe_enabled_actions(settings)


def test_only_another_duration_of_the_same_silence_is_a_correction(gate):
    change = request_silence(gate)
    for args, is_expected in (
        ({"minutes": 1440}, True),
        ({"minutes": 60, "matchers": [MATCHERS[1], MATCHERS[0] | {"is_equal": True}]}, True),
        ({"comment": "other words"}, False),
        ({"minutes": 60, "matchers": MATCHERS[:1]}, False),
        ({"minutes": 60, "starts_at": "2040-01-01T00:00:00Z"}, False),
    ):
        assert is_correction(replace(change, args=ARGS | args), change) is is_expected, args


@pytest.mark.parametrize("label", ["pod", "alertname"])
def test_the_cards_name_the_alerts_and_the_end(gate, label):
    exception = {"name": label, "value": "a.*", "is_regex": True, "is_equal": False}
    change = request_silence(gate, matchers=[MATCHERS[0], exception])
    waiting_text = "\n".join(format_request_lines(change, DisplayNames()))
    finished_text = str(build_change_message(replace(change, state="SUCCEEDED"), ""))
    for text in (waiting_text, finished_text):
        assert f"alertname is Slow and {label} never matches a.*, until 20" in text
