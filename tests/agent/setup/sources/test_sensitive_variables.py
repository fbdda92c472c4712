"""No tool's result depends on the value of a variable that the code marks as sensitive."""

import json
import re

import pytest

from interlock.core.errors import InterlockError
from interlock.tools.registry import load_all_tools
from tests.support.git_files import commit_files
from tests.support.scripted_product import ANA

pytestmark = pytest.mark.system

SECRETS = ("plumtree", "walnut")
DECLARATION = 'variable "login" {\n  sensitive = true\n}\n'
MAIN = """terraform {
  backend "s3" {}
}
variable "outer" {}
variable "region" {}
locals {
  phrase = "%s"
}
module "first" {
  source = "../module"
  login  = "%s"
}
module "second" {
  source = "../module"
  login  = var.outer
}
module "third" {
  source = "../module"
  login  = local.phrase
}
resource "aws_sqs_queue" "mail" {
  name = "mail-${var.region}"
}
"""
FILES = {
    "module/variables.tf": DECLARATION,
    "prod/main.tf": MAIN,
    "prod/terraform.tfvars": 'outer = "%s"\nregion = "shown"\nsize = 1\ntier = 2\n',
    "dev.tfvars.json": '{"login": "%s", "region": "shown"}\n',
    "broken.tfvars": 'login = [\n  "%s",\nregion = "eu"\n',
    "unit/terragrunt.hcl": "inputs = {\n  login = <<-EOT\n    %s\n  EOT\n}\n",
    "json/main.tf.json": '{"variable": {"phrase": {"sensitive": true, "default": "%s"}}}\n',
    "login.md": '# Login\n\n{{< include dev.tfvars.json >}}\n\n--8<-- "dev.tfvars.json"\n',
}
RETIRED_FILES = {"old/variables.tf": DECLARATION.replace("login", "pin"), "old/a.tfvars": 'pin = "%s"\n'}
GUESS = SECRETS[0]
EDIT = {"path": "prod/terraform.tfvars", "old": '"shown"', "new": '"moved"'}
CALLS = {
    "iac_read": [{"paths": ["*"]}, {"paths": ["prod/main.tf@HEAD", "old/a.tfvars@HEAD^"], "blame": True}],
    "iac_grep": [{"pattern": "login", "context_lines": 9}, {"pattern": GUESS}, {"pattern": "pin ="}],
    "iac_search": [{"query": "login outer", "limit": 20}, {"query": GUESS}],
    "iac_history": [
        {},
        {"query": GUESS},
        {"path": "old"},
        {"path": "prod/terraform.tfvars", "start_line": 1},
    ],
    "iac_references": [{"name": "login"}, {"name": "outer", "wanted": "set"}, {"name": GUESS}],
    "iac_values": [{"setting": "login"}, {"setting": "outer"}, {"setting": "phrase"}, {"setting": "name"}],
    "iac_draft": [
        {"title": "Move", "edits": [EDIT]},
        {"title": "Guess", "edits": [{**EDIT, "old": GUESS}]},
        {"title": "Drop", "delete": ["dev.tfvars.json"]},
    ],
    "iac_review": [{"revisions": "HEAD", "code_only": True}],
    "iac_owner": [{"kind": "deployment", "name": GUESS, "namespace": "shop"}],
    "runbook_read": [{"path": "prod/terraform.tfvars"}, {"path": "login.md"}],
    "runbook_search": [{"query": "login"}, {"query": GUESS}],
}
TOOLS_THAT_NEED_A_CLUSTER = {"iac_drift"}


def insert_secret(files, secret):
    return {path: text.replace("%s", secret) for path, text in files.items()}


def open_calls(open_product, folder):
    knowledge = {"folders": [str(folder)], "use_shipped_runbooks": False, "embedder": {"provider": "none"}}
    runtime = open_product(knowledge=knowledge).runtime

    def call_tool(name, args):
        try:
            evidence = runtime.calls(ANA, "").call_tool(name, args)
        except InterlockError as error:
            return f"refused: {error.message}"
        text = "\n".join([evidence.full_text, *evidence.limits, json.dumps(evidence.data)])
        text = text.replace(str(folder), "FOLDER")
        return re.sub(r"\b[0-9a-f]{7,40}\b|\d\d:\d\d:\d\d", "_", text)

    return call_tool


def test_each_code_tool_is_called():
    names = {name for name in load_all_tools() if name.startswith("iac_")}
    assert names - CALLS.keys() == TOOLS_THAT_NEED_A_CLUSTER


