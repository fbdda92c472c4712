"""What a question puts before a model is counted, and what was cut is there."""

from __future__ import annotations

from pathlib import Path

from evals.everyday import OURS
from evals.model_bytes import is_whole, sent
from evals.runner import opened


def test_the_results_of_a_question_are_counted_in_bytes(tmp_path: Path) -> None:
    with opened(tmp_path, OURS / "demo") as runtime:
        one = sent(runtime, "what is wrong?")
    assert one.results > 0 and one.size > 500 * one.results
    assert one.whole == one.cut


def test_a_cut_result_is_whole_by_its_handle(tmp_path: Path) -> None:
    (tmp_path / "logs").mkdir()
    (tmp_path / "replay.yaml").write_text("now: 2026-03-02T12:00:00Z\nlogs: logs\n")
    lines = (f"2026-03-02T11:{n // 60:02}:{n % 60:02}Z INFO größe {n} {'x' * 90}\n" for n in range(900))
    (tmp_path / "logs/api.log").write_text("".join(lines))
    with opened(tmp_path / "own", tmp_path) as runtime:
        found = runtime.call_tool("log_search", {"limit": 1000})
        assert found.omitted_bytes > 60_000 and is_whole(runtime, found)
