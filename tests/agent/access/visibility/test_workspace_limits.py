"""A repository's `readers` and `exclude` also hold for its Terraform workspaces."""

from __future__ import annotations

import json
import random
import re

import pytest

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.core.errors import InterlockError
from tests.support.git_files import commit_files, run_git
from tests.support.scripted_product import ANA, BO, CY
from tests.tools.iac.terraform.planned import change
from tests.tools.iac.terraform.runs import terraform

TOOLS = ("terraform_plan", "terraform_review", "terraform_validate", "terragrunt_units")
FIREWALL = """resource "terraform_data" "firewall" {
  for_each = toset([%s])
  input    = { ingress = [{ from_port = 5432, to_port = 5432, protocol = "tcp", cidr_blocks = ["0.0.0.0/0"] }] }
}
output "owner" { value = %s }
"""
WITHOUT_VAULT = {"exclude": ["vault/", "private.*"]}
VAULT = {"folder": "vault", "readers": ["sre"]}


@pytest.fixture
def open_infra(open_product, tmp_path):
    """Opens the product with these sources of one repository, whose workspace `prod` has a saved plan."""
    root = tmp_path / "infra"

    def open_with_sources(*sources, files=None, word="tulip", names=("prod", "other")):
        for path, text in {"app/main.tf": "", "vault/owner.txt": word, **(files or {})}.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        after = {"acl": "public-read", "owner": word, "tags": {word: "x"}}
        entry = change(f'aws_s3_bucket.site["{word}"]', "update", {"acl": "private"}, after)
        plan_path = tmp_path / "plan.json"
        plan_path.write_text(json.dumps({"format_version": "1.2", "resource_changes": [entry]}))
        workspaces = {
            "prod": {"path": str(root / "app"), "root": str(root), "plan": str(plan_path)},
            "other": {"plan": str(plan_path)},
        }
        entries = [source if "git" in source else {"path": str(root), **source} for source in sources]
        return open_product(
            knowledge={"sources": entries, "use_shipped_runbooks": False},
            terraform={"workspaces": {name: workspaces[name] for name in names}},
        )

    return open_with_sources


def read_shown_text(product, user, tool, **args):
    """Return all that the user gets, without times."""
    progress_lines = []
    runner = product.runtime.calls(user, "", tell=progress_lines.append)
    try:
        evidence = runner.call_tool(tool, {"workspace": "prod", **args})
        text = f"{evidence.text} {evidence.data} {evidence.limits} {evidence.locators} {progress_lines}"
    except InterlockError as error:
        text = f"{type(error).__name__}: {error.format_with_hint()} {progress_lines}"
    return re.sub(r"\d{4}-\d\d-\d\d[T ][\d:]+|'digest': '\w+'", "", text)


def generate_words(seed):
    generator = random.Random(seed)
    return ["".join(generator.choices("bdgkmpz", k=generator.randint(6, 12))) for _ in range(2)]


@pytest.mark.parametrize("tool", TOOLS)
def test_a_workspace_of_a_closed_repository_is_like_no_such_workspace(open_infra, tool):
    closed_text = read_shown_text(open_infra({"readers": ["sre"]}), BO, tool)
    assert closed_text == read_shown_text(open_infra(names=["other"]), BO, tool)
    assert closed_text.startswith("UnknownName")


def test_a_git_source_closes_the_workspaces_in_its_clones(open_infra, tmp_path):
    commit_files(tmp_path / "infra", {"app/main.tf": ""})
    run_git(tmp_path / "infra", "remote", "add", "origin", "ssh://git@127.0.0.1:2/acme/infra.git")
    product = open_infra({"git": "https://127.0.0.1:1/acme/infra", "readers": ["sre"]})
    assert read_shown_text(product, BO, "terraform_review").startswith("UnknownName")
    assert read_shown_text(product, CY, "terraform_review").startswith("[STOP]")


