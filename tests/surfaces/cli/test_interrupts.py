"""Ctrl-C does not wait for the model."""

import signal
import subprocess
import threading

import pytest

from tests.fakes.openai_server import Reply, serving
from tests.support.preloaded.program import find_preloaded_program


@pytest.mark.system
def test_ctrl_c_ends_a_question_while_the_model_is_silent(interlock, monkeypatch):
    was_asked = threading.Event()
    may_answer = threading.Event()

    def answer_late(_request):
        was_asked.set()
        may_answer.wait()
        return Reply("Too late.")

    with serving(answer_late) as model:
        monkeypatch.setenv("OPENAI_API_KEY", "made-up-key")
        monkeypatch.setenv("INTERLOCK_AGENT__BASE_URL", model.url)
        monkeypatch.setenv("INTERLOCK_AGENT__MAX_SECONDS", "3600")
        command = [find_preloaded_program(), "ask", "--replay=demo", "--model=openai:t", "which pods run?"]
        with subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
        ) as process:
            try:
                assert was_asked.wait(120)
                process.send_signal(signal.SIGINT)
                _, errors = process.communicate(timeout=120)
            finally:
                may_answer.set()
    assert process.returncode == 130
    assert errors.endswith("error: interrupted\n")
    assert interlock("audit", "verify").code == 0
    assert "model.call" in interlock("audit", "tail", "--json").out
