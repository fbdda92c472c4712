"""Questions as people type them in chat, asked of the recorded incidents: how each answer begins."""

from __future__ import annotations

from pathlib import Path

import pytest

from evals.runner import ASKER, answered, opened
from interlock.agent.alerts.alert import parse_alert
from interlock.agent.question.model import Question
from interlock.core.store.conversations import generate_conversation_id

BEGINNINGS = {
    "demo": [
        (["anything broken in checkout?"], "Yes: checkout-api fails because feature-store"),
        (["who changed the memory of feature-store and when", "and what was it before?"], "Revision 2 of feature-store (ml-platform) changed the memory limit from 512Mi"),
        (["is it safe to restart ledger-api?"], "Yes: ledger-api has 2 of 2 pods ready"),
        (["is it safe to restart feature-store"], "Nothing shows that it would help to restart"),
        (["what's eating cpu"], "I cannot tell: no metrics API"),
        (["did the ledger deploy go out?"], "Yes: ledger-api runs 2.8.1"),
        (["why did the database crash"], "I cannot tell: nothing that I can read ties “database”"),
        (["did the settlement export run last night?"], "No: settlement-export ran at 01:00 UTC"),
        (["did the settlement export run last night?", "can i just rerun it"], "It would fail again"),
        (["did the ledger release break checkout?"], "Nothing shows that a change of ledger-api"),
        (["who do i wake up for this?"], "feature-store belongs to ml-platform"),
    ],
    "disputes_morning": [
        (["whats down?", "is it the same root cause?"], "The diagnosis finds separate problems in dispute-api and evidence-ocr"),
        (["why is dispute-api crashlooping", "whats the fix"], "Next: put EVIDENCE_BUCKET back"),
        (["did evidence-ocr 2.3.1 go out?"], "No: the rollout of evidence-ocr 2.3.1-cuda12"),
        (["are customers affected by the ocr thing?"], "evidence-ocr (inference) cannot pull"),
        (["case ui errors?"], "No: case-ui (disputes) is healthy"),
        (["can you roll back evidence-ocr?"], "I changed nothing and cannot"),
    ],
}  # fmt: skip


@pytest.mark.matrix
@pytest.mark.parametrize("recording", BEGINNINGS)
@pytest.mark.system
def test_the_answer_begins_with_what_was_asked(recording: str, repo_root: Path, tmp_path: Path) -> None:
    with opened(tmp_path, repo_root / "replay" / "incidents" / recording) as runtime:
        for asked, beginning in BEGINNINGS[recording]:
            conversation = generate_conversation_id()
            briefs = [
                str(answered(runtime, Question(text, ASKER, conversation=conversation))["brief"])
                for text in asked
            ]
            assert briefs[-1].startswith(beginning), asked


def test_a_beginning_is_told_once(repo_root: Path, tmp_path: Path) -> None:
    with opened(tmp_path, repo_root / "replay" / "incidents" / "disputes_morning") as runtime:
        answer = answered(runtime, Question("since when does evidence-ocr fail?", ASKER))
    assert str(answer["brief"]).count("revision 2 changed the image") == 1


def test_the_workload_without_pods_gets_the_next_step(repo_root: Path, tmp_path: Path) -> None:
    recording = repo_root / "replay" / "incidents" / "disputes_morning"
    alert = parse_alert((recording / "alert.json").read_bytes())
    with opened(tmp_path, recording) as runtime:
        answer = answered(runtime, Question("", ASKER, alert=alert))
    assert "Next: put EVIDENCE_BUCKET back" in str(answer["brief"])
