"""Questions in the words of a business, whose answer stands in a line, a note or a change that no rule looks for."""

from __future__ import annotations

import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from fakes.small_cluster import DAY, HOUR, SmallCluster, crashing, pod_name

from evals import clues as learning
from evals.everyday import EverydayQuestion
from evals.runner import ASKER, answered, opened
from interlock.agent.builtin.clues.ranking import WEIGHTS, Network
from interlock.agent.question import Question
from interlock.core.settings.load import cache_dir
from interlock.index.embedding.local import Missing, open_local

Json = dict[str, Any]
Ask = Callable[..., Json]
PASSWORD = "Zx9QhT7vLmPq2RsW4uYk"
VOUCHERS = "Guests say that their breakfast vouchers are not printed any more since this morning"


def hotel() -> SmallCluster:
    """One loud trouble that nobody asks about, and one quiet fault that no check knows."""
    cluster = SmallCluster()
    cluster.workload("rate-feed", "sales", 2, **crashing())
    cluster.workload("front-desk", "house", 2)
    cluster.log(
        "house", pod_name("front-desk"), *((m, f"INFO guest {m} checked in") for m in range(90, 0, -5))
    )
    cluster.workload("slips", "kitchen", 1)
    skipped = {
        "level": 30,
        "msg": "breakfast voucher not printed",
        "template": "morning-v2",
        "why": "is unknown",
    }
    cluster.log(
        "kitchen",
        pod_name("slips"),
        *((m, "INFO breakfast voucher printed") for m in range(9 * HOUR, 5 * HOUR, -20)),
        *((m, json.dumps({**skipped, "password": PASSWORD})) for m in range(4 * HOUR, 0, -20)),
    )
    cluster.workload("laundry", "house", 1, age=9 * DAY, before={"image": "registry.test/laundry:0.9"})
    return cluster


@pytest.fixture
def cache() -> Path:
    if isinstance(model := open_local(), Missing):
        pytest.skip(f"not run: {model.reason}; {model.hint}")
    return cache_dir(os.environ)


@pytest.fixture
def ask(tmp_path: Path, cache: Path) -> Ask:
    def answer(question: str, cluster: SmallCluster | None = None, *, cache: Path = cache) -> Json:
        with opened(tmp_path, (cluster or hotel()).write(tmp_path / "cluster"), cache=cache) as runtime:
            said: Json = dict(answered(runtime, Question(question, ASKER)))
        assert len(said["brief"]) <= 400 and "unverified" not in said["answer"]
        return said

    return answer


def test_a_complaint_leads_to_the_line_that_explains_it_with_its_fields(ask: Ask) -> None:
    answer = ask(VOUCHERS)
    assert "“breakfast voucher not printed” (template morning-v2" in answer["brief"]
    assert "rate-feed" not in answer["brief"] and " is well" not in answer["brief"]
    assert answer["about"][0] == "Deployment kitchen/slips"


def test_the_fields_of_a_line_are_redacted(ask: Ask) -> None:
    assert PASSWORD not in json.dumps(ask(VOUCHERS))


def test_the_verdict_of_another_trouble_does_not_stand_beside_the_answer(ask: Ask) -> None:
    assert "rate-feed" not in json.dumps(ask(VOUCHERS)["verdict"])


def test_a_trouble_is_not_passed_off_as_the_answer_to_a_question_for_a_value(ask: Ask) -> None:
    assert ask("how much do we charge per day for parking?")["brief"].startswith("I found no ")


@pytest.mark.parametrize(
    "question", ["what is broken?", "morning, breakfast is running, everything ok on our side?"]
)
def test_a_question_about_everything_is_told_the_trouble(ask: Ask, question: str) -> None:
    assert "rate-feed (sales) is killed for memory" in ask(question)["brief"]


def test_nothing_is_added_to_a_list(ask: Ask) -> None:
    assert "voucher" not in ask("which deployments are there in kitchen?")["answer"]


def test_without_the_embedding_model_the_rules_answer_alone(ask: Ask, tmp_path: Path) -> None:
    assert "(template morning-v2" not in ask(VOUCHERS, cache=tmp_path / "empty")["brief"]


def test_of_a_cluster_ten_times_the_size_the_line_is_still_found(ask: Ask) -> None:
    cluster = hotel()
    for number in range(30):
        env = [{"name": f"OPTION_{key}", "value": str(key)} for key in range(25)]
        cluster.workload(f"room-{number}", "floors", 1, container={"env": env})
    assert "breakfast voucher not printed" in ask(VOUCHERS, cluster)["brief"]


def test_the_weights_fit_the_features_and_what_is_learned_finds_what_it_was_shown(
    tmp_path: Path, cache: Path
) -> None:
    truth = "slips does not print them: the template morning-v2 is unknown."
    row = EverydayQuestion(id="1", replay="hotel", question=VOUCHERS, truth=truth)
    with opened(tmp_path, hotel().write(tmp_path / "cluster"), cache=cache) as runtime:
        (example,) = learning.examples_of(runtime, [row])
        assert runtime.meaning is not None
        model = runtime.meaning.embedder.id
    with np.load(WEIGHTS) as held:
        assert str(held["model"]) == model and held["hidden"].shape[0] == example.rows.shape[1]
    assert np.isfinite(example.rows).all()
    networks = [learning.fitted([example] * 64, seed) for seed in range(2)]
    assert learning.hits(learning.averaged(networks), example) == (1, 1, 1)


def test_shares_leave_a_part_for_none_and_stay_finite() -> None:
    network = Network(*(np.ones(shape, np.float32) for shape in ((1, 1), 1, 1, 1)))
    assert network.shares(np.full((2, 1), -30, np.float32)).sum() < 0.01
    assert network.shares(np.full((2, 1), 1e6, np.float32)).tolist() == [0.5, 0.5]
