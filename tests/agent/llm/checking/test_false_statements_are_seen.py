"""A false statement reaches the reviewer with the line that refutes it, or is marked if there is no reviewer."""

import pytest

from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from tests.support.statement_checks import create_checker, list_failures

NAME_CODE = """\
main.tf:1 name = "pg-orders-${var.env}"
main.tf:2 name = "logs-${var.env}-${var.region}"
qa.tfvars:1 env = "qa"
qa.tfvars:2 region = "weu"
qa.tfvars:3 # env = "dev"
qa.tfvars:4 owner = "billing\""""
SETTINGS = """\
a.tf:1 resource "aws_db_instance" "kale" {
a.tf:2   storage_encrypted = true
a.tf:3 }
a.tf:4 resource "aws_db_instance" "maple" {
a.tf:5   # force_destroy = true
a.tf:6 }
b.yaml:1 - name: FLAG_OLIVE
b.yaml:2   value: "false"
b.yaml:3 redis:
b.yaml:4   enabled: true
b.yaml:5 backup:
b.yaml:6   schedule: daily
c.tf:1 /*
c.tf:2 versioning = true
c.tf:3 */"""


def format_databases(protections):
    lines = []
    for index, protection in enumerate(protections):
        lines += [
            f'resource "aws_db_instance" "db{index}" {{',
            f'  identifier = "shop-r{index}"',
            '  engine = "postgres"',
            '  instance_class = "db.t3.small"',
            f"  deletion_protection = {protection}",
            "}",
        ]
    return "\n".join(f"many.tf:{number} {line}" for number, line in enumerate(lines, 1))


def collect_prompts(answer, text, **options):
    prompts = []
    list_failures(answer, text, prompts=prompts, **options)
    return prompts


@pytest.mark.parametrize(
    "statement",
    [
        "`shop-r17` has deletion protection",
        "`shop-r17` has `deletion_protection = true`",
        "The databases have `deletion_protection = true`",
        "The databases are safe from accidents",
        "There isn't a database without deletion protection",
    ],
)
def test_the_reviewer_gets_the_one_line_that_differs(statement):
    text = format_databases(["true"] * 17 + ["false"] + ["true"] * 12)
    (prompt,) = collect_prompts(f"{statement} [E1].", text)
    assert "deletion_protection = false" in prompt
    assert "are not shown" not in prompt


@pytest.mark.parametrize("name", ["shop-r17", "db117"])
def test_a_long_file_gives_the_named_block_and_says_what_it_cannot_confirm(name):
    protections = ["true"] * 600
    protections[int(name.lstrip("shop-rdb"))] = "false"
    (prompt,) = collect_prompts(f"`{name}` is safe from accidents [E1].", format_databases(protections))
    assert "deletion_protection = false" in prompt
    assert "cannot confirm" in prompt
    assert "shop-r560" not in prompt


@pytest.mark.parametrize(
    ("answer", "is_verified"),
    [
        ("`maple` has encrypted storage", False),
        ("`maple` has `storage_encrypted = true`", False),
        ("For `maple`:\n- `storage_encrypted = true`", False),
        ("`force_destroy = true`", False),
        ("`# force_destroy = true`", False),
        ("`versioning = true`", False),
        ("`FLAG_OLIVE` is `true`", False),
        ("`backup` is enabled", False),
        ("`storage_encrypted = true`", True),
        ('It is set:\n- a.tf:2 "storage_encrypted = true"', True),
    ],
)
@pytest.mark.parametrize("kind", ["document", "object", "report"])
def test_without_a_review_only_a_copy_of_an_active_line_is_verified(kind, answer, is_verified):
    checker = create_checker(SETTINGS, kind=kind)
    checker.ask_reviewer = lambda _: ""
    reply = verify_answer_against_evidence(f"{answer} [E1].", checker).reply
    assert reply.claims[-1].verified == is_verified


