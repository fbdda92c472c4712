"""A checker of statements over given texts, with a reviewer who agrees to everything."""

from datetime import UTC, datetime

from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from interlock.agent.llm.checking.statements import StatementChecker
from interlock.agent.llm.checking.support import Statement, SupportFinder
from interlock.core.evidence.model import Evidence

AGREEMENT = "\n".join(f"{number} holds" for number in range(1, 20))


def create_checker(*texts, kind="document", prompts=None, diagnosis=""):
    evidence = EvidenceList()
    for number, text in enumerate(texts):
        evidence.add(
            Evidence(f"ev_{number}", "iac_grep", {}, kind, "", text, datetime(2026, 1, 1, tzinfo=UTC), "ana")
        )

    def agree(prompt):
        if prompts is not None:
            prompts.append(prompt)
        return AGREEMENT

    return StatementChecker(evidence, agree, diagnosis=diagnosis)


def list_unsupported_values(sentence, evidence):
    evidence_list = EvidenceList()
    evidence_list.add(evidence)
    (support,) = SupportFinder(evidence_list, "").find_supporting_evidence([Statement(sentence, ("E1",))])
    return [value.text for value in support.missing_values] + support.unconfirmed_values


def list_failures(answer, *texts, **options):
    return verify_answer_against_evidence(answer, create_checker(*texts, **options)).failures
