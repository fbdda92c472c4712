"""`make check` runs the tests of what changed, fails with them, and names what it left out."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.changed_tests import MAX_IMPORTERS, list_changed_files, main, select_tests

PASSING_TEST = "def test_passes():\n    assert True\n"
FILES = {
    "agent/turn/steps.py": "",
    "agent/turn/parts/footer.py": "",
    "core/text.py": "",
    "tests/agent/test_runtime.py": PASSING_TEST,
    "tests/agent/turn/test_order.py": PASSING_TEST,
    "tests/repository/manual/test_manual.py": PASSING_TEST,
    "tests/surfaces/test_module.py": "from interlock.agent.turn import other, steps\n",
    "tests/surfaces/test_name.py": "from interlock.agent.turn.steps import run\n",
    "tests/surfaces/test_other.py": "from interlock.agent.turn.steps_log import run\nfrom interlock.plugin import tool\n",
}


def run_git(root, *arguments):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"]
    subprocess.run(["git", *identity, *arguments], cwd=root, check=True, capture_output=True)


@pytest.fixture
def checkout(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    run_git(tmp_path, "init", "--initial-branch=main")
    run_git(tmp_path, "add", ".")
    run_git(tmp_path, "commit", "-m", "Start")
    return tmp_path


@pytest.mark.parametrize(
    ("changed_file", "test_names"),
    [
        ("agent/turn/steps.py", {"test_order", "test_module", "test_name"}),
        ("agent/turn/parts/footer.py", {"test_order"}),
        ("tests/agent/conftest.py", {"test_runtime"}),
        ("src/interlock/plugin.py", {"test_other"}),
        ("README.md", {"test_manual"}),
        ("docs/guides/sql.md", {"test_manual"}),
    ],
)
def test_a_file_brings_its_packages_tests_and_its_importers(checkout, changed_file, test_names):
    assert {path.stem for path in select_tests(checkout, [Path(changed_file)]).quick_files} == test_names


def test_what_is_left_out_is_named(checkout):
    for number in range(MAX_IMPORTERS + 1):
        (checkout / f"tests/surfaces/test_{number}.py").write_text("from interlock.core.text import cut\n")
    selection = select_tests(checkout, [Path("core/text.py")])
    assert not selection.quick_files
    assert selection.omissions == [
        "the 41 test files that import core/text.py",
        "any test of core/text.py, because none was found",
        "47 other test files",
    ]


def test_commits_edits_deletions_and_new_files_are_changes(checkout):
    run_git(checkout, "switch", "-c", "work")
    run_git(checkout, "mv", "tests/agent/test_runtime.py", "tests/agent/test_start.py")
    run_git(checkout, "commit", "-m", "Rename")
    (checkout / "core/text.py").write_text("changed = True\n")
    (checkout / "core/new file.py").touch()
    changed_files = list_changed_files(checkout, "main")
    assert [path.name for path in changed_files] == [
        "new file.py",
        "text.py",
        "test_runtime.py",
        "test_start.py",
    ]
    assert select_tests(checkout, changed_files).whole_files == {Path("tests/agent/test_start.py")}


@pytest.mark.system
@pytest.mark.parametrize(
    ("test_text", "exit_code"), [(PASSING_TEST, 0), ("def test_fails():\n    assert False\n", 1)]
)
def test_the_check_ends_as_its_tests_do(checkout, monkeypatch, capfd, test_text, exit_code):
    (checkout / "tests/agent/test_new.py").write_text(test_text)
    monkeypatch.chdir(checkout)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    assert main("HEAD", sys.executable, "-m", "pytest", "-p", "xdist") == exit_code
    assert ("Left to `make test-all`: 6 other test files;" in capfd.readouterr().out) == (exit_code == 0)
