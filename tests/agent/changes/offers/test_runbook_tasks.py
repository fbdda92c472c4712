"""A runbook that names a task gets a button, if the page is trusted."""

from __future__ import annotations

import pytest

from interlock.agent.answers.stored import parse_stored_answer
from tests.approvals.tasks.gate import SETTINGS, build_task_step
from tests.fakes.changing_kube import changing_kube
from tests.fakes.repositories import Repo
from tests.support.demo_runtime import ask, opened, settings_in

PAGE = """---
owner: search
last_reviewed: 2026-03-01
tasks:
  reindex: {tenant: eu}
  vacuum:
---
# Rebuild the product catalogue

The product catalogue is outdated when new articles are missing from it.

## Steps

1. Check that the nightly import has finished.
2. Rebuild the product catalogue with the task reindex.
"""


@pytest.mark.sandbox
@pytest.mark.parametrize("is_pinned", [True, False])
def test_only_a_pinned_runbook_turns_its_task_into_a_button(tmp_path, is_pinned):
    repository = Repo(tmp_path / "runbooks")
    repository.path.mkdir()
    (repository.path / "reindex.md").write_text(PAGE)
    repository.git("init", "-q", "-b", "main")
    repository.git("add", "-A")
    repository.git("commit", "-q", "-m", "Add a page")
    ref = repository.git("rev-parse", "HEAD") if is_pinned else "main"
    knowledge = {"sources": [{"git": repository.path.as_uri(), "ref": ref}], "use_shipped_runbooks": False}
    settings = settings_in(tmp_path, knowledge=knowledge)
    settings["approvals"] |= SETTINGS
    with changing_kube() as cluster:
        settings["clusters"] = {"named": {"prod": {"url": cluster.url}}}
        with opened(tmp_path, tmp_path / "cache", settings, replay=None) as runtime:
            answer = ask(runtime, "how do I rebuild the product catalogue?").answer_json
    if not is_pinned:
        assert not parse_stored_answer(answer).offers and "not pinned" in str(answer), answer
        return
    assert "not offered: vacuum" in str(answer), answer
    [offer] = parse_stored_answer(answer).offers
    assert (offer.action, offer.args) == ("run-task", {"cluster": "prod", **build_task_step("eu")["args"]})
