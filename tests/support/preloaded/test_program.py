"""The preloaded program behaves as the installed one."""

import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.preloaded.program import find_preloaded_program

pytestmark = pytest.mark.system


@pytest.mark.parametrize(
    "arguments",
    [["redact"], ["config", "show"], ["no-such-command"], ["review", "missing.json"]],
    ids=" ".join,
)
def test_it_prints_the_same_and_ends_with_the_same_code(arguments, tmp_path):
    (tmp_path / "interlock.yaml").write_text("agent: {max_seconds: 17}")
    environment = {"HOME": str(tmp_path), "INTERLOCK_CONFIG": "interlock.yaml"}

    def run_program(program):
        process = subprocess.run(
            [program, *arguments],
            cwd=tmp_path,
            env=environment,
            input="password=Tr0ub4dor-and-3 → né".encode(),
            capture_output=True,
            check=False,
        )
        return process.returncode, process.stdout, process.stderr

    assert run_program(find_preloaded_program()) == run_program(Path(sys.executable).with_name("interlock"))


@pytest.mark.parametrize(
    ("sent_signal", "exit_code"), [(signal.SIGINT, 130), (signal.SIGKILL, -signal.SIGKILL)]
)
def test_a_signal_reaches_the_command(sent_signal, exit_code, tmp_path):
    command = [find_preloaded_program(), "serve", "--replay", "demo", "--port", "0"]
    with subprocess.Popen(
        command, cwd=tmp_path, env={"HOME": str(tmp_path)}, stderr=subprocess.PIPE
    ) as process:
        assert b"listening" in process.stderr.readline()
        process.send_signal(sent_signal)
        process.stderr.read()  # the pipe ends only with the command
    assert process.returncode == exit_code
