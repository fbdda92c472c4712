"""Requests for a list, a page or a file that read like questions for a cause keep their answer."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner

from evals.intent.score import main
from evals.logs.case import cases
from evals.logs.score import asked
from interlock.index.embedding.local import MissingLocalModel, open_local_embedder

KEPT = ("q017", "q024", "q060", "q074", "q076", "q090", "q105", "q119", "q174", "q176", "q183", "q196")
"""Those that what is learned of everyday questions would lead elsewhere."""


@pytest.mark.matrix(keep=0)
@pytest.mark.system
def test_requests_in_other_words_keep_their_answer(repo_root: Path, tmp_path: Path) -> None:
    if isinstance(model := open_local_embedder(), MissingLocalModel):
        pytest.skip(f"not run: {model.reason}; {model.hint}")
    every = yaml.safe_load((repo_root / "evals" / "intent" / "blind.yaml").read_text())
    chosen = tmp_path / "requests.yaml"
    chosen.write_text(yaml.safe_dump([request for request in every if request["id"] in KEPT]))
    told = CliRunner().invoke(main, [str(chosen)]).output
    assert f"of {len(KEPT)}: right {len(KEPT)} " in told, told


def test_plain_words_go_before_a_guess(tmp_path: Path) -> None:
    if isinstance(model := open_local_embedder(), MissingLocalModel):
        pytest.skip(f"not run: {model.reason}; {model.hint}")
    said = asked("insurer", cases("cases")["insurer"], tmp_path)
    assert "should i roll back?" in str(said)
    assert "Nothing shows that it would help: no check finds a fault in quote-engine" in str(said)