def test_repositories_that_differ_only_in_a_sensitive_value_give_the_same_results(open_product, tmp_path):
    worlds = []
    for number, secret in enumerate(SECRETS):
        folder = tmp_path / str(number) / "infra"
        folder.parent.mkdir()
        commit_files(folder, insert_secret(FILES | RETIRED_FILES, secret))
        commit_files(folder, dict.fromkeys(RETIRED_FILES))
        call_tool = open_calls(open_product, folder)
        worlds.append({name: [call_tool(name, args) for args in CALLS[name]] for name in CALLS})
    assert [name for name in CALLS if worlds[0][name] != worlds[1][name]] == []
    assert [texts[0] for texts in worlds[0].values() if texts[0].startswith("refused")] == []
    assert '2 region = "shown"' in worlds[0]["iac_read"][0]
    assert "mail-shown" in worlds[0]["iac_values"][-1]
    assert "mail-moved" in worlds[0]["iac_draft"][0]


@pytest.mark.parametrize("tool", ["iac_read", "iac_search", "iac_references", "iac_history"])
def test_a_new_mark_hides_a_value_that_was_read_before(open_product, tmp_path, tool):
    folder = tmp_path / "infra"
    commit_files(folder, {"variables.tf": 'variable "login" {}\n', "prod.tfvars": 'login = "plumtree"\n'})
    assert "plumtree" in open_calls(open_product, folder)(tool, CALLS[tool][0])
    commit_files(folder, {"variables.tf": DECLARATION})
    text = open_calls(open_product, folder)(tool, CALLS[tool][0])
    assert "prod.tfvars" in text
    assert "plumtree" not in text


def test_what_only_picks_a_sensitive_value_stays_visible(open_product, tmp_path):
    call = 'module "db" {\n  login = lookup(data.vault.db.data["shown"], var.stage)\n}\n'
    commit_files(tmp_path / "infra", {"main.tf": DECLARATION + call, "prod.tfvars": 'stage = "shown"\n'})
    text = open_calls(open_product, tmp_path / "infra")("iac_read", {"paths": ["*"]})
    assert "<secret" not in text
    assert 'stage = "shown"' in text


FIREWALL = """variable "office" {
  default = "10.0.0.0/8"
}
variable "partner" {
  %s
  default = "0.0.0.0/0"
}
resource "aws_security_group_rule" "db" {
  type        = "ingress"
  from_port   = 5432
  to_port     = 5432
  protocol    = "tcp"
  cidr_blocks = [var.office]
}
"""


@pytest.mark.parametrize("mark", ["", "sensitive = true"])
def test_a_mark_does_not_improve_the_verdict_of_a_draft(open_product, tmp_path, mark):
    commit_files(tmp_path / "infra", {"main.tf": FIREWALL % mark})
    edit = {"path": "main.tf", "old": "[var.office]", "new": "[var.partner]"}
    text = open_calls(open_product, tmp_path / "infra")("iac_draft", {"title": "Open", "edits": [edit]})
    assert '"level": "stop"' in text
    assert ("0.0.0.0/0" in text) is not bool(mark)


def test_a_later_mark_hides_a_value_in_an_earlier_change(open_product, tmp_path):
    folder = tmp_path / "infra"
    commit_files(folder, {"variables.tf": 'variable "login" {}\n'})
    commit_files(folder, {"prod.tfvars": 'login = "plumtree"\n'})
    commit_files(folder, {"variables.tf": DECLARATION})
    arguments = {"change": "HEAD~2..HEAD~1", "paths": ["head/prod.tfvars"]}
    text = open_calls(open_product, folder)("iac_read", arguments)
    assert "login = " in text
    assert "plumtree" not in text


@pytest.mark.parametrize("removed_paths", [list(RETIRED_FILES), ["old/a.tfvars"]])
def test_a_revert_does_not_show_a_removed_sensitive_value(open_product, tmp_path, removed_paths):
    folder = tmp_path / "infra"
    commit_files(folder, insert_secret(RETIRED_FILES, "plumtree") | {"main.tf": 'variable "size" {}\n'})
    commit_files(folder, dict.fromkeys(removed_paths))
    commit_files(folder, dict.fromkeys(RETIRED_FILES.keys() - removed_paths) | {"README.md": "Retired.\n"})
    text = open_calls(open_product, folder)("iac_draft", {"title": "Restore", "revert": "HEAD^"})
    assert text.startswith("refused: the revert would restore a secret")
