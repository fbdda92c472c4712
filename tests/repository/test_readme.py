"""The README's commands run from a wheel that is installed outside any checkout."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
import venv
from pathlib import Path

import pytest

from interlock.surfaces.cli.main import run_cli
from tests.support.browser.demo_story import play_story, serve_demo
from tests.support.command_line import CommandResult

README = Path(__file__).resolve().parent.parent.parent / "README.md"
COMMANDS = [line[2:] for line in README.read_text().splitlines() if line.startswith("$ ")]

# One worker builds the wheel.
pytestmark = pytest.mark.xdist_group("wheel")


@pytest.fixture(scope="module")
def environment(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    home = tmp_path_factory.mktemp("home")
    names = {
        "INTERLOCK_STATE_DIR": str(home / "state"),
        "INTERLOCK_CACHE_DIR": str(home / "cache"),
        "HOME": str(home),
    }
    return {**{k: v for k, v in os.environ.items() if not k.startswith("INTERLOCK_")}, **names}


@pytest.fixture(scope="module")
def interlock(repo_root: Path, tmp_path_factory: pytest.TempPathFactory) -> str:
    """The program of a wheel in a virtual environment that sees the dependencies of this one, and no checkout."""
    home = tmp_path_factory.mktemp("installed")
    left_out = shutil.ignore_patterns(".*", "__pycache__", "build", "dist", "*.egg-info", "tests")
    shutil.copytree(repo_root, home / "checkout", symlinks=True, ignore=left_out)
    pip = [sys.executable, "-m", "pip", "--disable-pip-version-check", "-q"]
    build = ["wheel", "--no-deps", "--no-build-isolation", "-w", str(home), str(home / "checkout")]
    subprocess.run([*pip, *build], check=True, timeout=300)
    shutil.rmtree(home / "checkout")
    venv.create(home / "venv")
    (packages,) = (home / "venv").glob("lib/python*/site-packages")
    seen = [path for path in sys.path if path.endswith("site-packages")]
    (packages / "dependencies.pth").write_text("\n".join(seen))
    (wheel,) = home.glob("interlock-*.whl")
    python = str(home / "venv" / "bin" / "python")
    install = ["install", "--no-deps", "--no-compile", str(wheel)]
    subprocess.run([*pip, "--python", python, *install], check=True, timeout=300)
    return str(home / "venv" / "bin" / "interlock")


@pytest.mark.system
def test_the_program_runs_outside_any_checkout(interlock: str, tmp_path: Path) -> None:
    program = "import interlock; print(interlock.__file__)"
    done = subprocess.run(
        [str(Path(interlock).with_name("python")), "-c", program],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=True,
    )
    assert Path(done.stdout.strip()).is_relative_to(Path(interlock).parents[1])


def test_the_readme_names_the_test_command_that_ci_runs(repo_root: Path) -> None:
    assert "make test" in COMMANDS
    assert re.search(r"^make .*\btest$", (repo_root / ".ci" / "run").read_text(), re.MULTILINE)


@pytest.fixture
def demo_environment(environment, tmp_path):
    """A new state folder, and a search path without the folders into which Helm and Terraform are installed."""
    return {**environment, "PATH": "/usr/bin", "INTERLOCK_STATE_DIR": str(tmp_path / "state")}


@pytest.fixture
def call_on_demo(demo_environment, monkeypatch, capfd):
    """Call a command in this process, on the state that the wheel left. For commands that need no packaged file."""
    for name in os.environ.keys() - demo_environment.keys():
        monkeypatch.delenv(name, raising=False)
    for name in ("INTERLOCK_STATE_DIR", "INTERLOCK_CACHE_DIR", "HOME"):
        monkeypatch.setenv(name, demo_environment[name])

    def call_command(*arguments):
        capfd.readouterr()
        return CommandResult(run_cli(list(arguments)), *capfd.readouterr())

    return call_command


@pytest.mark.sandbox
def test_the_demo_runs_from_the_wheel_from_the_alert_to_the_audit_record(
    interlock, demo_environment, call_on_demo, repo_root, tmp_path
):
    assert "make demo" in COMMANDS
    assert "$(BIN)/interlock demo\n" in (repo_root / "Makefile").read_text()
    answer = run_program([interlock, "demo"], demo_environment, tmp_path)
    for fact in (
        "PaymentsDeclined",
        "declined_issuer",
        "Release acquirer 3.6.0",
        "runbooks/payments-declined.md",
    ):
        assert fact in answer
    assert len(answer.splitlines()) < 55

    approve = shlex.split(next(line for line in answer.splitlines() if " approve --demo " in line))
    refusal = call_on_demo(*approve[1:-2])
    assert (refusal.code, "own-request" in refusal.err) == (3, True)

    outcome = run_program(approve, demo_environment, tmp_path)
    for fact in ("SUCCEEDED", "The symptom is gone", "It has stayed gone", "the cluster is a recording"):
        assert fact in outcome
    verification = call_on_demo("audit", "verify", "--demo")
    assert (verification.code, verification.out[:2]) == (0, "ok")
    export = call_on_demo("audit", "export", "--demo", "--names")
    assert export.code == 0 and "demo:approver" in export.out and "change.followed" in export.out
    assert "[STOP]" in run_program([interlock, "review", "--demo"], demo_environment, tmp_path)


@pytest.mark.sandbox
@pytest.mark.matrix
@pytest.mark.parametrize("width", [390, 1366])
def test_the_demo_runs_from_the_wheel_in_a_browser(interlock, demo_environment, browser, call_on_demo, width):
    fact_by_step = {
        "alert": "PaymentsDeclined",
        "answer": "Release acquirer 3.6.0",
        "refusal": "others decide",
        "approval": "demo:approver",
        "outcome": "It has stayed gone",
        "recovery": "when the fix was offered, it was 100 %",
        "audit": "stage: held",
    }
    tab = browser.tab()
    with serve_demo(interlock, demo_environment) as url:
        for step in play_story(tab, url, width):
            assert fact_by_step.pop(step) in tab.text(), step
            assert "recorded cluster" in tab.text()
            if step == "answer":
                code = tab.script("document.querySelector('#newest .code').textContent")
                assert "acquirer.yaml" in code and "  tag: 3.6.0" in code
            assert tab.script("document.documentElement.scrollWidth") <= width, step
        tab.open(f"{url}/incidents")
        assert "Firing\n\nNone" in tab.text()
    assert (fact_by_step, tab.complaints) == ({}, [])
    verification = call_on_demo("audit", "verify", "--demo")
    assert (verification.code, verification.out[:2]) == (0, "ok")


@pytest.mark.system
def test_the_first_question_of_the_readme_is_answered_from_the_wheel(interlock, environment, tmp_path):
    (question,) = [command for command in COMMANDS if command.startswith("interlock ask ")]
    arguments = shlex.split(question.replace("namespace shop", "namespace ml-platform"))[1:]
    output = run_program([interlock, *arguments, "--replay", "demo"], environment, tmp_path)
    assert "feature-store" in output and "128Mi" in output


@pytest.mark.system
def test_the_wheel_brings_the_runbooks_and_the_migrations(interlock, environment, tmp_path):
    search = [interlock, "search", "container OOMKilled exit code 137", "-k", "3"]
    assert "oom" in run_program(search, environment, tmp_path).lower()
    assert run_program([interlock, "audit", "verify"], environment, tmp_path).strip()


def run_program(command, environment, folder):
    result = subprocess.run(
        command, env=environment, cwd=folder, capture_output=True, text=True, check=False, timeout=300
    )
    assert result.returncode == 0, result.stderr
    return result.stdout
