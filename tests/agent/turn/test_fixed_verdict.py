"""Without a language model, an answer has no badge of health, and its verdict no false good news."""

from types import SimpleNamespace

import pytest

from interlock.agent.answers.answer import DiagnosisOut, build_plain_answer
from interlock.agent.turn.fixed_verdict import limit_good_news
from interlock.surfaces.http.pages.chat.answer import render_status_line

RELAY, DATABASE = "Deployment platform/relay", "StatefulSet platform/postgres"


def build_verdict(state):
    return DiagnosisOut(
        category="healthy",
        state=state,
        summary="",
        cause_chain=[],
        timeline=[],
        ruled_out=[],
        confidence="medium",
    )


@pytest.mark.parametrize(
    ("state", "caveat", "subjects", "expected_state"),
    [
        ("recovered", "relay has logged no requests since 13:20.", [RELAY], "unknown"),
        ("healthy", "relay has logged no requests since 13:20.", [], "unknown"),
        ("recovered", None, [DATABASE], "healthy"),
        ("recovered", None, [RELAY], "recovered"),
        ("recovered", None, [], "recovered"),
        ("active", "The logs cover 1 of 9 ready pods.", [DATABASE], "active"),
    ],
)
def test_good_news_needs_no_caveat_and_the_right_subject(state, caveat, subjects, expected_state):
    report = SimpleNamespace(caveat=caveat, problems=[SimpleNamespace(subject=RELAY, state="recovered")])
    diagnosis = SimpleNamespace(parse_data=lambda _: report)
    assert limit_good_news(build_verdict(state), diagnosis, subjects).state == expected_state


@pytest.mark.parametrize("mode", ["built-in", "a-model"])
@pytest.mark.parametrize("state", ["healthy", "recovered", "active"])
def test_only_a_models_answer_has_a_badge_of_good_news(mode, state):
    answer = build_plain_answer(mode=mode).model_copy(update={"verdict": build_verdict(state)})
    markup = render_status_line(answer).markup
    has_badge = state == "active" or mode != "built-in"
    assert (f'class="{state}"' in markup, "confidence" in markup) == (has_badge, has_badge)
