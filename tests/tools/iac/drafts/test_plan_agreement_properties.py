"""With plans of real OpenTofu: a wrong plan gives no better news than none, and the right plan agrees."""

from __future__ import annotations

import random
import shutil
import subprocess

import pytest

from evals.runner import opened
from interlock.core.settings import Settings
from interlock.index.git import repository_of
from interlock.tools.iac.drafts.review.report import ChangeReview
from tests.support.database.migrated import migrated
from tests.support.git_files import commit_files, run_git
from tests.support.team_plans import CODE, build_plan, post_plan
from tests.tools.iac.terraform.runs import program

pytestmark = pytest.mark.system
SEED = 104
SECRET = "correct-horse-battery"
ROOT = """
variable "env" {}
variable "zone" {}
variable "password" {
  sensitive = true
  default   = "%(secret)s"
}
resource "terraform_data" "db" {
  input            = "orders-${var.env}"
  triggers_replace = var.zone
}
resource "terraform_data" "tag" { input = { label = "%(label)s", owners = ["b", "a"], folder = path.module } }
resource "terraform_data" "worker" {
  count = %(count)s
  input = [{ number = count.index, tag = terraform_data.tag.id }]
}
resource "terraform_data" "login" { input = "${var.password}%(suffix)s" }
resource "terraform_data" "%(name)s" { input = "${terraform_data.db.id}%(disk)s" }
resource "terraform_data" "reader" { input = terraform_data.%(name)s.id }
resource "terraform_data" "link" { input = "${terraform_data.db.id}%(link)s" }
resource "terraform_data" "scaled" {
  input = %(size)s
  lifecycle { ignore_changes = [input] }
}
module "queue" {
  source   = "./queue"
  for_each = toset(%(queues)s)
  name     = "${each.key}%(queue)s"
}
locals {
  db_id  = terraform_data.db.id
  region = "%(region)s"
}
resource "terraform_data" "engine" { triggers_replace = "%(engine)s" }
resource "terraform_data" "service" { input = { db = %(db)s, replicas = %(replicas)s } }
resource "terraform_data" "store" { triggers_replace = "${terraform_data.db.id}-${local.region}" }
resource "terraform_data" "topic" { for_each = toset(["a", "b"]) }
%(alarm)s
%(blocks)s
"""
ALARM = 'resource "terraform_data" "alarm" {\n  for_each = %s\n  triggers_replace = %s\n}'
MODULE = """
variable "name" {}
resource "terraform_data" "this" { input = jsonencode({ name = var.name, folder = path.module }) }
"""
BASE = {"label": "x", "count": 1, "suffix": "", "name": "old", "link": "", "size": 1, "queue": ""}
BASE |= {"queues": '["a"]', "blocks": "", "secret": SECRET, "engine": 15, "region": "a", "disk": ""}
BASE |= {"db": "terraform_data.db.id", "replicas": 1, "alarm": ALARM % ("terraform_data.topic", 1)}
MOVE = "moved {\n  from = terraform_data.old\n  to = terraform_data.new\n}\n"
IMPORT = 'import {\n  to = terraform_data.found\n  id = "1"\n}\nresource "terraform_data" "found" {}\n'
VISIBLE_EDITS = [
    {"label": "y"},
    {"count": 2},
    {"suffix": "!"},
    {"name": "new"},
    {"link": "/b"},
    {"queue": "-fifo"},
    {"queues": '["a", "b"]'},
    {"blocks": IMPORT},
]
ALL_EDITS = {"size": 2} | {name: value for edit in VISIBLE_EDITS for name, value in edit.items()}
SAMPLED_EDITS = random.Random(SEED).sample(VISIBLE_EDITS, len(VISIBLE_EDITS))
LATER_EDITS = {
    "a constant under a chained for_each": {"alarm": ALARM % ("terraform_data.topic", 2)},
    "an unknown value under a chained for_each": {"alarm": ALARM % ("terraform_data.topic", "each.value.id")},
    "a chained for_each": {"alarm": ALARM % ('{ a = terraform_data.topic["a"] }', 1)},
    "the removal of a chained for_each": {"alarm": ""},
    "a local in an unknown value": {"region": "b"},
    "an unknown value of the moved resource": {"disk": "/b"},
    "another reference": {"db": "terraform_data.tag.id"},
    "the removal of the move": {"move": ""},
}
EDITS_WITHOUT_EFFECT = [
    {"replicas": 'var.env == "dev" ? 3 : 1'},
    {"db": "local.db_id"},
    {"name": "new"},
]


