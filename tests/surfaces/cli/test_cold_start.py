"""A cold question loads only the code that it needs."""

import subprocess
import sys

import pytest

from evals.bench.homes import prepare_home
from evals.places import ROOT
from tests.support.team_systems import QUESTIONS, serve_team_systems

ASK_AND_LIST_MODULES = """
import atexit, sys
from interlock.surfaces.cli.main import main
atexit.register(lambda: print(*(name if module else "BLOCKED" for name, module in sys.modules.items())))
main()
"""
REPORT_IMPORT_OF_LANGCHAIN = """
import sys
def report_import(event, arguments):
    if event == "import" and arguments[0] == "langchain_core":
        sys.stderr.write("LangChain loads")
sys.addaudithook(report_import)
"""
INTERRUPT_WHILE_LANGCHAIN_LOADS = """
import signal, sys
signal.signal(signal.SIGINT, signal.default_int_handler)
def interrupt_import(event, arguments):
    if event == "import" and arguments[0] == "langchain_core":
        signal.raise_signal(signal.SIGINT)
sys.addaudithook(interrupt_import)
"""
MODULES_THAT_A_LOOKUP_DOES_NOT_NEED = {
    "openai.types.batch",
    "interlock.agent.report.reply",
    "interlock.agent.investigation.initial_context",
    "interlock.core.assessment.objects",
    "interlock.core.policy.cedar",
    "interlock.tools.analysis.compare.headline",
    "interlock.tools.analysis.dependencies.tool",
    "interlock.tools.analysis.diagnose.checks.registry",
    "interlock.tools.sources.logs.store",
    "interlock.tools.iac.rendering.basis.environments",
}


@pytest.mark.system
def test_a_lookup_shows_progress_before_the_models_libraries_load_and_loads_no_unused_code(tmp_path):
    command = [
        sys.executable,
        "-c",
        REPORT_IMPORT_OF_LANGCHAIN + ASK_AND_LIST_MODULES,
        "ask",
        QUESTIONS["everyday"],
    ]
    with serve_team_systems() as (stand_in, settings):
        environment = prepare_home(tmp_path / "home", ROOT, settings)
        process = subprocess.run(
            command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=True
        )
    loaded_modules = set(process.stdout.split())
    assert stand_in.model_requests
    assert process.stderr.index("- asking openai:stub") < process.stderr.index("LangChain loads")
    assert "BLOCKED" not in loaded_modules
    assert "interlock.agent.turn.present" in loaded_modules
    assert loaded_modules & MODULES_THAT_A_LOOKUP_DOES_NOT_NEED == set()


def ask_with_import_hook(tmp_path, hook):
    command = [sys.executable, "-c", hook + ASK_AND_LIST_MODULES, "ask", QUESTIONS["everyday"]]
    with serve_team_systems() as (stand_in, settings):
        settings["knowledge"]["use_shipped_runbooks"] = False
        environment = prepare_home(tmp_path / "home", ROOT, settings)
        process = subprocess.run(
            command, cwd=tmp_path, env=environment, input="", capture_output=True, text=True, check=False
        )
    return process, stand_in.model_requests


@pytest.mark.system
def test_ctrl_c_ends_the_loading_of_the_libraries(tmp_path):
    process, model_requests = ask_with_import_hook(tmp_path, INTERRUPT_WHILE_LANGCHAIN_LOADS)
    assert process.returncode == 130
    assert process.stderr.endswith("error: interrupted\n")
    assert "openai" not in process.stdout.split()
    assert not model_requests
