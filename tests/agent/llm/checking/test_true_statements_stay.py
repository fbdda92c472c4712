"""The check keeps what cited code gives, refuses its false twin, and sends the reviewer only what is in doubt."""

import pytest

from interlock.agent.llm.checking.repair import check_and_repair_answer
from tests.support.statement_checks import create_checker, list_failures

TEMPLATES = """\
db.tf:3 name = "${var.product}-${var.component}-${var.env}"
db.tf:4 host = "${local.prefix}.${var.zone}"
db.tf:5 prefix = "${var.product}-gw"
job.yaml:8 name: {{ .Values.product }}-backup-{{ .Values.env | lower }}"""
VALUES = """\
vars.tf:1 variable "product" {
vars.tf:2   default = "ledger"
stg.tfvars:1 component = "store"
stg.tfvars:2 zone = "weu"
stg.tfvars:3 owner = "finance\""""
COMMENT = """\
db.tf:10 # Keep the old disk until
db.tf:11 # the audit has ended.
db.tf:40 # Nobody reads it."""


@pytest.mark.parametrize(
    ("true_text", "false_text"),
    [
        ("commented-out", "ledger-out"),
        ('"the old disk until the audit has ended"', '"the audit has ended. Nobody reads it"'),
    ],
)
def test_a_true_value_passes_and_its_twin_fails_although_the_reviewer_agrees(true_text, false_text):
    evidence = (TEMPLATES, VALUES, COMMENT)
    assert not list_failures(f"It is {true_text} [E1, E2, E3].", *evidence)
    assert list_failures(f"It is {false_text} [E1, E2, E3].", *evidence)


def test_a_quotation_does_not_join_two_log_lines():
    assert list_failures(
        'It logs "failed to start" [E1].', "backup failed\nto start, press enter", kind="log"
    )


@pytest.mark.parametrize(
    "template",
    [
        "It runs here [E1].\n\n| name | size |\n|---|---|\n| web | 512 |\n\n[E2, E3]",
        "- It has 512.\n\n- It runs here.\n\n[E1, E2, E3]",
    ],
)
def test_the_citation_after_a_table_or_list_counts_in_full(template):
    assert not list_failures(template, "web runs here", "nothing", "capacity: 512")


@pytest.mark.parametrize("diagnosis", ["", "The disk is full."])
def test_after_a_repair_only_the_changed_statement_is_judged(diagnosis):
    answer = "Auditors insist on it [E1]. That suits us [E1]. Its size is a roomy {} [E2]."
    prompts = []
    checker = create_checker(COMMENT, "disk: 512Gi", prompts=prompts, diagnosis=diagnosis)
    reply = check_and_repair_answer(answer.format("9Gi"), checker, lambda _: answer.format("512Gi"))
    assert "unverified" not in reply.text
    assert "\n1. Its size" in prompts[1] and "\n2. " not in prompts[1]