def test_an_excluded_file_changes_no_text_of_a_saved_plan_and_no_verdict(open_infra):
    for word in generate_words(1):
        assert word in read_shown_text(open_infra(WITHOUT_VAULT, VAULT, word=word), CY, "terraform_review")
    texts = {
        read_shown_text(open_infra(WITHOUT_VAULT, VAULT, word=word), BO, "terraform_review")
        for word in generate_words(1)
    }
    [text] = texts
    assert text.startswith("[STOP]") and "values are withheld" in text


def test_an_excluded_file_changes_no_text_of_terragrunt_units(open_infra):
    unit = 'include "root" { path = "../private.hcl" }\ninputs = { size = 3 }\n'
    texts = set()
    for word in generate_words(2):
        files = {
            "app/terragrunt.hcl": unit,
            "private.hcl": f'inputs = {{ owner = "{word}" }}\n',
            f"vault/{word}/terragrunt.hcl": "inputs = {}\n",
        }
        assert word in read_shown_text(open_infra({}, files=files), BO, "terragrunt_units")
        texts.add(read_shown_text(open_infra(WITHOUT_VAULT, files=files), BO, "terragrunt_units"))
    [text] = texts
    assert "size = 3" in text and "left out" in text


@pytest.mark.parametrize(
    ("before", "after", "readers"),
    [
        pytest.param([{}], [{}], [BO, CY], id="open"),
        pytest.param([{"readers": ["sre"]}], [{"readers": ["sre"]}], [CY], id="closed"),
        pytest.param([WITHOUT_VAULT], [WITHOUT_VAULT], [BO, CY], id="withheld"),
        pytest.param([WITHOUT_VAULT, VAULT], [WITHOUT_VAULT, VAULT], [CY], id="partly closed"),
        pytest.param([WITHOUT_VAULT, VAULT], [WITHOUT_VAULT], [], id="no longer shared"),
        pytest.param([{}], [WITHOUT_VAULT], [], id="excluded later"),
    ],
)
def test_a_stored_review_is_shown_to_todays_readers_of_all_that_it_can_quote(
    open_infra, before, after, readers
):
    call = ("terraform_review", {"workspace": "prod"})
    answer = open_infra(*before).ask_question(user=ANA, call=call).answer
    calls = [record for record in answer.calls if record.tool == "terraform_review"]
    runtime = open_infra(*after).runtime
    assert calls
    assert [user for user in (BO, CY) if can_all_see_call_results(runtime, [user], calls)] == readers


@pytest.mark.sandbox
@pytest.mark.parametrize(
    ("tool", "files", "opening"),
    [
        pytest.param(
            "terraform_plan",
            {"app/main.tf": FIREWALL % (('try(file("../${"vau"}lt/owner.txt"), "none")',) * 2)},
            "[STOP]",
            id="read file",
        ),
        pytest.param(
            "terraform_plan",
            {"app/private.tf": (FIREWALL % ('"WORD"', '"WORD"')).replace("firewall", "WORD")},
            "[STOP]",
            id="code",
        ),
        pytest.param(
            "terraform_plan",
            {"app/main.tf": 'output "n" { value = tonumber(file("../vault/owner.txt")) }\n'},
            "InterlockError",
            id="error",
        ),
        pytest.param(
            "terraform_validate",
            {"app/private.tf": 'output "n" { value = var.WORD }\n'},
            "the code of prod is not valid",
            id="validation",
        ),
    ],
)
def test_an_excluded_file_changes_no_text_of_a_run_and_no_verdict(open_infra, tool, files, opening):
    terraform()
    texts = set()
    for word in generate_words(3):
        world_files = {path: text.replace("WORD", word) for path, text in files.items()}
        texts.add(read_shown_text(open_infra(WITHOUT_VAULT, files=world_files, word=word), BO, tool))
    [text] = texts
    assert text.startswith(opening) and "withheld" in text
    assert word in read_shown_text(open_infra({}, files=world_files, word=word), BO, tool)


@pytest.mark.sandbox
def test_a_plan_that_reads_no_excluded_file_keeps_its_values(open_infra):
    terraform()
    product = open_infra(WITHOUT_VAULT, files={"app/main.tf": FIREWALL % ('"a"', '"ops-team"')})
    text = read_shown_text(product, BO, "terraform_plan")
    assert "port 5432" in text and "ops-team" in text and "withheld" not in text
