"""Misspelling the namespace of an alert never makes the news better."""

import json

import pytest

from interlock.agent.intake.alerts.alert import parse_alert
from interlock.surfaces.cli.options import list_shipped_replays
from interlock.tools.analysis.diagnose.inputs.scope import AlertIn, build_diagnosis_scope
from interlock.tools.sources.kubernetes.names import NoNamespace
from tests.tools.analysis.diagnose.diagnosing import as_argument

pytestmark = pytest.mark.system

REPLAYS = {folder.name: folder for folder in list_shipped_replays() if (folder / "alert.json").exists()}
ALERTS = {name: as_argument(parse_alert((REPLAYS[name] / "alert.json").read_bytes())) for name in REPLAYS}
CASES = [
    (name, namespace)
    for name, alert in ALERTS.items()
    for namespace in build_diagnosis_scope("", "", "", AlertIn.model_validate(alert)).namespaces
]


@pytest.mark.parametrize(("name", "namespace"), CASES)
def test_a_misspelt_namespace_is_the_answer_and_rules_nothing_out(diagnose, name, namespace):
    misspelling = namespace + namespace[-1]
    alert = json.loads(json.dumps(ALERTS[name]).replace(f'"{namespace}"', f'"{misspelling}"'))
    with pytest.raises(NoNamespace, match=misspelling) as raised:
        diagnose(REPLAYS[name], alert=alert)
    assert raised.value.similar_names[0] == namespace


def test_trouble_in_another_namespace_of_the_alerts_is_still_explained(diagnose):
    alert = {"name": "Slow", "labels": {"namespace": dict(CASES)["demo"]}}
    other_alert = {"name": "Slow", "labels": {"namespace": "lantern"}}
    diagnosis = diagnose(REPLAYS["demo"], alert={**alert, "others": [other_alert]})
    assert diagnosis.verdict["state"] == "active"
    assert "lantern" in diagnosis.report.echoes
    assert [sentence for sentence in diagnosis.verdict["ruled_out"] if "lantern" in sentence] == []


def test_the_right_namespace_still_rules_causes_out(diagnose):
    diagnosis = diagnose(REPLAYS["demo"])
    assert diagnosis.verdict["ruled_out"]
    assert "no namespace" not in diagnosis.report.full_text


def test_the_logs_of_another_namespace_rule_nothing_out(diagnose):
    diagnosis = diagnose(REPLAYS["demo"], alert={"name": "OrdersFailing", "labels": {"namespace": "default"}})
    assert diagnosis.verdict["ruled_out"]
    assert "lines were read" not in diagnosis.report.full_text