class Team:
    """A clone with applied states of dev and prod. Each change starts at the same base."""

    def __init__(self, folder):
        self.folder = folder
        self.clone = folder / "infra"
        files = {f"app/{name}.tfvars": f'env = "{name}"\nzone = "a"\n' for name in ("dev", "prod")}
        files |= {"app/main.tf": ROOT % BASE, "app/queue/main.tf": MODULE}
        commit_files(self.clone, {**files, ".gitignore": ".terraform/\n*override.tf\n*.auto.tfvars\n"})
        self.base = repository_of(self.clone).commit
        self.run_tofu("init")
        self.apply("dev", "dev")
        self.apply("prod", "prod")
        self.base_plan = self.plan()
        migrated(folder / "state")

    def run_tofu(self, *args):
        environment = {"HOME": str(self.folder), "CHECKPOINT_DISABLE": "1", "GOGC": "400"}
        command = [program("tofu"), f"-chdir={self.clone}/app", *args]
        return subprocess.run(command, env=environment, check=True, capture_output=True).stdout

    def apply(self, state, variables):
        self.run_tofu(
            "apply", "-auto-approve", f"-state={self.folder}/{state}.tf", f"-var-file={variables}.tfvars"
        )

    def plan(self, *flags, state="prod", variables="prod"):
        inputs = (f"-state={self.folder}/{state}.tf", f"-var-file={variables}.tfvars")
        self.run_tofu("plan", *inputs, f"-out={self.folder}/plan.bin", *flags)
        return self.run_tofu("show", "-json", f"{self.folder}/plan.bin")

    def change(self, edit, zone="a"):
        values = BASE | edit
        code = ROOT % values + (values.get("move", MOVE) if values["name"] == "new" else "")
        run_git(self.clone, "reset", "-q", "--hard", self.base)
        commit_files(self.clone, {"app/main.tf": code, "app/prod.tfvars": f'env = "prod"\nzone = "{zone}"\n'})

    def review(self, plan=None, route="saved"):
        """Return the review, and its check of prod."""
        head = repository_of(self.clone).commit
        routes = {
            "saved": {"plan": f"{self.folder}/{{commit}}.json"},
            "posted": {"posted_by": ["svc:ben"]},
            "own": {"state": f"{self.folder}/prod.tf"},
        }
        workspace = {"path": f"{self.clone}/app", "var_files": ["prod.tfvars"], **routes[route]}
        settings = Settings({"terraform": {"binary": program("tofu"), "workspaces": {"prod": workspace}}})
        (self.folder / f"{head}.json").unlink(missing_ok=True)
        with opened(self.folder, knowledge=[self.clone], settings=settings) as runtime:
            if plan and route == "posted":
                post_plan(runtime, "prod", head, plan)
            elif plan:
                (self.folder / f"{head}.json").write_bytes(plan)
            review = runtime.call_tool("iac_review", {"revisions": "HEAD"}).parse_data(ChangeReview)
        checks = {effect.environment: effect.terraform for effect in review.preview.effects}
        return review, checks["prod"]


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    return Team(tmp_path_factory.mktemp("team"))


def test_no_wrong_plan_of_a_replacement_gives_better_news_than_no_plan(team):
    team.change({}, zone="b")
    shutil.copy(team.folder / "dev.tf", team.folder / "ahead.tf")
    team.run_tofu("apply", "-auto-approve", f"-state={team.folder}/ahead.tf", "-var=env=dev", "-var=zone=b")
    wrong_plans = {
        "of dev": team.plan(state="dev", variables="dev"),
        "of a state that has the new zone": team.plan(state="ahead"),
        "of an empty state": team.plan(state="empty"),
        "of an older commit": team.base_plan,
        "of a target": team.plan("-target=terraform_data.tag"),
        "with other variables": team.plan(variables="dev"),
    }
    review, check = team.review()
    assert review.verdict == "incomplete"
    assert not check.actions
    generator = random.Random(SEED)
    for name, plan in wrong_plans.items():
        review, check = team.review(plan, generator.choice(["saved", "posted"]))
        assert not check.is_planned, name
        assert review.verdict != "pass", name
        assert "closes no gap" in check.origins[0], name
        assert "create" not in check.actions.values(), name


