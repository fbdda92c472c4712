"""Problems from public threads get their cause, or an admission with the deciding line."""

from __future__ import annotations

import pytest

from evals.runner import ASKER, answered, opened
from interlock.agent.intake.alerts.alert import parse_alert
from interlock.agent.intake.model import Question
from tests.support.installation import copy_installation

pytestmark = [pytest.mark.shared, pytest.mark.system]
UNEXPLAINED = "I cannot tell what causes that."
NO_MODELS = ["churn-predictor", "No such file or directory: '/mnt/models'", UNEXPLAINED]
NO_HEADERS = ["nvidia-driver-daemonset", "Could not resolve Linux kernel version", UNEXPLAINED]
NO_WATCHER = ["profiles-deployment", "max_user_instances on the node"]
CASES = [
    ("kserve-not-injected", "why does the churn InferenceService not get ready?", NO_MODELS),
    ("kserve-not-injected", "pasted", NO_MODELS),
    ("aks-identity-label", "why can feature-sync not log in to Azure?", ["DefaultAzureCredential failed", UNEXPLAINED]),
    ("ray-probe-program-missing", "why are the workers of ray cluster features stuck in init?", ["it runs wget, which is not in the image"]),
    ("gpu-driver-no-headers", "why does the nvidia driver pod crash in gpu-operator?", NO_HEADERS),
    ("gpu-driver-no-headers", "pasted", NO_HEADERS),
    ("aks-pull-other-platform.yaml", "why can fx-quotes not pull its image?", ["not built for the platform of the node"]),
    ("vllm-service-name", "the same image works with docker run, why does vllm crash in llm?", ["address of Service vllm", "enableServiceLinks"]),
    ("kubeflow-file-watches", "what is wrong in namespace kubeflow?", NO_WATCHER),
    ("kubeflow-file-watches", "the dashboard cannot reach the profile controller, what is wrong in kubeflow?", NO_WATCHER),
    ("certificate-issuer-kind.yaml", "why is certificate portal-tls not ready?", ['"company-ca" not found']),
]  # fmt: skip


@pytest.fixture(scope="module")
def threads(shared_dir):
    return shared_dir / "inputs" / "threads"


@pytest.fixture(scope="module")
def demo(tmp_path_factory, repo_root, cache):
    folder = tmp_path_factory.mktemp("demo")
    copy_installation(folder / "state")
    with opened(folder, repo_root / "replay" / "incidents" / "demo", cache=cache) as runtime:
        yield runtime


@pytest.mark.matrix
@pytest.mark.parametrize(("cluster", "question", "expected"), CASES)
def test_the_answer_has_the_cause_or_the_deciding_line(threads, tmp_path, cache, cluster, question, expected):
    if question == "pasted":
        question = (threads / "pasted" / f"{cluster}.txt").read_text()
    copy_installation(tmp_path / "state")
    with opened(tmp_path, threads / "clusters" / cluster, cache=cache) as runtime:
        answer = answered(runtime, question)
    assert [text for text in expected if text not in answer["brief"]] == [], answer["brief"]
    assert "unverified" not in answer["brief"]
    if UNEXPLAINED in expected:
        assert "Next:" not in answer["brief"]
        assert (answer["verdict"]["category"], answer["verdict"]["confidence"]) == ("unknown", "low")


@pytest.mark.parametrize(
    ("name", "deciding_line"),
    [
        ("vllm-service-name", "VLLM_PORT 'tcp://10.96.7.21:8000' appears to be a URI"),
        ("aks-identity-label", "DefaultAzureCredential failed"),
        ("kubeflow-file-watches", "Failed to start file watcher"),
    ],
)
def test_output_of_another_cluster_is_quoted_and_not_diagnosed(threads, demo, name, deciding_line):
    answer = answered(demo, (threads / "pasted" / f"{name}.txt").read_text())
    error_sentence, link_sentence = answer["parts"][0]["sentences"]
    assert deciding_line in error_sentence and "nothing ties it to this report" in link_sentence


def test_nothing_explains_a_hot_gpu(threads, demo):
    alert = parse_alert((threads / "alerts" / "gpu-exporter-pod.json").read_bytes())
    answer = answered(demo, Question("", ASKER, alert=alert))
    assert answer["brief"].startswith("I cannot tell") and "GPU 0 is at 93 degrees" in answer["brief"]
    assert "roll back" not in answer["answer"] and answer["verdict"] is None
