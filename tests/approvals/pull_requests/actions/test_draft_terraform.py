"""A Terraform draft says its effect, with and without a plan, and a plan never lowers what it needs."""

from __future__ import annotations

import json
import subprocess

import pytest

from interlock.core.assessment.terraform import describe_resource
from interlock.core.drafts.preview import ChangePreview, TerraformCheck, UnitEffect
from interlock.core.vendor_calls import OPT_OUT_VARIABLES
from interlock.tools.iac.drafts.source_editor import PreviewingEditor
from tests.support.confined_calls import THREAD_CALLER
from tests.support.gate.drafts import EDITABLE, request_draft
from tests.tools.iac.terraform.runs import terraform, workspaces

MAIN = "apps/prod/main.tf"
DATABASE = 'resource "aws_db_instance" "%s" {\n  instance_class = "db.m6g.large"\n}\n'
SECURITY_GROUP = """\
resource "aws_security_group" "db" {
  ingress {
    from_port   = 5432
    to_port     = 5432
    protocol    = "tcp"
    cidr_blocks = ["%s"]
  }
}
"""
RELEASE = """\
variable "charts" {}
resource "helm_release" "web" {
  repository = var.charts
  namespace  = "kube-system"
  version    = "1.0.0"
}
"""
pytestmark = pytest.mark.sandbox


@pytest.fixture
def world(world_with):
    return world_with(editable=EDITABLE)


def list_sentences(change):
    assert change.state == "PROPOSED", change.note
    return [finding.format_sentence() for finding in change.card.preview.assessment.findings]


def test_renaming_a_database_says_that_it_is_deleted_unless_it_is_moved(world, forge):
    forge.push({MAIN: DATABASE % "ledger"})
    change = request_draft(world, forge, {MAIN: DATABASE % "books"})
    assert list_sentences(change) == ["Deletes the database ledger. This cannot be undone."]
    moved_block = "moved {\n  from = aws_db_instance.ledger\n  to = aws_db_instance.books\n}\n"
    assert list_sentences(request_draft(world, forge, {MAIN: DATABASE % "books" + moved_block})) == [
        "Moves aws_db_instance.ledger to aws_db_instance.books."
    ]


def build_move(source, target):
    return f"moved {{\n  from = aws_db_instance.{source}\n  to = {target}\n}}\n"


def build_books(argument):
    return (DATABASE % "books").replace("{\n", f"{{\n  {argument}\n")


BOOKS_MOVE = build_move("ledger", "aws_db_instance.books")
MODULE_MOVE = build_move("ledger", "module.store.aws_db_instance.this")
LOSING_MOVES = {
    "no target": BOOKS_MOVE,
    "count 0": build_books("count = 0") + BOOKS_MOVE,
    "missing index": build_books("count = 1") + build_move("ledger", "aws_db_instance.books[1]"),
    "no key": build_books('for_each = toset(["x"])') + BOOKS_MOVE,
    "missing module": MODULE_MOVE,
}
KEEPING_MOVES = {
    "chain": DATABASE % "books"
    + build_move("ledger", "aws_db_instance.old")
    + build_move("old", "aws_db_instance.books"),
    "last of many": DATABASE % "books"
    + "".join(build_move(f"a{number}", f"aws_db_instance.b{number}") for number in range(20))
    + BOOKS_MOVE,
    "unknown count": 'variable "size" {}\n'
    + build_books("count = var.size")
    + build_move("ledger", "aws_db_instance.books[0]"),
    "unread module": 'module "store" {\n  source = "acme/store/aws"\n}\n' + MODULE_MOVE,
}


@pytest.mark.parametrize("code", LOSING_MOVES.values(), ids=LOSING_MOVES)
def test_a_move_to_an_address_that_does_not_exist_deletes_the_database(world, forge, code):
    forge.push({MAIN: DATABASE % "ledger"})
    change = request_draft(world, forge, {MAIN: code})
    assert list_sentences(change) == ["Deletes the database ledger. This cannot be undone."]


def test_a_move_onto_another_database_deletes_the_moved_one(world, forge):
    forge.push({MAIN: DATABASE % "books" + DATABASE % "ledger"})
    change = request_draft(world, forge, {MAIN: DATABASE % "books" + BOOKS_MOVE})
    assert list_sentences(change) == ["Deletes the database ledger. This cannot be undone."]


