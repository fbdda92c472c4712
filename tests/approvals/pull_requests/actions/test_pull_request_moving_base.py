"""A signed pull request in a repository to which other teams commit all the time."""

from __future__ import annotations

from dataclasses import replace

import pytest

from interlock.approvals.pull_requests.repositories import format_proposal_branch_name
from interlock.tools.iac.edits.manifests import build_manifest_edit
from tests.fakes.forges import KINDS, REPOSITORY
from tests.support.gate.git_world import FILE, MANIFEST, SOURCE
from tests.support.workload_sources import format_resource
from tests.tools.iac.edits.repository import ADDRESS, LIMIT, delivery, snapshot, workload

pytestmark = pytest.mark.system

on_each_forge = pytest.mark.parametrize("kind", KINDS)
RAISED = MANIFEST.replace("128Mi  #", "256Mi  #").encode()
VALUES = "resources: {limits: {memory: 128Mi}}\n"
CHART = {
    "repoURL": "https://charts.example",
    "chart": "web",
    "helm": {"valueFiles": ["$own/common.yaml", "$own/prod/web.yaml"]},
}


def push_after_each_write(forge, push):
    def write_then_push(_, write):
        reply = write()
        push()
        return reply

    forge.around = write_then_push


@pytest.mark.matrix("kind")
@on_each_forge
def test_commits_of_other_teams_before_and_during_the_run_leave_it_valid(world, forge):
    def push_elsewhere():
        return forge.push({"apps/ledger/api.yaml": f"memory: 128Mi # {len(forge.commits)}\n"})

    change = world.ask()
    newest_commit = [push_elsewhere() for _ in range(2000)][-1]
    push_after_each_write(forge, push_elsewhere)
    assert (world.carry_out(change).state, len(forge.pulls), len(forge.writes)) == ("SUCCEEDED", 1, 3)
    head = forge.commits[forge.branches[format_proposal_branch_name(change.digest)]]
    assert (head.parents, head.files) == (
        (newest_commit,),
        {**forge.commits[newest_commit].files, FILE: RAISED},
    )


@pytest.mark.parametrize(
    "files",
    [
        {FILE: MANIFEST + "# a note\n"},
        {"apps/shop/again.yaml": MANIFEST},
        {"apps/shop/.argocd-source.yaml": "kustomize: {}"},
        {"apps/shop/kustomization.yaml": "resources: []"},
        {"staging/kustomization.yaml": f"resources: [../{FILE}]"},
    ],
    ids=["the file", "a second manifest", "an override", "a kustomization", "another environment"],
)
def test_a_commit_that_changes_what_the_edit_does_makes_it_stale(world, forge, files):
    change = world.ask()
    forge.push(files)
    assert (world.carry_out(change).state, forge.writes) == ("STALE", [])


def test_an_application_that_changed_makes_it_stale(world, forge):
    change = world.ask()
    world.deliver(SOURCE | {"directory": {"recurse": True}})
    assert (world.carry_out(change).state, forge.writes) == ("STALE", [])


@pytest.mark.matrix("kind")
@on_each_forge
def test_a_commit_to_the_file_between_two_steps_gets_no_pull_request(world, forge):
    push_after_each_write(forge, lambda: forge.push({FILE: MANIFEST + "# a note\n"}))
    change = world.carry_out(world.ask())
    assert (change.state, forge.pulls) == ("FAILED", [])
    assert "the files that the edit depends on have changed" in change.note


def test_commits_that_a_force_push_removed_are_not_brought_back(world, forge):
    first_commit = forge.branches["main"]
    forge.push({"leaked.txt": "to be removed"})
    push_after_each_write(forge, lambda: forge.branches.update(main=first_commit))
    change = world.carry_out(world.ask())
    assert (change.state, forge.pulls) == ("FAILED", [])
    assert "is not among its last 200 commits" in change.note


@pytest.mark.parametrize(
    ("files", "state"),
    [
        ({"other/main.tf": "# another root\n"}, "SUCCEEDED"),
        ({"infra/more.tf": "# more\n"}, "STALE"),
        ({"modules/cache/main.tf": "# changed\n"}, "STALE"),
    ],
)
def test_a_terraform_edit_depends_on_its_folder_and_local_modules(world_with, forge, files, state):
    module_call = 'module "cache" {\n  source = "../modules/cache"\n}\n'
    forge.push(
        {
            "infra/main.tf": format_resource(),
            "infra/cache.tf": module_call,
            "modules/cache/main.tf": "# empty\n",
        }
    )
    world = world_with(terraform={"prod": {"repository": REPOSITORY, "folder": "infra"}})
    world.board.objects["deployments.apps", "shop", "web"]["metadata"]["annotations"] = {}
    change = world.ask()
    forge.push(files)
    assert world.carry_out(change).state == state


def compute_values_inputs(files, links=None):
    source = delivery(sources=[CHART, {"repoURL": ADDRESS, "ref": "own"}])
    commit = snapshot({"prod/web.yaml": VALUES, **files}, links)
    return build_manifest_edit(commit, REPOSITORY, source, workload(), [LIMIT]).inputs


def test_a_values_edit_depends_on_all_values_files_of_its_application_and_no_other():
    inputs = compute_values_inputs({})
    assert inputs and inputs == compute_values_inputs(
        {"prod/ledger.yaml": VALUES}, {"docs/link": "README.md"}
    )
    assert compute_values_inputs({"common.yaml": "replicas: 2\n"}) not in (inputs, "")


@pytest.mark.parametrize(
    ("files", "links"),
    [
        ({}, {"common.yaml": "shared/values.yaml"}),
        ({".gitmodules": '[submodule "x"]\n\tpath = prod\n'}, {}),
        ({".gitattributes": "common.yaml export-ignore\n"}, {}),
    ],
)
def test_inputs_that_an_archive_does_not_show_pin_the_edit_to_its_commit(files, links):
    assert compute_values_inputs(files, links) == ""


class CommitSigningEditor:
    """Finds edits without a digest of their inputs, as where an archive does not show them all."""

    def __init__(self, editor):
        self.editor = editor

    def find_source_edit(self, *arguments):
        return replace(self.editor.find_source_edit(*arguments), inputs="")


@pytest.mark.parametrize(
    ("moves", "state"), [("never", "SUCCEEDED"), ("before", "STALE"), ("during", "FAILED")]
)
def test_a_proposal_that_signed_its_commit_holds_only_while_the_base_stands_still(world, forge, moves, state):
    world.editor = CommitSigningEditor(world.editor)
    change = world.ask()
    if moves == "before":
        forge.push({"README.md": "Another line\n"})
    if moves == "during":
        push_after_each_write(forge, lambda: forge.push({"README.md": "Another line\n"}))
    assert (world.carry_out(change).state, len(forge.pulls)) == (state, int(state == "SUCCEEDED"))
