"""Runs the tests of what changed, for `make check`, and says what it leaves out.

A changed test file runs whole. Any other changed file brings the quick tests of its package's folder, and of the test
files that import it.
"""

from __future__ import annotations

import re
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path

MAX_IMPORTERS = 40
"""More test files than these import a module that everything uses. They are left to `make test-all`."""
_MANUAL_TESTS = Path("tests/repository/manual")
_NO_TESTS_COLLECTED = 5


@dataclass
class Selection:
    whole_files: set[Path] = field(default_factory=set)
    quick_files: set[Path] = field(default_factory=set)
    omissions: list[str] = field(default_factory=list)


def list_changed_files(root: Path, base: str) -> list[Path]:
    """Return the files that differ from the commit where the work left `base`, and the untracked ones."""
    fork_point = _run_git(root, "merge-base", "HEAD", base).strip()
    names = _run_git(root, "diff", "--name-only", "--no-renames", "-z", fork_point)
    names += _run_git(root, "ls-files", "--others", "--exclude-standard", "-z")
    return sorted({Path(name) for name in names.split("\0") if name})


def select_tests(root: Path, changed_files: list[Path]) -> Selection:
    test_texts = {path.relative_to(root): path.read_text() for path in (root / "tests").rglob("test_*.py")}
    selection = Selection(whole_files=test_texts.keys() & set(changed_files))
    for path in changed_files:
        if path.match("test_*.py"):
            continue
        importers = _list_importers(path, test_texts)
        if len(importers) > MAX_IMPORTERS:
            selection.omissions.append(f"the {len(importers)} test files that import {path}")
            importers = set()
        neighbours = _list_package_tests(path, set(test_texts))
        if not importers and not neighbours:
            selection.omissions.append(f"any test of {path}, because none was found")
        selection.quick_files |= importers | neighbours
    selection.quick_files -= selection.whole_files
    other_count = len(test_texts) - len(selection.whole_files) - len(selection.quick_files)
    selection.omissions.append(f"{other_count} other test files")
    return selection


def _list_importers(path: Path, test_texts: dict[Path, str]) -> set[Path]:
    if path.suffix != ".py":
        return set()
    module = ".".join(path.with_suffix("").parts).removesuffix(".__init__").removeprefix("src.interlock.")
    package, _, name = module.rpartition(".")
    pattern = re.compile(
        rf"from (interlock\.)?({re.escape(module)} import|{re.escape(package) or 'interlock'} import [\w, ]*\b{re.escape(name)}\b)"
    )
    return {test for test, text in test_texts.items() if name in text and pattern.search(text)}


def _list_package_tests(path: Path, tests: set[Path]) -> set[Path]:
    """Return the test files of the nearest folder that mirrors one of the path's folders, and has tests."""
    if path.suffix == ".md" and path.parts[0] in ("docs", path.name):
        folders = [_MANUAL_TESTS]
    else:
        mirrored_path = path if path.parts[0] == "tests" else Path("tests", path)
        folders = list(mirrored_path.parents[:-2])
    for folder in folders:
        if folder_tests := {test for test in tests if test.parent == folder}:
            return folder_tests
    return set()


def _run_git(root: Path, *arguments: str) -> str:
    return subprocess.run(["git", *arguments], cwd=root, check=True, stdout=subprocess.PIPE, text=True).stdout


def _run_pytest(command: list[str], files: set[Path], markers: str) -> bool:
    if not files:
        return True
    workers = "auto" if len(files) > 1 else "0"
    arguments = ["-q", "-x", "-n", workers, "-m", markers, *map(str, sorted(files))]
    return subprocess.run([*command, *arguments], check=False).returncode in (0, _NO_TESTS_COLLECTED)


def main(base: str, *pytest_command: str) -> int:
    root = Path.cwd()
    try:
        selection = select_tests(root, list_changed_files(root, base))
    except subprocess.CalledProcessError:
        print(f"cannot compare with {base}; name a commit, as in `make check BASE=HEAD`", file=sys.stderr)  # noqa: T201
        return 2
    lanes = ((selection.whole_files, "not prove"), (selection.quick_files, "not system and not prove"))
    if not all(_run_pytest(list(pytest_command), files, markers) for files, markers in lanes):
        return 1
    lines = [
        f"Since {base}: ran {len(selection.whole_files)} changed test files whole, and the quick tests of "
        f"{len(selection.quick_files)} more.",
        f"Left to `make test-all`: {'; '.join(selection.omissions)}; the system tests of every unchanged file.",
    ]
    print(*lines, sep="\n")  # noqa: T201
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
