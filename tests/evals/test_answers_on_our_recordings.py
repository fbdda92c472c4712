"""Questions as people type them in chat, asked of the recorded incidents."""

from __future__ import annotations

from pathlib import Path

from evals.runner import ASKER, answered, opened
from interlock.agent.intake.alerts.alert import parse_alert
from interlock.agent.intake.model import Question


def test_a_beginning_is_told_once(repo_root: Path, tmp_path: Path) -> None:
    with opened(tmp_path, repo_root / "replay" / "incidents" / "disputes_morning") as runtime:
        answer = answered(runtime, Question("since when does evidence-ocr fail?", ASKER))
    assert str(answer["brief"]).count("revision 2 changed the image") == 1


def test_the_workload_without_pods_gets_the_next_step(repo_root: Path, tmp_path: Path) -> None:
    recording = repo_root / "replay" / "incidents" / "disputes_morning"
    alert = parse_alert((recording / "alert.json").read_bytes())
    with opened(tmp_path, recording) as runtime:
        answer = answered(runtime, Question("", ASKER, alert=alert))
    assert "Next: put EVIDENCE_BUCKET back" in str(answer["answer"])
