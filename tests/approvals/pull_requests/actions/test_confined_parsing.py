"""The process that holds the key parses no draft and no archive, and does only listed things for its child."""

import sys
import traceback
from contextlib import contextmanager
from typing import Any

import pytest

from interlock.core.errors import BadInput
from interlock.core.process.confined_calls import ask_parent
from interlock.core.settings import Settings
from interlock.tools.iac.drafts.confined.handlers import RenderingHandlers, TerraformHandlers
from interlock.tools.iac.drafts.source_editor import PreviewingEditor
from interlock.tools.iac.repositories.evaluation_setups import EvaluationSetups
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces
from tests.fakes.package_server import PackageServer, pack_chart
from tests.support.confined_calls import THREAD_CALLER
from tests.support.confinements import BUBBLEWRAP, LANDLOCK, use_confinement
from tests.support.gate.drafts import CONFIG_MAP, EDITABLE, request_draft
from tests.support.gate.git_world import SOURCE
from tests.support.rendering import put_programs_on_path
from tests.tools.iac.terraform.runs import configuration, terraform

PARSERS = {
    "BoundedLoader.__init__",
    "load",
    "load_all",
    "parse",
    "scan",
    "parse_hcl",
    "TarFile.next",
    "ZipFile.__init__",
}
PARSER_MODULES = {
    "yaml",
    "tarfile",
    "zipfile",
    "interlock.core.formats.documents",
    "interlock.core.hcl.parser",
}
ALLOWED_READERS = {"parse_own_yaml", "parse_argocd_deliveries"}
"""They read the policy, and the values in a live Application."""
CHART = """\
apiVersion: v2
name: ledger
version: 1.0.0
dependencies: [{name: base, version: 1.0.0, repository: "https://charts.test"}]
"""
TEMPLATE = (CONFIG_MAP % "ledger").replace("fast", "{{ .Values.mode }}")
VALUES = "apps/ledger/values.yaml"
MAIN = "apps/prod/main.tf"
CODE = 'resource "terraform_data" "ledger" {\n  input = %s\n}\n'
EMPTY_CODE = {"files": {}, "links": {}, "folder": "", "workspace": ""}


@contextmanager
def record_parsers():
    """Yield the names of the parsers that this thread calls."""
    names = set()

    def record_call(frame, _event, _argument):
        if frame.f_code.co_qualname in PARSERS and frame.f_globals["__name__"] in PARSER_MODULES:
            callers = [caller.f_code.co_name for caller, _ in traceback.walk_stack(frame)]
            if ALLOWED_READERS.isdisjoint(callers):
                names.add(" < ".join(callers[:8]))

    sys.setprofile(record_call)
    try:
        yield names
    finally:
        sys.setprofile(None)


@pytest.mark.sandbox
@pytest.mark.parametrize("sandbox_name", [BUBBLEWRAP, LANDLOCK])
def test_a_draft_with_a_remote_chart_and_terraform_is_parsed_only_in_the_sandbox(
    world_with, forge, tmp_path, monkeypatch, sandbox_name, caplog
):
    put_programs_on_path(monkeypatch)
    use_confinement(sandbox_name, tmp_path, monkeypatch)
    world = world_with(editable=EDITABLE)
    forge.push({"apps/ledger/Chart.yaml": CHART, VALUES: "base: {mode: fast}\n", MAIN: CODE % 3})
    with PackageServer() as server:
        archive = pack_chart("base", "1.0.0", {"templates/config.yaml": TEMPLATE})
        server.publish_chart("/charts.test", "base", "1.0.0", archive)
        settings = Settings({"upstream": {"prefixes": ["charts.test"], "mirror": server.url}})
        world.editor = PreviewingEditor(setups=EvaluationSetups(settings, {}, tmp_path / "cache"))
        with record_parsers() as parsers:
            change = request_draft(world, forge, {VALUES: "base: {mode: slow}\n", MAIN: CODE % 4})
            assert world.carry_out(change).state == "SUCCEEDED"
    assert parsers == set()
    chart, root = sorted(change.card.preview.effects, key=lambda effect: effect.folder)
    assert [difference.field_change for difference in chart.differences] == [
        ("data.MODE", '"fast"', '"slow"')
    ]
    assert root.terraform.is_valid
    assert "without a sandbox" not in caplog.text


