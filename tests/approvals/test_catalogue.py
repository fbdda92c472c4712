"""The catalogue says what it is, starts light, and leads nowhere: nothing can reach a mutator by it."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from interlock.approvals.contract.model import ActionArgs
from interlock.approvals.docgen import render_actions_page
from interlock.approvals.gate.execution import mutator
from interlock.approvals.registry import find_action, load_all_actions
from interlock.core.errors import UnknownName

HEAVY = (
    "httpx",
    "kubernetes",
    "langchain",
    "langgraph",
    "sqlalchemy",
    "chromadb",
    "llama_index",
    "numpy",
    "re2",
)


def test_the_page_of_the_actions_is_up_to_date(repo_root: Path) -> None:
    written = (repo_root / "docs/reference/actions.md").read_text(encoding="utf-8")
    assert written == render_actions_page(), "run `make docs`"


@pytest.mark.parametrize("name", sorted(load_all_actions()))
def test_every_action_says_what_it_is_and_refuses_unknown_arguments(name: str) -> None:
    action = find_action(name)
    assert action.name == name and action.title and action.effect_description and action.undo_description
    assert action.risks and len(action.__doc__ or "") > 20
    assert issubclass(action.args, ActionArgs) and action.args.model_config.get("extra") == "forbid"
    assert all(field.description for field in action.args.model_fields.values())


def test_only_exec_takes_a_command_only_apply_a_manifest_and_no_action_takes_a_raw_request() -> None:
    forbidden = {
        "command",
        "cmd",
        "shell",
        "argv",
        "script",
        "exec",
        "patch",
        "manifest",
        "body",
        "path",
        "url",
    }
    for action in load_all_actions().values():
        expected_names = {"exec": {"command"}, "apply": {"manifest"}}.get(action.name, set())
        assert forbidden & set(action.args.model_fields) == expected_names, action.name


def test_an_unknown_action_is_refused_with_the_nearest() -> None:
    with pytest.raises(UnknownName) as unknown:
        find_action("rollout-und")
    assert "rollout-undo" in unknown.value.similar_names


def test_looking_through_the_catalogue_loads_no_client() -> None:
    program = (
        "import sys\nfrom interlock.approvals.registry import load_all_actions as all_actions\nassert all_actions()\n"
        f"own = ('interlock.approvals.gate.execution.mutator', 'interlock.approvals.gate.http_writer', 'interlock.approvals.gate.previewer')\n"
        f"print([m for m in {HEAVY!r} + own if m in sys.modules])"
    )
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False, timeout=60
    )
    assert done.stdout.strip() == "[]", done.stdout + done.stderr


def test_nothing_outside_its_room_names_the_mutator(repo_root: Path) -> None:
    rooms = ("agent", "core", "evals", "index", "replay", "surfaces", "tools")
    files = [path for room in rooms for path in (repo_root / room).rglob("*.py")]
    assert files
    package, _, module = mutator.__name__.removeprefix("interlock.").rpartition(".")
    for path in files:
        source = path.read_text(encoding="utf-8")
        assert f"{package}.{module}" not in source, path
        assert f"{package} import {module}" not in source, path
