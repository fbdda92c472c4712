"""Puts the real programs on the path, and calls the tool on files that a test gives."""

from __future__ import annotations

import os
import shutil

import pytest

from interlock.core.formats.file_tree import Files
from interlock.core.settings.load import resolve_cache_dir
from interlock.tools.iac.rendering.basis.model import Evaluation, Target
from interlock.tools.iac.rendering.evaluator import Evaluator
from interlock.tools.knowledge.folders import KnowledgeSource
from tests.support.lanes import missing
from tests.support.render_cache import open_caching_library, open_render_cache

PATH = ":".join(
    [
        os.environ["PATH"],
        *(
            f"{resolve_cache_dir(os.environ)}/{name}/bin"
            for name in ("helm", "helmfile", "kustomize", "conda")
        ),
    ]
)


@pytest.fixture(autouse=True)
def programs(monkeypatch):
    put_programs_on_path(monkeypatch)


def put_programs_on_path(monkeypatch):
    monkeypatch.setenv("PATH", PATH)
    if not all(map(shutil.which, ("helm", "helmfile", "kubectl", "tofu"))):
        missing("no helm, helmfile, kubectl or tofu: run make test-deps")


@pytest.fixture
def open_values(calls, tmp_path):
    def open_files(files, exclude=()):
        for path, text in files.items():
            (tmp_path / "infra" / path).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / "infra" / path).write_bytes(text if isinstance(text, bytes) else text.encode())
        library = open_caching_library(KnowledgeSource(tmp_path / "infra", exclude=exclude))
        runner = calls(library)
        return lambda **args: runner.call_tool("iac_values", args)

    return open_files


def evaluate_files(files, environment):
    """Return `(value, line, ...)` by subject and key, with the winning line first and `...` for unknown values."""
    evaluations = evaluate_environment(
        {path: text.encode() for path, text in files.items()}, environment
    ).values()
    assert [evaluation.notes for evaluation in evaluations if not evaluation.is_complete] == []
    return {
        f"{setting.subject} {setting.key}": (
            setting.value if setting.is_known else ...,
            *(f"{line.path}:{line.line}" for line in reversed(setting.assignments)),
        )
        for evaluation in evaluations
        for setting in evaluation.settings
    }


def evaluate_environment(files: Files, environment: str) -> dict[Target, Evaluation]:
    """Evaluate every target of one environment."""
    evaluator = Evaluator(files, cache=open_render_cache())
    targets = (
        target for target in evaluator.list_targets([environment]) if target.environment == environment
    )
    return {target: evaluator.evaluate_target(target) for target in targets}
