"""A cold question loads only the code that it needs."""

import subprocess
import sys

import pytest

from evals.bench.question_cost import QUESTIONS, prepare_home, serve_team_systems
from evals.places import ROOT

ASK_AND_LIST_MODULES = """
import atexit, sys
from interlock.surfaces.cli.main import main
atexit.register(lambda: print(*(name for name, module in sys.modules.items() if module)))
main()
"""
MODULES_THAT_A_LOOKUP_DOES_NOT_NEED = {
    "aiohttp",
    "interlock.agent.builtin.model",
    "interlock.agent.context.initial_context",
    "interlock.core.assessment.objects",
    "interlock.core.policy.cedar",
    "interlock.tools.compare.headline",
    "interlock.tools.dependencies.tool",
    "interlock.tools.diagnose.checks.registry",
    "interlock.tools.logs.store",
    "interlock.tools.rendering.basis.environments",
}


@pytest.mark.system
def test_a_lookup_loads_no_code_for_diagnosis_logs_or_previews(tmp_path):
    command = [sys.executable, "-c", ASK_AND_LIST_MODULES, "ask", QUESTIONS["everyday"]]
    with serve_team_systems() as (stand_in, settings):
        environment = prepare_home(tmp_path / "home", ROOT, settings)
        process = subprocess.run(
            command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=True
        )
    loaded_modules = set(process.stdout.split())
    assert stand_in.model_requests
    assert "interlock.agent.turn.present" in loaded_modules
    assert loaded_modules & MODULES_THAT_A_LOOKUP_DOES_NOT_NEED == set()
