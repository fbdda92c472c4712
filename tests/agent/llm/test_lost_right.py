"""A follow-up gets earlier evidence only while its asker may still read it."""

import json

import pytest

from interlock.agent.intake.model import Question
from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.agent.llm.conftest import ENVIRONMENT
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import standing_in
from tests.support.database.migrated import migrated
from tests.support.model_settings import build_agent_section


def read_then_cite(request):
    if "tools" not in request.body or "what else" in json.dumps(request.body):
        return Answer("1 holds")
    if request.results:
        return Answer(f"Ask the bank first {request.results[0].split()[0]}.")
    return Answer(call=("runbook_read", {"path": "vault.md"}))


@pytest.mark.parametrize("later_groups", [("treasury",), ()], ids=["kept", "lost"])
def test_earlier_evidence_follows_the_present_rights(tmp_path, later_groups):
    pages = tmp_path / "pages"
    pages.mkdir()
    (pages / "vault.md").write_text("# Vault\n\nAsk the bank first.\n\nThe reserve is in Zurich.\n")
    asker = Principal("local:ana", groups=("treasury",))
    with standing_in(read_then_cite) as server:
        knowledge = {"sources": [{"path": str(pages), "readers": ["treasury"]}]}
        with open_runtime(
            Settings({"agent": build_agent_section("anthropic", server.url), "knowledge": knowledge}),
            principal=asker,
            state_dir=migrated(tmp_path / "state"),
            cache_dir=tmp_path / "cache",
            environment=ENVIRONMENT | {"HOME": str(tmp_path)},
        ) as runtime:
            list(runtime.ask("how do I begin?"))
            server.requests.clear()
            list(
                runtime.ask(Question("what else?", Principal(asker.id, groups=later_groups)), continued=True)
            )
    follow_up = json.dumps(server.requests[0].body)
    assert ("Evidence of earlier answers" in follow_up) is bool(later_groups)
    assert ("Zurich" in follow_up) is bool(later_groups)
