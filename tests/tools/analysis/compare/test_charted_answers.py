"""An answer about the shipped incident carries the chart of its comparison, with or without a model."""

import re
import tarfile

import pytest

from evals.runner import answered
from evals.scripted import Says, ScriptedModel
from tests.support.investigating import investigate_first

pytestmark = pytest.mark.system
QUESTION = "why are all payments in wisteria declined?"


def list_marks(chart):
    return [(mark["kind"], mark["label"]) for mark in chart["marks"]]


def test_the_report_charts_the_difference_and_marks_the_nearest_change(open_cluster, repo_root):
    answer = answered(open_cluster(repo_root / "replay/incidents/issuer_declines"), QUESTION)
    symptom, volume = answer["charts"]
    values = symptom["series"][0]["values"]
    assert "outcome=declined_issuer" in symptom["title"] and max(values[:8]) == 0 and min(values[-8:]) > 0.7
    assert list_marks(symptom)[1:] == [
        ("suspect", "acquirer rollout: image 3.4.0 → 3.6.0"),
        ("onset", "onset"),
    ]
    assert volume["kind"] == "bars"
    assert set(symptom["evidence"]) <= {evidence["id"] for evidence in answer["evidence"]}
    assert (
        "The main suspect is a change at 00:55 UTC, the acquirer rollout: image 3.4.0 → 3.6.0."
        in answer["brief"]
    )
    assert all(claim["verified"] for claim in answer["claims"])


def test_a_language_model_chooses_the_suspect_but_none_of_the_numbers(open_cluster, repo_root):
    def script(messages, _tools):
        context = "\n".join(message.text for message in messages)
        cited_id = re.search(r"arcades-scoring rolled out[^\n]*\[(E\d+)", context)
        comparison_id = re.search(r"outcome=declined_issuer in[^\n]*\[(E\d+)", context)
        return Says(
            f"arcades-api declines 12345 % since arcades-scoring rolled out [{cited_id and cited_id[1]}]."
            + (f"\n\nChart: {comparison_id[1]} arcades-api" if comparison_id and names_chart else "")
        )

    runtime = open_cluster(
        repo_root / "replay/incidents/issuer_declines",
        model=lambda: ScriptedModel(script=investigate_first(script)),
    )
    names_chart = False
    assert "charts" not in answered(runtime, QUESTION)
    names_chart = True
    answer = answered(runtime, QUESTION)
    assert "Chart:" not in answer["answer"]
    (chart,) = answer["charts"]
    assert max(chart["series"][0]["values"]) == 1 and "12345" not in chart["summary"]
    assert ("suspect", "arcades-scoring rollout: image 3.4.0 → 3.4.1") in list_marks(chart)


@pytest.mark.matrix
def test_the_edit_to_revert_is_the_suspect_and_no_unrelated_runbook_is_quoted(
    open_cluster, repo_root, tmp_path
):
    with tarfile.open(repo_root / "evals/lab/recordings/real-payments-develop.tar.xz") as archive:
        archive.extractall(tmp_path / "recordings", filter="data")
    runtime = open_cluster(tmp_path / "recordings/real-payments-develop", use_shipped_runbooks=True)
    answer = answered(runtime, "cinemas-api takes 3s and then 500s, but customers do get charged. db slow?")
    assert ("suspect", "ConfigMap rabbitmq edit: rabbitmq.conf") in list_marks(answer["charts"][0])
    assert "GPU" not in answer["answer"] and "rollout undo" not in answer["answer"]
