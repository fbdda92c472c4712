"""Follow-ups are answered from the conversation's incident, or get one line that asks for a language model."""

import pytest

from interlock.agent.builtin.language.follow_ups import classify_follow_up
from interlock.agent.question.words import tokenize_text
from tests.repository.manual.suggestion_setups import Setup, open_recording_runtime

NEEDS_MODEL = "needs a language model"
CONVERSATIONS = {
    "demo": {
        "why does feature-store fail?": "killed for memory",
        "how sure are you?": "revision 2",
        "how much money did we lose?": NEEDS_MODEL,
        "is there a runbook for this?": "pod-oom-killed.md",
        "thanks": "You are welcome",
        "since when?": "02:49",
    },
    "--demo": {
        "why are all payments in wisteria declined?": "payments-declined.md",
        "how many payments failed so far?": "96 of 99",
        "what is the capital of France?": "",
        "who did it?": "acquiring-team",
        "is there a runbook for this?": "Banks decline a few payments",
        "is there a runbook for OOMKilled?": "pod-oom-killed.md",
        "which services call acquirer?": "is used by arcades-api",
        "latency and 5xx on /v1/payments since 13:15": NEEDS_MODEL,
        "is 6% normal for us? graph the last 24h": "Banks decline",
        "the text says 13:21 but the chart 13:20, which is it": NEEDS_MODEL,
        "could it be the bank?": NEEDS_MODEL,
        "what does declined_issuer mean?": "reply is not an approval",
        "why acquirer and not arcades-scoring?": "nearest to the symptom",
        "so you're only guessing from the timing": "not proof",
        "any other namspaces affected?": "I compared only wisteria",
        "show me the diff pls": "is now called `status`",
        "diff for 1234567abc pls": NEEDS_MODEL,
        "is a rollback safe? how long does it take?": "Not answered: “how long does it take”",
        "I need an ETA for the VP": NEEDS_MODEL,
        "give web 3 replicas in staging": f"a draft of a code change {NEEDS_MODEL}",
        "is acquirer healthy?": "It is not over",
        "ok, roll it back": "roll acquirer back to revision 1",
    },
    "issuer_declines": {
        "what is broken?": "94 %",
        "how sure are you?": "no check confirms it",
        "is there a runbook for this?": "I found no runbook for this incident",
        "is it fixed?": "It is not over",
    },
}


@pytest.mark.matrix
@pytest.mark.system
@pytest.mark.parametrize("recording", CONVERSATIONS)
def test_a_conversation_keeps_its_incident(tmp_path, cleanup, recording):
    runtime = open_recording_runtime(Setup(tmp_path, tmp_path / "cache", cleanup), recording)
    misses = {}
    for index, (question, fact) in enumerate(CONVERSATIONS[recording].items()):
        text = list(runtime.ask(question, continued=index > 0))[-1].answer["answer"]
        if fact not in text or any(
            wrong in text for wrong in ("unverified", "is healthy", "replicas-mismatch", "Unrelated")
        ):
            misses[question] = text[:500]
    assert not misses


@pytest.mark.parametrize(
    ("question", "kind"),
    [
        ("when did the declines begin?", "since"),
        ("and who deployed that?", "who"),
        ("how many payments were declined?", "count"),
        ("how many refunds failed?", ""),
        ("is there a runbook for certificates?", ""),
        ("don't roll it back", "open"),
    ],
)
def test_a_follow_up_with_a_topic_of_its_own_gets_no_kind(question, kind):
    assert classify_follow_up(tokenize_text(question), "POST /v1/payments declined_issuer") == kind
