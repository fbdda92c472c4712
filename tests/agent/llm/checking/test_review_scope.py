"""The review gets each statement that is no exact copy, and a bounded share of evidence."""

from dataclasses import replace

import pytest

from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from interlock.agent.llm.checking.review_evidence import select_review_lines
from tests.support.statement_checks import create_checker, list_failures

PODS = "NAME  STATUS  NODE\nweb-1  Running  north-1\nweb-2  CrashLoopBackOff  north-2"
LOG = "feature-store loading segment 2/4"
RUNBOOK = "a.md:1 ## Old procedure (obsolete)\na.md:2 The standby takes over without data loss."


def verify_without_review(answer, text, kind):
    prompts = []
    checker = create_checker(text, kind=kind)
    checker.ask_reviewer = lambda prompt: prompts.append(prompt) or ""
    reply = verify_answer_against_evidence(answer, checker).reply
    return reply.claims[-1].verified, "\n".join(prompts)


@pytest.mark.parametrize(
    ("answer", "reviewed_text"),
    [
        ("Healthy:\n- `web-1` [E1]\n- `web-2` [E1]", "| Healthy:\n| - `web-1` [E1]\n| - `web-2` [E1]"),
        ("## Running\n\n- `web-2` on north-2 [E1]", "| ## Running"),
        ("Healthy:\n\n| name | node |\n|---|---|\n| web-2 | north-2 [E1] |", "| Healthy:"),
        ("✅ `web-2` on north-2 [E1]", "1. ✅ `web-2`"),
        ("`web-2` [E1]", "1. `web-2`"),
    ],
)
def test_a_label_or_symbol_reaches_the_reviewer_with_its_statement(answer, reviewed_text):
    is_verified, prompt = verify_without_review(answer, PODS, "table")
    assert not is_verified
    assert reviewed_text in prompt


@pytest.mark.parametrize(
    ("kind", "text", "statement", "skips_review"),
    [
        ("log", LOG, "feature-store loaded segment 2/4", False),
        ("log", LOG, f'"{LOG}"', True),
        ("document", RUNBOOK, "The standby takes over without data loss", False),
        ("document", RUNBOOK, 'a.md:2 "The standby takes over without data loss."', True),
        ("table", PODS, "`web-2` is in CrashLoopBackOff", False),
        ("table", PODS, "I restarted web-2", False),
        ("table", PODS, "web-2 CrashLoopBackOff", False),
    ],
)
def test_only_a_quotation_of_a_log_or_document_skips_the_review(kind, text, statement, skips_review):
    is_verified, prompt = verify_without_review(f"{statement} [E1].", text, kind)
    assert is_verified == skips_review
    assert bool(prompt) != skips_review


def test_the_cited_results_share_one_budget_and_the_smallest_stays_whole():
    long_text = "\n".join(f"a.tf:{number} private = true # {'x' * 270}" for number in range(1, 51))
    texts = [*[long_text] * 12, "b.tf:1 public = true"]
    answer = "\n".join(f"- The databases are private [E{number}]." for number in range(1, 14))
    prompts = []
    list_failures(answer, *texts, prompts=prompts)
    assert len(prompts[0]) < 103_000
    assert prompts[0].count("cannot confirm") >= 1
    assert "public = true\n\n" in prompts[0]


def test_a_shortened_log_keeps_its_distinct_errors():
    lines = [f"INFO copying table t{number}" for number in range(3_000)]
    lines[100:300] = [f"ERROR retry {number}" for number in range(200)]
    lines[400] = "FATAL checksum mismatch"
    evidence = create_checker(lines[0], kind="log").evidence.find_by_display_id("E1")
    review_lines = select_review_lines(
        replace(evidence, uncut="\n".join(lines)), ["The backup went through."]
    )
    assert any("FATAL checksum mismatch" in line for line in review_lines)
    assert sum("ERROR" in line for line in review_lines) == 1


def test_a_result_that_its_tool_cut_cannot_confirm_an_absence():
    evidence = create_checker(LOG, kind="log").evidence.find_by_display_id("E1")
    assert select_review_lines(replace(evidence, limits=("a remark",)), ["Nothing failed."]) == [LOG]
    assert (
        "cannot confirm" in select_review_lines(replace(evidence, omitted_lines=9), ["Nothing failed."])[-1]
    )


@pytest.mark.parametrize(
    ("line", "is_found"),
    [
        ("version=17", True),
        ('"model_version": "17"', True),
        ("version=170", False),
        ("version=17.2", False),
        ("retries=17", False),
    ],
)
def test_a_version_is_found_in_its_field(line, is_found):
    assert (list_failures("It serves v17 [E1].", line, kind="log") == []) == is_found
