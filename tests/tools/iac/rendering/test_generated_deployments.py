"""The evaluator and its tools agree with the real programs."""

from __future__ import annotations

import pytest

from tests.support.deployments.cases import KINDS, check_case, generate_case, get_kind
from tests.support.deployments.fields import Outcome, compare_deployment

pytestmark = pytest.mark.system
FIRST_SEED = 100_000


@pytest.mark.matrix(keep=3)
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 2 * len(KINDS)), ids=get_kind)
def test_each_value_is_equal_or_unknown_and_the_tools_agree(seed):
    outcome = check_case(seed, asks_tools=seed < FIRST_SEED + len(KINDS))
    assert outcome.faults == []
    assert outcome.counts["value right"] > 10 or outcome.counts["refusal right"]


def test_the_comparison_notices_a_wrong_a_missing_and_an_invented_field():
    files, rendering = generate_case("manifests", FIRST_SEED)
    (deployment,) = (document for document in rendering.objects if document["kind"] == "Deployment")
    deployment["spec"]["replicas"] = str(deployment["spec"]["replicas"])
    deployment["spec"]["paused"] = True
    del deployment["spec"]["selector"]
    outcome = Outcome()
    compare_deployment(files, rendering, outcome)
    assert outcome.counts["value wrong"] == 3


@pytest.mark.matrix
@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(27, id="a negative zero in a Helmfile"),
        pytest.param(210, id="a ConfigMap key that Flux sets at a path"),
        pytest.param(826, id="the owner of an object of an unrendered HelmRelease"),
    ],
)
def test_rare_inputs_agree_too(seed):
    assert check_case(seed, asks_tools=True).faults == []
