"""A Terraform draft gets the same preview from a planner as on a laptop."""

from __future__ import annotations

import pytest

from interlock.tools.iac.drafts.source_editor import PreviewingEditor
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces
from tests.support.confined_calls import THREAD_CALLER
from tests.support.gate.drafts import EDITABLE, request_draft
from tests.support.planners import run_planner
from tests.tools.iac.terraform.runs import bare_command, configuration, terraform

pytestmark = pytest.mark.sandbox

MAIN = "apps/prod/main.tf"
CODE = 'resource "terraform_data" "ledger" {\n  triggers_replace = %s\n}\n'


def preview_draft(world, forge, workspaces, code):
    world.editor = PreviewingEditor(workspaces, caller=THREAD_CALLER)
    return request_draft(world, forge, {MAIN: code})


def test_a_planner_previews_a_replacement_and_an_error_like_a_laptop(world_with, forge, tmp_path):
    world = world_with(editable=EDITABLE)
    folder = configuration(tmp_path / "apps" / "prod", CODE % 3)
    assert bare_command(folder, "apply", "-auto-approve").returncode == 0
    forge.push({MAIN: CODE % 3})
    workspace = {"path": str(folder), "state": str(folder / "terraform.tfstate")}
    section = {"binary": terraform(), "workspaces": {"prod": workspace}}
    laptop = Workspaces(TerraformSettings.model_validate(section))
    wrong_code = (CODE % 3).replace("triggers_replace", "triggers_replase")
    with run_planner(section) as planner:
        replacement = preview_draft(world, forge, planner.open_chat(), CODE % 4).card.preview
        refusal = preview_draft(world, forge, planner.open_chat(), wrong_code).note
        planner.wait_for_log("draft plan prod: done")
        assert "offline" not in planner.log_file.read_text()
    assert replacement.effects[0].terraform.actions == {"terraform_data.ledger": "replace"}
    assert replacement == preview_draft(world, forge, laptop, CODE % 4).card.preview
    assert "triggers_replase" in refusal
    assert refusal == preview_draft(world, forge, laptop, wrong_code).note
    unplanned = preview_draft(world, forge, planner.open_chat(), CODE % 5).card.preview
    assert "does not answer" in unplanned.effects[0].terraform.notes[0]