@pytest.mark.parametrize("code", KEEPING_MOVES.values(), ids=KEEPING_MOVES)
def test_a_move_to_an_address_that_may_exist_deletes_nothing(world, forge, code):
    remote_module = 'module "other" {\n  source = "acme/store/aws"\n}\n'
    forge.push({MAIN: remote_module + DATABASE % "ledger"})
    change = request_draft(world, forge, {MAIN: remote_module + code})
    assert "Deletes" not in " ".join(list_sentences(change))


@pytest.mark.parametrize("resource_type", ["kubernetes_secret_v1", "kubernetes_secret_v2beta2"])
def test_a_resource_is_named_without_the_version_of_its_type(resource_type):
    assert describe_resource(f"{resource_type}.login") == "the secret login"


@pytest.mark.parametrize(
    ("lifecycle", "sentence"),
    [
        ("lifecycle { destroy = false }", "Stops managing the database ledger, which stays."),
        ("lifecycle { destroy = true }", "Deletes the database ledger. This cannot be undone."),
        ("", "Deletes the database ledger. This cannot be undone."),
    ],
)
def test_a_removed_block_keeps_a_database_only_if_it_says_so(world, forge, lifecycle, sentence):
    forge.push({MAIN: DATABASE % "ledger"})
    removed_block = f"removed {{\n  from = aws_db_instance.ledger\n  {lifecycle}\n}}\n"
    change = request_draft(world, forge, {MAIN: removed_block})
    assert list_sentences(change) == [sentence]
    assert sentence in change.card.findings[0].format_line()


def test_an_opened_port_is_named(world, forge):
    forge.push({MAIN: SECURITY_GROUP % "10.0.0.0/16"})
    change = request_draft(world, forge, {MAIN: SECURITY_GROUP % "0.0.0.0/0"})
    assert list_sentences(change) == ["Opens port 5432 of the security group db to the internet."]


def test_a_helm_release_is_judged_by_its_evaluated_repository_and_namespace(world, forge):
    variables = "apps/prod/terraform.tfvars"
    forge.push({MAIN: RELEASE, variables: 'charts = "https://charts.example"\n'})
    assert (
        "does not use yet"
        in request_draft(world, forge, {variables: 'charts = "https://other.example"\n'}).note
    )
    change = request_draft(world, forge, {MAIN: RELEASE.replace("1.0.0", "1.1.0")})
    assert change.card.preview.assessment.namespaces == ("", "kube-system")


@pytest.mark.parametrize(
    ("verdict", "action", "sentences"),
    [
        ("pass", "update", []),
        ("review", "update", ["Gets the verdict review from the review of its Terraform plan."]),
        ("stop", "delete", ["Deletes the database ledger. This cannot be undone."]),
    ],
)
def test_a_verdict_and_its_actions_are_enough_for_a_finding(verdict, action, sentences):
    check = TerraformCheck(is_valid=True, verdict=verdict, actions={"aws_db_instance.ledger": action})
    effect = UnitEffect(environment="prod", unit="apps", deployer="terraform", terraform=check)
    findings = ChangePreview(effects=(effect,)).complete_assessment().findings
    assert [finding.format_sentence() for finding in findings[:1]] == sentences


def test_a_real_plan_of_a_rename_needs_two_people_and_shows_nothing_of_the_state(world, forge, tmp_path):
    code = 'resource "terraform_data" "%s" {\n  input = %s\n}\n'
    folder = tmp_path / "apps" / "prod"
    folder.mkdir(parents=True)
    (folder / "main.tf").write_text(code % ("ledger", 3))
    environment = {**OPT_OUT_VARIABLES, "HOME": str(tmp_path)}
    subprocess.run(
        [terraform(), "apply", "-auto-approve"], cwd=folder, env=environment, capture_output=True, check=True
    )
    state = folder / "terraform.tfstate"
    world.editor = PreviewingEditor(workspaces(folder, workspace={"state": str(state)}), caller=THREAD_CALLER)
    forge.push({MAIN: code % ("ledger", 3)})
    update = request_draft(world, forge, {MAIN: code % ("ledger", 5)})
    assert (update.card.risk, update.card.need["quorum"]) == ("medium", 1)
    rename = request_draft(world, forge, {MAIN: code % ("books", 3)})
    assert rename.card.preview.is_complete
    assert (rename.card.risk, rename.card.need["quorum"]) == ("high", 2)
    assert world.carry_out(rename).state == "SUCCEEDED"
    assert forge.pulls[0].text.splitlines()[2].startswith("- Deletes the data ledger and creates a new one")
    resource_id = json.loads(state.read_text())["resources"][0]["instances"][0]["attributes"]["id"]
    assert resource_id not in rename.card.render_text() + forge.pulls[0].text
