"""A recording answers the named questions as the store did, and says what it does not hold."""

from __future__ import annotations

import json
from contextlib import closing
from datetime import timedelta
from pathlib import Path

import pytest

from evals.runner import answered, opened
from interlock.core.errors import BadInput, NotServed
from interlock.core.policy import LocalReadPolicy
from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS
from interlock.tools.sources.metrics.questions.measurements import StoreMeasurer
from interlock.tools.sources.metrics.questions.subject import Subject
from interlock.tools.sources.metrics.recording import RECORDED_SPAN, RecordedMeasurer, record_metric_answers
from interlock.tools.sources.metrics.settings import MetricsSettings
from interlock.tools.sources.metrics.sources import MetricSources
from tests.tools.analysis.diagnose.incident_examples import measured
from tests.tools.sources.metrics.conftest import ANA
from tests.tools.sources.metrics.history import NOW

pytestmark = pytest.mark.xdist_group("recorded-metrics")
ERRORS = QUESTIONS["error-rate"]


@pytest.fixture(scope="module")
def recorded(prometheus: str, tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("recorded") / "metrics.json"
    section = MetricsSettings.model_validate({"sources": {"prod": {"url": prometheus}}})
    with closing(MetricSources(section, {})) as sources:
        store = StoreMeasurer(sources.seen_by(LocalReadPolicy(), ANA).select_source())
        path.write_text(json.dumps(record_metric_answers(store, [], NOW)))
    return path


@pytest.mark.parametrize(
    ("question", "subject", "value"),
    [
        ("error-rate", Subject("checkout-api", "shop"), 0.09),
        ("error-rate", Subject("checkout-api"), 0.09),
        ("memory", Subject("ledger-api", "shop"), 0.92),
        ("memory", Subject("", "vault"), 0.7),
    ],
)
def test_a_value_is_that_of_the_store(recorded: Path, question: str, subject: Subject, value: float) -> None:
    answer = RecordedMeasurer(recorded, lambda _: True).measure_time_range(
        QUESTIONS[question], subject, NOW, RECORDED_SPAN
    )
    assert answer.series[0].latest_value == pytest.approx(value)
    assert not answer.limits


def test_what_is_not_recorded_is_called_so(recorded: Path) -> None:
    measurer, api = RecordedMeasurer(recorded, lambda _: True), Subject("checkout-api", "shop")
    assert measurer.measure_time_range(ERRORS, api, NOW, timedelta(days=1)).limits == (
        "not recorded: values before 2026-05-06T11:00:00Z",
    )
    for subject, end in (
        (Subject("nobody", "shop"), NOW),
        (api, NOW - timedelta(days=1)),
        (api, NOW + timedelta(hours=1)),
    ):
        with pytest.raises(NotServed, match="not recorded"):
            measurer.measure_time_range(ERRORS, subject, end, RECORDED_SPAN)


def test_a_namespace_that_may_not_be_read_is_left_out(recorded: Path) -> None:
    measurer = RecordedMeasurer(recorded, lambda namespace: namespace == "vault")
    assert [each.name for each in measurer.measure_current_values(ERRORS, Subject(), NOW)] == ["vault"]
    with pytest.raises(NotServed):
        measurer.measure_time_range(ERRORS, Subject("checkout-api"), NOW, RECORDED_SPAN)


def test_another_file_is_refused_by_name(tmp_path: Path) -> None:
    (tmp_path / "metrics.json").write_text("[]")
    with pytest.raises(BadInput, match=r"metrics\.json holds no recorded metrics"):
        RecordedMeasurer(tmp_path / "metrics.json", lambda _: True).measure_time_range(
            ERRORS, Subject(), NOW, RECORDED_SPAN
        )


def test_a_replay_diagnoses_and_answers_by_its_metrics(recorded: Path, tmp_path: Path) -> None:
    folder = measured().write(tmp_path / "replay")
    (folder / "metrics.json").write_bytes(recorded.read_bytes())
    with (folder / "replay.yaml").open("a") as manifest:
        manifest.write("metrics: metrics.json\n")
    with opened(tmp_path, folder) as runtime:
        assert "fails 9 % of its requests" in str(answered(runtime, "why does checkout-api fail?")["brief"])
        assert (
            "9 % of the requests"
            in runtime.call_tool("metrics_measure", {"question": "error-rate", "name": "checkout-api"}).text
        )
