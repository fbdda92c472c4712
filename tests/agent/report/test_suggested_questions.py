"""The questions that the README, the manual and `replay list` suggest get no false all-clear."""

import re

import pytest

from evals.lab.all_clears import classify_answer
from evals.product import Product
from interlock.replay.manifest import Replay
from interlock.surfaces.cli.options import list_shipped_replays, open_replay_folder

pytestmark = pytest.mark.system
COMMAND_PATTERN = re.compile(r"interlock ask --replay (\w+) '([^']+)'")
DEMO_RECORDING = "issuer_declines"
RECOVERED_RECORDING = "session_lookups"


def list_documented_questions(repo_root, recording):
    pages = [repo_root / "README.md", *(repo_root / "docs").rglob("*.md")]
    commands = COMMAND_PATTERN.findall("\n".join(page.read_text() for page in pages))
    return {question for name, question in commands if name == recording}


@pytest.mark.matrix
@pytest.mark.parametrize("recording", [folder.name for folder in list_shipped_replays()])
def test_no_suggested_question_denies_the_recorded_incident(repo_root, recording):
    questions = list_documented_questions(repo_root, recording)
    with open_replay_folder(recording) as folder, Product().asker(replay=folder) as ask_questions:
        (overview,) = ask_questions(["what is broken?"])
        if recording == RECOVERED_RECORDING:
            assert "was killed for memory" in overview["brief"]
            return
        assert classify_answer(overview) == "alarm", overview["brief"]
        namespace = re.search(r" ([\w-]+)/", " ".join(overview["about"]))[1]
        questions |= {f"what is wrong in namespace {namespace}?", Replay.load(folder).question}
        for question in sorted(filter(None, questions)):
            (answer,) = ask_questions([question])
            assert classify_answer(answer) == "alarm", (question, answer["brief"])


@pytest.mark.matrix
def test_the_declined_payments_lead_at_any_point_of_a_conversation():
    questions = ["what is broken?", *["list the namespaces"] * 2, "what should I do now?"]
    with open_replay_folder(DEMO_RECORDING) as folder:
        overview, *_, advice, namespace_answer = Product().ask(
            *questions, "what is wrong in namespace wisteria?", replay=folder
        )
    for answer in (overview, advice, namespace_answer):
        assert answer["brief"].startswith("94 % of payments in arcades-api have been declined")
