"""An answer says that a configured knowledge source was not read, whichever model writes it."""

from __future__ import annotations

import pytest

from evals.scripted import Says, ScriptedModel
from tests.support.demo_runtime import ask, opened

NOTICE = "Not read: 1 knowledge source that could not be opened. `interlock doctor` says why."


def build_model():
    return ScriptedModel(script=lambda messages, tools: Says("Note: I have no tool for that."))


@pytest.mark.parametrize("model", [build_model, None])
def test_a_source_that_cannot_be_opened_is_shown_below_the_answer(tmp_path, cache, model):
    settings = {"knowledge": {"sources": [{"git": "http://127.0.0.1:1/gitops.git", "kind": "iac"}]}}
    with opened(tmp_path, cache, settings, replay=None, model=model) as runtime:
        answer = ask(runtime, "where does the code set the replicas of web?").answer_json
    assert NOTICE in answer["notices"]