@pytest.mark.matrix(keep=3)
@pytest.mark.parametrize("seed", range(len(SAMPLED_EDITS)))
def test_the_plan_of_the_base_never_stands_for_a_change(team, seed):
    team.change(SAMPLED_EDITS[seed])
    review, check = team.review(team.base_plan)
    assert not check.is_planned
    assert SECRET not in review.model_dump_json()


def test_no_plan_of_an_environment_that_is_ahead_stands_for_a_promotion(team):
    team.change({"engine": 16})
    shutil.copy(team.folder / "dev.tf", team.folder / "promoted.tf")
    team.apply("promoted", "dev")
    other_state_plan = team.plan(state="promoted")
    code_path = team.clone / "app/main.tf"
    code_path.write_text(code_path.read_text().replace("${var.env}", "dev"))
    other_root_plan = team.plan(state="promoted")
    team.change({"engine": 16})
    assert not team.review(other_state_plan)[1].is_planned
    assert not team.review(other_root_plan, "posted")[1].is_planned


@pytest.fixture(scope="module")
def plan_of_move(team):
    team.change({"name": "new"})
    return team.plan()


@pytest.mark.matrix(keep=3)
@pytest.mark.parametrize("seed", range(len(LATER_EDITS)))
def test_the_plan_of_a_move_never_stands_for_a_later_commit(team, plan_of_move, seed):
    name = random.Random(SEED).sample(list(LATER_EDITS), len(LATER_EDITS))[seed]
    team.change({"name": "new"} | LATER_EDITS[name])
    assert not team.review(plan_of_move)[1].is_planned, name
    _, check = team.review(team.plan())
    assert check.is_planned, (name, check.origins)
    if {"replace", "delete"} & set(check.actions.values()):
        assert "review of the plan: pass" not in check.iter_lines()


def test_the_right_plan_of_edits_without_effect_agrees(team):
    team.change({name: value for edit in EDITS_WITHOUT_EFFECT for name, value in edit.items()})
    _, check = team.review(team.plan())
    assert check.is_planned, check.origins


def test_the_right_plan_agrees_by_each_route_and_one_of_a_target_does_not(team):
    team.change(ALL_EDITS)
    plan = team.plan()
    for route in ("saved", "posted"):
        _, check = team.review(plan, route)
        assert check.is_planned, check.origins
        assert check.verdict == "pass"
    team.change({"label": "y"})
    assert not team.review(team.plan("-target=terraform_data.tag"))[1].is_planned


def test_the_right_plan_agrees_if_the_state_has_the_result_already(team):
    team.change({"label": "y", "count": 0, "queues": '["b"]'})
    shutil.copy(team.folder / "prod.tf", team.folder / "applied.tf")
    team.apply("applied", "prod")
    _, check = team.review(team.plan(state="applied"))
    assert check.is_planned, check.origins


def test_ignored_files_change_nothing_in_the_review_of_a_commit(team):
    team.change({}, zone="b")
    _, check = team.review(route="own")
    ignored_files = {
        "my_override.tf": 'resource "terraform_data" "db" {\n  lifecycle { ignore_changes = all }\n}\n',
        "my.auto.tfvars": 'password = "another-password"\n',
    }
    for name, text in ignored_files.items():
        (team.clone / "app" / name).write_text(text)
    try:
        assert team.review(route="own")[1] == check
    finally:
        run_git(team.clone, "clean", "-qfx", "-e", ".terraform")
    assert check.actions["terraform_data.db"] == "replace"


def test_a_plan_that_forgets_a_database_does_not_soften_its_deletion(tmp_path):
    clone = tmp_path / "infra"
    commit_files(clone, {"app/main.tf": CODE % "shop"})
    commit_files(clone, {"app/main.tf": 'output "x" { value = 1 }\n'})
    (tmp_path / f"{repository_of(clone).commit}.json").write_bytes(build_plan("forget"))
    workspace = {"path": f"{clone}/app", "plan": f"{tmp_path}/{{commit}}.json"}
    settings = Settings({"terraform": {"binary": program("tofu"), "workspaces": {"prod": workspace}}})
    migrated(tmp_path / "state")
    with opened(tmp_path, knowledge=[clone], settings=settings) as runtime:
        review = runtime.call_tool("iac_review", {"revisions": "HEAD"}).parse_data(ChangeReview)
    assert review.verdict == "stop"
