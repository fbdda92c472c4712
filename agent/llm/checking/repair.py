"""Checks a model's answer and gives the model one chance to repair the statements that failed.

Threat: the repair round makes a false sentence look verified.

Mechanism: the repaired answer is checked like the first, and a sentence keeps its finding if it and its context are
unchanged. The repaired answer is used only if fewer statements fail and at least as many pass.
"""

from __future__ import annotations

from collections.abc import Callable

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.llm.checking.claims import ReviewCommands, verify_answer_against_evidence
from interlock.agent.llm.checking.statements import StatementChecker
from interlock.agent.llm.prompts import REPAIR_PROMPT


def check_and_repair_answer(
    text: str,
    checker: StatementChecker,
    request_repair: Callable[[str], str],
    review_commands: ReviewCommands = lambda _: {},
) -> CheckedReply:
    """Check an answer, ask the model once to repair any failures, and return the better of the two versions.

    `request_repair` sends an instruction to the model and returns its new answer, or an empty string.
    """
    first_check = verify_answer_against_evidence(text, checker, review_commands)
    if not first_check.failures:
        return first_check.reply
    repaired_text = request_repair(
        REPAIR_PROMPT.format(
            failed="\n".join(f"- {failed_text}\n  {reason}" for failed_text, reason in first_check.failures)
        )
    )
    if not repaired_text:
        return first_check.reply
    second_check = verify_answer_against_evidence(repaired_text, checker, review_commands)
    is_better = len(second_check.failures) < len(first_check.failures) and second_check.passed_count >= max(
        first_check.passed_count, 1
    )
    return second_check.reply if is_better else first_check.reply
