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
HOLD_LANGCHAIN_UNTIL_IT_IS_NEEDED = """
import sys, threading
def hold_import(event, arguments):
    if event == "import" and arguments[0] == "langchain_core":
        if threading.current_thread().name == "preload":
            main_thread = threading.main_thread()
            while sys._current_frames()[main_thread.ident].f_code.co_name != "finish":
                main_thread.join(0.01)
        sys.stderr.write(f"LangChain loads in {threading.current_thread().name}")
sys.addaudithook(hold_import)
"""
INTERRUPT_WHILE_LANGCHAIN_LOADS = """
import signal, sys, threading
signal.signal(signal.SIGINT, signal.default_int_handler)
def interrupt_import(event, arguments):
    if event == "import" and arguments[0] == "langchain_core":
        main_thread = threading.main_thread()
        # Python ignores an interrupt in some callbacks, so it comes while the question waits for this thread.
        while sys._current_frames()[main_thread.ident].f_code.co_name != "finish":
            main_thread.join(0.01)
        signal.pthread_kill(main_thread.ident, signal.SIGINT)
        main_thread.join()
sys.addaudithook(interrupt_import)
"""
MODULES_THAT_A_LOOKUP_DOES_NOT_NEED = {
    "aiohttp",
    "openai.types.batch",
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
def test_progress_does_not_wait_for_the_libraries_of_the_model(tmp_path):
    process, model_requests = ask_with_import_hook(tmp_path, HOLD_LANGCHAIN_UNTIL_IT_IS_NEEDED)
    assert process.returncode == 0, process.stderr
    assert model_requests
    progress, _, later_output = process.stderr.partition("LangChain loads in ")
    assert "- asking openai:stub" in progress
    assert later_output.startswith("preload")


@pytest.mark.system
def test_ctrl_c_ends_the_loading_of_the_libraries(tmp_path):
    process, model_requests = ask_with_import_hook(tmp_path, INTERRUPT_WHILE_LANGCHAIN_LOADS)
    assert process.returncode == 130
    assert process.stderr.endswith("error: interrupted\n")
    assert "openai" not in process.stdout.split()
    assert not model_requests
