"""`import interlock`: the examples of docs/reference/python.md run, and every call passes the gate."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

import interlock as api
from tests.support.command_line import interlock  # noqa: F401  a fixture

pytestmark = [pytest.mark.system, pytest.mark.usefixtures("interlock")]
EXAMPLES = re.findall(
    r"```python\n(.*?)```", (Path(__file__).parents[2] / "docs/reference/python.md").read_text(), re.DOTALL
)


@pytest.mark.parametrize(
    ("example", "expected"),
    list(zip(EXAMPLES, ["128Mi", ".md", "kubernetes_list"], strict=True)),
    ids=["reads", "retriever", "errors"],
)
@pytest.mark.matrix
def test_an_example_of_the_manual_runs(example, expected):
    result = subprocess.run([sys.executable, "-c", example], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr
    assert expected in result.stdout


def test_importing_the_package_loads_only_the_opt_outs():
    program = (
        "import sys, interlock; print([name for name in sorted(sys.modules) if name.startswith('interlock')])"
    )
    result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    modules = ["interlock", "interlock.core", "interlock.core.vendor_calls"]
    assert result.stdout.strip() == str(modules)


def test_a_search_is_limited_to_the_users_sources_redacted_and_audited(interlock, tmp_path):  # noqa: F811
    for name in ("public", "finance"):
        (tmp_path / name).mkdir()
        (tmp_path / name / f"{name}.md").write_text(
            "# Ledger\n\nRestart the ledger with password=hunter2-hunter2\n"
        )
    sources = [{"path": "public"}, {"path": "finance", "readers": ["finance"]}]
    config = tmp_path / "settings.yaml"
    config.write_text(json.dumps({"knowledge": {"sources": sources, "use_shipped_runbooks": False}}))
    with api.connect(config) as client:
        (node,) = client.as_retriever().retrieve("restart the ledger")
    assert node.metadata["file_path"].endswith("public.md")
    assert "hunter2" not in node.text
    assert "search" in interlock("audit", "tail").out


def test_a_follow_up_continues_the_conversation_and_tool_calls_are_audited(interlock):  # noqa: F811
    with api.connect(replay="demo") as client:
        client.call_tool("kubernetes_events", namespace="checkout")
        assert "kubernetes_events" in interlock("audit", "tail", "--json").out
        client.ask("why is feature-store failing?")
        assert "feature-store" in client.ask("show its logs", follow_up=True).answer
