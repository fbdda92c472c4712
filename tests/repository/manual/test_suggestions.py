"""Without a model, the answer to every suggested question holds the fact that it asks for."""

import re
from contextlib import ExitStack

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.identity import local_principal
from interlock.core.settings import Settings
from interlock.surfaces.cli.options import open_replay_folder
from interlock.surfaces.demo.runtime import open_demo_runtime
from tests.repository.manual.suggestions import collect_suggestions

CAUSE = "killed for memory at its limit of 128Mi"
CHANGE = "the memory limit from 512Mi to 128Mi"
CODE = "terraform/ml-platform/feature_store.tf"
REQUEST = "roll feature-store back to revision 1"
DRAFT = "a draft of a code change needs a language model"
FACTS = {
    "give the API 3 replicas in staging": DRAFT,
    "give the database more disk in staging": DRAFT,
    "how do I fix NAME?": "roll back to revision 1",
    "is anything down in prod?": CAUSE,
    "is it safe to roll back NAME?": "The next Terraform apply undoes that",
    "is there a runbook for OOMKilled?": "pod-oom-killed.md",
    "roll back NAME": REQUEST,
    "roll back NAME (a request that needs approval)": REQUEST,
    "show the errors in the logs of NAME": "I found no error line",
    "what changed in NAME?": CHANGE,
    "what changed in the last hour?": "512Mi -> 128Mi",
    "what do the logs of NAME say?": "loading segment",
    "what is broken in all clusters?": CAUSE,
    "what is broken?": CAUSE,
    "what is wrong in namespace shop?": CAUSE,
    "where does checkout run, and which version?": "1.9.4",
    "which alerts are firing?": "checkout-api error rate",
    "which code manages NAME?": CODE,
    "which jobs failed?": "settlement-export",
    "which pods are not ready?": "Pods that are not ready: 3",
    "which pods restarted most?": "restarts 7",
    "which pods restarted?": "feature-store-55566f9bcd-r8n9n",
    "why does NAME fail?": CAUSE,
    "why does checkout fail?": CAUSE,
    "why does checkout-api fail?": CAUSE,
    "why is NAME failing?": CAUSE,
    "why is checkout slow?": CAUSE,
    "why is deployment checkout-api not ready in shop?": CAUSE,
}
"""Asked of the recording `demo`, with its failing workload and namespace in place of the names."""
FOLLOW_UP_FACTS = {
    "and what changed?": CHANGE,
    "and which code sets that?": CODE,
    "what changed?": CHANGE,
    "why does it crash?": CAUSE,
}
RECORDING_FACTS = {
    ("--demo", "how do I void authorisations?"): "void-authorisations.md",
    ("--demo", "why are all payments in wisteria declined?"): "the acquirer rollout",
    ("alias_moved", "why does scoring fail?"): "champion",
    ("demo", "what changed in the last hour?"): "512Mi -> 128Mi",
    ("firewall_closed", "why does orders fail?"): "firewall",
}
MISSING_SETUPS = {
    "prod too": "a language model's draft",
    "tell me when NAME is healthy again": "Slack",
    "what did the GPUs cost last week?": "a cost source",
    "what differs between staging and prod?": "two clusters",
    "what does the NAME endpoint serve?": "a model endpoint",
    "what is the error rate of NAME?": "a metric store",
    "what would the plan of WORKSPACE change?": "a Terraform workspace",
    "what would the plan of staging change?": "a Terraform workspace",
    "which version of MODEL is champion?": "a model registry",
}
"""Not asked here: these are suggested only together with something that the recording lacks."""


@pytest.fixture
def open_recording(tmp_path):
    def open_source(name):
        folders = {"state_dir": tmp_path / "state", "cache_dir": tmp_path / "cache"}
        if name == "--demo":
            environment = {f"INTERLOCK_{key.upper()}": str(folder) for key, folder in folders.items()}
            return cleanup.enter_context(open_demo_runtime(environment=environment))
        settings = Settings({"approvals": {"enabled": True, "solo": True}})
        replay = cleanup.enter_context(open_replay_folder(name))
        return cleanup.enter_context(
            open_runtime(settings, principal=local_principal(), replay=replay, environment={}, **folders)
        )

    with ExitStack() as cleanup:
        yield open_source


def ask_for_brief(runtime, question, *, continued=False):
    return list(runtime.ask(question, continued=continued))[-1].answer["brief"]


def test_every_suggestion_has_an_expected_fact():
    expected = {("", question) for question in (*FACTS, *FOLLOW_UP_FACTS, *MISSING_SETUPS)}
    assert collect_suggestions() == expected | set(RECORDING_FACTS)


@pytest.mark.system
def test_the_general_suggestions_get_their_facts(open_recording):
    runtime = open_recording("demo")
    for template, fact in (FACTS | FOLLOW_UP_FACTS).items():
        question = re.sub(r"NAME|checkout(-api)?", "feature-store", template).replace("shop", "ml-platform")
        assert fact in ask_for_brief(runtime, question, continued=template in FOLLOW_UP_FACTS), question


@pytest.mark.system
@pytest.mark.parametrize(("recording", "question"), RECORDING_FACTS)
def test_a_suggestion_for_a_recording_gets_its_fact(open_recording, recording, question):
    assert RECORDING_FACTS[recording, question] in ask_for_brief(open_recording(recording), question)
