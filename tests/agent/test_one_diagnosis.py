"""Chat and `diagnose` over MCP name the same problem, cause and step in every recorded incident."""

from __future__ import annotations

from pathlib import Path

import pytest

from evals.runner import answered, opened
from interlock.surfaces.mcp.reads import build_evidence_reply
from interlock.surfaces.mcp.result_size import shorten_text
from interlock.tools.analysis.diagnose.problem import parse_problems
from interlock.tools.analysis.diagnose.sentences import describe_problem_cause, format_remedy_steps
from tests.support.database.migrated import migrated

INCIDENTS = sorted(
    file.parent for file in (Path(__file__).parents[2] / "replay" / "incidents").glob("*/replay.yaml")
)


@pytest.mark.matrix
@pytest.mark.system
@pytest.mark.parametrize("incident", INCIDENTS, ids=lambda folder: folder.name)
def test_chat_says_what_the_tool_says(incident: Path, tmp_path: Path, cache: Path) -> None:
    migrated(tmp_path / "state")
    with opened(tmp_path, incident, cache=cache) as runtime:
        every = parse_problems(runtime.call_tool("diagnose", {}).data)
        namespaces = list(dict.fromkeys(each.subject.namespace for each in every if each.is_ongoing))
        assert bool(namespaces) != str(answered(runtime, "what is wrong?")["brief"]).startswith(
            "Nothing is wrong"
        )
        for namespace in namespaces[:3]:
            evidence = runtime.call_tool("diagnose", {"namespace": namespace})
            problem = next(each for each in parse_problems(evidence.data) if each.is_ongoing)
            over_mcp = shorten_text(build_evidence_reply(evidence, {}), 10_000).text
            in_chat = str(answered(runtime, f"what is wrong in {namespace or 'the cluster'}?")["brief"])
            certain = problem.cause is not None and problem.cause.certainty != "coincident"
            for words in (problem.summary, describe_problem_cause(problem) if certain else ""):
                assert words in over_mcp and words in in_chat
            assert "Next:" not in in_chat or f"Next: {format_remedy_steps(problem)}" in in_chat
