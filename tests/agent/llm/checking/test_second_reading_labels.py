"""The reviewer may quote other words for a value, and may label a range of items that state no fact."""

import pytest

from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from tests.support.statement_checks import create_checker

GENERAL_ANSWER = "Use gp3 volumes. They start at 3,000 IOPS. Your disk db-7 is full."


def check_answer(answer, review, *texts):
    checker = create_checker(*texts)
    checker.ask_reviewer = lambda _: review
    return verify_answer_against_evidence(answer, checker)


@pytest.mark.parametrize(
    ("review", "passes"),
    [
        ("1 holds\nV1 same: `rows=1200000`", True),
        ('1 holds\nV1 same: "1200000"', True),
        ("1 holds\nV1 same: 1.2 million", False),
        ("1 holds\nV1 same", False),
        ("1 holds\nV1 same: ...", False),
        ("1 holds\nV1 same: uncited", False),
        ("1 no: another table\nV1 same: 1200000", False),
        ("1 holds", False),
    ],
)
def test_other_words_pass_only_with_a_quotation_of_the_cited_evidence(review, passes):
    result = check_answer("It has 1.2 million rows [E1].", review, "rows=1200000", "uncited")
    assert (not result.failures) == passes
    assert not result.reply.claims[0].verified


@pytest.mark.parametrize(
    "review",
    [
        "1-2 advice\n3 no\nV1-V4 general",
        "1-3 advice\n3 no: nothing was read\nV1-V4 general",
        "1-3 advice\nV1-V3 general\nV4 observed",
        "1-2 advice\n3 holds\nV1-V4 general",
        "1-2 advice\nV1-V4 general",
        "1-3 advice\nV1-V3 general\nV4 same: db-7",
    ],
)
def test_a_range_labels_general_knowledge_and_a_claim_without_evidence_is_still_marked(review):
    assert [text for text, _ in check_answer(GENERAL_ANSWER, review).failures] == ["Your disk db-7 is full."]


def test_a_range_confirms_no_fact():
    claims = check_answer("It is on [E1]. It is old [E1].", "1-2 holds", "enabled = true").reply.claims
    assert not any(claim.verified for claim in claims)


@pytest.mark.parametrize("texts", [(), ("enabled = true",)])
def test_ranges_are_offered_only_if_nothing_was_read(texts):
    prompts = []
    verify_answer_against_evidence(GENERAL_ANSWER, create_checker(*texts, prompts=prompts))
    assert ("1-9 advice" in prompts[0]) == (not texts)


def test_a_quotation_may_come_from_evidence_that_another_statement_cites():
    answer = "Nothing is locked [E1].\n\nThe pools are old [E2]. Step 47 waits [E1]."
    review = "1 holds\n2 holds\n3 holds\nV1 same: 47. Renew the pools"
    assert not check_answer(answer, review, "locks: none", "47. Renew the pools").failures