def test_a_sentence_after_a_changed_one_is_reviewed_again():
    prompts = []
    checker = create_checker("media\nlogs", prompts=prompts)
    for bucket in ("media", "logs"):
        answer = f"Take `{bucket}` first [E1]. Look closely [E1]. It keeps old versions [E1].\n\nThat is all."
        verify_answer_against_evidence(answer, checker)
    assert "3. It keeps old versions" in prompts[1]
    assert ". That is all" not in prompts[1]


@pytest.mark.parametrize(("review", "is_marked"), [("1 holds\n2 advice\nV1 proposed", False), ("", True)])
def test_only_a_review_exempts_the_number_of_a_heading(review, is_marked):
    checker = create_checker("bucket = logs")
    checker.ask_reviewer = lambda _: review
    answer = "The bucket is `logs` [E1].\n\n## Rollout in 30 minutes"
    assert ("unverified" in verify_answer_against_evidence(answer, checker).reply.text) == is_marked


def test_the_reviewer_gets_the_one_row_that_differs():
    rows = [f"shop-{index}  postgres  {'no' if index == 70 else 'yes'}" for index in range(150)]
    text = "\n".join(["NAME  ENGINE  ENCRYPTED", *rows])
    (prompt,) = collect_prompts("Storage is always encrypted [E1].", text, kind="table")
    assert "shop-70  postgres  no" in prompt


@pytest.mark.parametrize("value", ["false", '"Disabled"', "off", "0", "null", "[]", "true"])
@pytest.mark.parametrize(
    ("kind", "template"),
    [
        ("log", "shop-r0 deletionProtection={}"),
        ("table", "NAME  DELETION_PROTECTION\nshop-r0  {}"),
    ],
)
def test_without_a_review_the_words_of_a_setting_verify_nothing(kind, template, value):
    checker = create_checker(template.format(value), kind=kind)
    checker.ask_reviewer = lambda _: ""
    result = verify_answer_against_evidence("`shop-r0` has deletion protection [E1].", checker)
    assert not result.reply.claims[0].verified


@pytest.mark.parametrize(
    "template",
    [
        "In {}:\n\n- Backups last a roomy 35 days [E1].",
        "## {}\n\nSome notes:\n\nBackups last a roomy 35 days [E1].",
        "**{}**\n\nIt is fine.\n\nBackups last a roomy 35 days [E1].",
        "- {}\n  - It is fine.\n  - Backups last a roomy 35 days [E1].",
        "This is {}.\n\n| backups last | days |\n|---|---|\n| a roomy | 35 [E1] |",
    ],
)
def test_a_statement_under_another_lead_in_is_reviewed_again(template):
    prompts = []
    checker = create_checker("retention = 35", prompts=prompts)
    for environment in ("prod", "prod", "qa"):
        verify_answer_against_evidence(template.format(environment), checker)
    assert len(prompts) == 2
    assert "roomy" in prompts[1] and "qa" in prompts[1]


def test_a_new_lead_in_does_not_clear_a_refused_statement_if_the_review_fails():
    replies = iter(["1 no: it is off", ""])
    checker = create_checker("public_access = false")
    checker.ask_reviewer = lambda _: next(replies)
    for heading in ("Access", "Network"):
        assert verify_answer_against_evidence(f"## {heading}\n\nAnyone can connect [E1].", checker).failures


@pytest.mark.parametrize(
    ("value", "review", "is_marked"),
    [
        ("`pg-orders-qa`", "1 holds\nV1 built", False),
        ("`pg-orders-qa`", "1 no: another name\nV1 built", True),
        ("`pg-orders-dev`", "1 holds", True),
        ("`pg-orders-dev`", "", True),
        ("4711", "1 holds\nV1 built", True),
    ],
)
def test_only_the_reviewer_accepts_a_name_that_code_builds_and_never_a_number(value, review, is_marked):
    checker = create_checker(NAME_CODE)
    checker.ask_reviewer = lambda _: review
    reply = verify_answer_against_evidence(f"It is {value} [E1].", checker).reply
    assert ("unverified" in reply.text) == is_marked
    assert not reply.claims[0].verified
