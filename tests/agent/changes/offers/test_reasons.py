"""A fix that a language model suggests tells approvers the measured symptom, in fixed words."""

import re

import pytest

from evals.scripted import Says, ScriptedModel
from tests.support.demo_runtime import DEMO, ask, opened, settings_in

QUESTION = "why are all payments in wisteria declined?"
ROLLBACK = "kubectl -n wisteria rollout undo deployment/acquirer"
CAUSE = "Payments in arcades-api end with declined_issuer [EVIDENCE]."
MODEL_NOTICE = "A language model suggested this fix in its answer."


@pytest.mark.system
@pytest.mark.parametrize(
    ("command", "cause", "symptom"),
    [
        (ROLLBACK, CAUSE, "The comparison shows more declined requests in arcades-api. "),
        (
            "kubectl -n platform rollout restart deployment/redis",
            CAUSE,
            "The comparison shows more declined requests in a workload of another namespace. ",
        ),
        (ROLLBACK, "Try this.", ""),
        (ROLLBACK, "The acquirer was compared [EVIDENCE].", ""),
        ("kubectl -n platform rollout restart deployment/prometheus", CAUSE, ""),
    ],
    ids=["same namespace", "other namespace", "not cited", "not in the brief", "target not compared"],
)
def test_the_reason_names_only_a_symptom_that_the_answer_ties_to_the_fix(
    cache, tmp_path, command, cause, symptom
):
    def write_reply(messages, tools):
        if not tools:
            return Says("1 holds\n2 holds")
        if not any(message.type == "tool" for message in messages):
            return Says(calls=(("compare", {"namespace": "wisteria"}),))
        tool_result = next(message.text for message in reversed(messages) if message.type == "tool")
        evidence_id = re.search(r"\bE\d+", tool_result)[0]
        cited_cause = cause.replace("EVIDENCE", evidence_id)
        return Says(f"{cited_cause}\n\n```sh\n{command}\n```")

    recording = DEMO.with_name("issuer_declines")
    with opened(
        tmp_path, cache, settings_in(tmp_path), recording, lambda: ScriptedModel(script=write_reply)
    ) as runtime:
        [offer] = ask(runtime, QUESTION).answer.offers
    assert offer.reason == symptom + MODEL_NOTICE
