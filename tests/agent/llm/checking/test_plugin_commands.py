"""A program's help omits its plug-ins, so it cannot refute a command that the team's pages use."""

import pytest

from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from interlock.agent.llm.commands.review import CommandReviewer
from tests.support.statement_checks import create_checker

pytestmark = pytest.mark.system
PAGE = "Look at the tree with `kubectl tree deploy api`, then run `kubectl scale deploy api --replicas=2`."


@pytest.mark.parametrize(
    ("command", "needs_repair"),
    [
        ("kubectl tree deploy web", False),
        ("kubectl tre deploy web", True),
        ("kubectl scale --replica=2", True),
    ],
)
def test_only_a_command_that_no_page_uses_goes_back_to_the_model(command, needs_repair, tmp_path):
    reviewer = CommandReviewer(reader=None, cache_dir=tmp_path)
    answer = f"```sh\n{command}\n```"

    result = verify_answer_against_evidence(answer, create_checker(PAGE), reviewer.review_commands)

    assert bool(result.failures) is needs_repair
    assert "this command may fail" in result.reply.text
