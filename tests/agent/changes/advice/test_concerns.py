"""What code accepts of a model's reply."""

import json
import random
from datetime import UTC, datetime

import pytest

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.changes.advice.concerns import ConcernChecker
from interlock.agent.changes.advice.forks import may_build_fork
from interlock.core.evidence.model import Evidence
from interlock.core.redaction import Redactor
from tests.support.advice import HOSTILE_TEXT, build_reply

TEXT = '0 lines match "debug: true"\nreplicas:   0\nhost: db.prod'


def check_reply(reply, **options):
    evidence = EvidenceList()
    args = {"pattern": "debug: true"}
    evidence.add(Evidence("ev_1", "iac_grep", args, "report", "a search", TEXT, datetime.now(UTC), "ana"))
    return ConcernChecker(evidence, {}, Redactor().clean_text).check_reply(reply, **options)


@pytest.mark.parametrize(
    "quotation", ["replicas: 1", "debug: true", '"debug: true"', 'match "debug: true"', "0", ""]
)
def test_an_invented_or_echoed_quotation_is_a_problem(quotation):
    result = check_reply(build_reply(quotation, "replicas: 0"))
    assert [concern.quotation for concern in result.concerns] == ["replicas: 0"]
    assert result.problem == "the evidence lacks the quotation of 1 concern"


def test_a_correction_that_drops_its_concern_is_no_all_clear():
    for first_reply in (build_reply("invented"), "The heap is too large."):
        assert check_reply(build_reply(), min_count=check_reply(first_reply).claimed_count).problem


def test_a_fenced_reply_gives_at_most_three_concerns():
    result = check_reply(f"See {{{{ .Values }}}}:\n```json\n{build_reply(*['host: db.prod'] * 5)}\n```")
    assert (len(result.concerns), result.problem) == (3, "")


def test_a_damaged_reply_never_passes_without_its_concern():
    generator = random.Random(1)
    reply = build_reply("host: db.prod", consequence=HOSTILE_TEXT)
    for _ in range(300):
        start = generator.randrange(len(reply))
        insertion = generator.choice(["", "{", '"', "]", "\\", "\\ud800"])
        result = check_reply(reply[:start] + insertion + reply[start + generator.randrange(30) :])
        assert result.concerns or result.problem
        for concern in result.concerns:
            assert concern.quotation in TEXT
            assert concern.consequence.isprintable()
            assert "://" not in concern.consequence


@pytest.mark.parametrize(
    ("event", "is_fork"),
    [
        ({"pull_request": {"head": {"repo": {"full_name": "acme/infra"}}}}, False),
        ({"pull_request": {"head": {"repo": {"full_name": "stranger/infra"}}}}, True),
        ({"pull_request": {"head": {"repo": None}}}, True),
        ({"workflow_run": {"head_repository": {"full_name": "stranger/infra"}}}, True),
        ({"issue": {"number": 1}}, True),
        ({"ref": "refs/heads/main"}, False),
    ],
)
def test_an_event_of_github_says_whether_it_may_be_a_fork(tmp_path, event, is_fork):
    path = tmp_path / "event.json"
    path.write_text(json.dumps({"repository": {"full_name": "acme/infra"}, **event}))
    assert may_build_fork({"GITHUB_EVENT_PATH": str(path)}) == is_fork