@pytest.mark.parametrize("kind", ["github", "azuredevops"])
def test_the_edit_of_a_value_is_parsed_only_by_the_child(world):
    with record_parsers() as parsers:
        assert world.carry_out(world.ask()).state == "SUCCEEDED"
    assert parsers == set()


def test_inline_values_that_json_lacks_reach_the_child(world):
    world.deliver(
        {**SOURCE, "path": "apps/other", "helm": {"values": "2026-01-01: {80: 2026-01-02}"}}, "other"
    )
    assert world.ask().state == "PROPOSED"


@pytest.mark.sandbox
def test_the_rules_of_the_team_judge_a_plan_in_the_sandbox(world_with, forge, tmp_path):
    world = world_with(editable=EDITABLE)
    folder = configuration(tmp_path / "apps" / "prod", CODE % 3)
    (tmp_path / "rules").mkdir()
    (tmp_path / "rules" / "all.rego").write_text('package main\n\ndeny contains "not today" if { true }\n')
    section = {
        "binary": terraform(),
        "rules": str(tmp_path / "rules"),
        "workspaces": {"prod": {"path": str(folder)}},
    }
    world.editor = PreviewingEditor(Workspaces(TerraformSettings.model_validate(section)))
    forge.push({MAIN: CODE % 3})
    change = request_draft(world, forge, {MAIN: CODE % 4})
    assert change.card.preview.effects[0].terraform.verdict == "stop"


def relay_call(handler: str, arguments: dict[str, Any]) -> object:
    return ask_parent(handler, object, **arguments)


def call_handler(handler, arguments, section=None):
    configured_workspaces = Workspaces(TerraformSettings.model_validate(section or {}))
    handlers = (
        RenderingHandlers(str).list_handlers() + TerraformHandlers(configured_workspaces, str).list_handlers()
    )
    return THREAD_CALLER.call_function(
        f"{__name__}:relay_call", object, handlers, handler=handler, arguments=arguments
    )


@pytest.mark.parametrize(
    ("handler", "arguments", "reason"),
    [
        ("locate_program", {"name": "true"}, "wrong type"),
        ("run_on_files", {"argv": ["/usr/bin/true"], "files": {}}, "only a renderer"),
        ("run_on_files", {"argv": [], "files": {}, "variables": {"LD_PRELOAD": "true"}}, "wrong type"),
        ("plan_code", {"code": {**EMPTY_CODE, "files": {"../main.tf": b""}}}, "wrong type"),
        ("plan_code", {"code": {**EMPTY_CODE, "workspace": "prod"}}, "not loaded"),
        ("fetch_package", {"kind": "FileRequest", "fields": {}}, "not offered"),
    ],
)
def test_the_child_chooses_no_program_variable_or_outside_path(handler, arguments, reason):
    with pytest.raises(BadInput, match=reason):
        call_handler(handler, arguments)


def test_the_child_gets_no_state_variable_or_unlisted_rule(tmp_path):
    folder = configuration(tmp_path / "prod", CODE % 3)
    (tmp_path / "other.rego").write_text("canary")
    (tmp_path / "state").write_text('{"version": 4, "serial": 1, "lineage": "canary", "resources": []}')
    workspace = {"path": str(folder), "state": str(tmp_path / "state"), "environment": {"TF_VAR_a": "canary"}}
    calls = {
        "describe_workspaces": {},
        "load_workspace": {"name": "prod", "is_for_run": True},
        "read_team_rules": {"folder": tmp_path},
    }
    answers = [call_handler(*call, {"workspaces": {"prod": workspace}}) for call in calls.items()]
    assert "terraform_data" in repr(answers)
    assert "canary" not in repr(answers)
