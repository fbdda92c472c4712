"""A tool call loads only the sources that can matter to it."""

import os
import subprocess
import sys

import pytest

from interlock.agent.source_contract.registry import list_source_modules

CALL_A_TOOL = """
import sys
from interlock.surfaces.cli.options import open_cli_runtime
with open_cli_runtime() as runtime:
    runtime.calls(runtime.principal, "")
print(*sys.modules)
"""


def test_a_source_that_is_left_out_has_no_secret_backend_or_tool(open_product):
    runtime = open_product().runtime
    skipped_modules = [
        module for module in list_source_modules() if not module.is_configured(runtime.settings)
    ]
    assert skipped_modules
    for module in skipped_modules:
        source = module(runtime)
        secrets = list(source.list_secrets(runtime.settings, runtime.environment))
        assert (secrets, source.backends, dict(source.tools)) == ([], (), {}), module.name


@pytest.mark.system
def test_a_tool_runner_imports_no_unconfigured_source(tmp_path):
    environment = {"HOME": str(tmp_path), "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", CALL_A_TOOL]
    process = subprocess.run(
        command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True
    )
    modules = set(process.stdout.split())
    assert "interlock.agent.sources.knowledge" in modules
    assert modules.isdisjoint(
        {"interlock.agent.sources.cloud", "interlock.approvals.settings", "alembic", "httpx"}
    )
