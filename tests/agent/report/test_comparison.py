"""Without a model, the answer leads with the comparison and keeps its suspect."""

from __future__ import annotations

import pytest
from click.testing import CliRunner

from interlock.agent.runtime import open_runtime
from interlock.core.identity import local_principal
from interlock.core.settings import Settings
from interlock.surfaces.cli.commands.ask import ask
from interlock.surfaces.cli.options import open_replay_folder
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system
QUESTION = "why are all payments in wisteria declined?"


@pytest.fixture
def open_conversation(tmp_path, cache, cleanup):
    def open_recording(name):
        runtime = cleanup.enter_context(
            open_runtime(
                Settings({"approvals": {"enabled": True, "solo": True}}),
                principal=local_principal(),
                replay=cleanup.enter_context(open_replay_folder(name)),
                state_dir=copy_installation(tmp_path / "state"),
                cache_dir=cache,
                environment={},
            )
        )
        return lambda question, **options: list(runtime.ask(question, **options))[-1].answer.model_dump(
            mode="json"
        )

    return open_recording


@pytest.mark.matrix
def test_the_difference_comes_first_and_follow_ups_keep_the_suspect(open_conversation):
    ask_question = open_conversation("issuer_declines")
    assert ask_question(QUESTION)["brief"].startswith("94 % of payments in arcades-api have been declined")
    for question in ("is acquirer healthy?", "and what should I do?", "roll back acquirer"):
        answer = ask_question(question, continued=True)
        assert "The main suspect is a change at 00:55 UTC, the acquirer rollout" in answer["brief"]
        assert [offer["label"] for offer in answer["offers"]] == ["Roll acquirer back to revision 1"]
        assert "shows more declined requests in arcades-api." in answer["offers"][0]["reason"]
        assert "unverified" not in answer["answer"]
    assert ask_question("just deployed arcades-api, a bit worried")["brief"].startswith("94 %")


def test_the_demo_ends_with_a_proposal_and_ignores_the_users_settings_and_state(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "interlock.yaml").write_text("not: [valid")
    result = CliRunner().invoke(ask, ["--demo", QUESTION], env={"XDG_STATE_HOME": str(tmp_path / "state")})
    assert result.exit_code == 0, result.output
    assert "Requested: roll back acquirer" in result.stdout
    assert "PROPOSED" in result.stdout
    assert not result.stderr
    assert [path.name for path in (tmp_path / "state/interlock").iterdir()] == ["interlock-demo"]
