"""The faults that prove-mutation makes: each in its place, none in prose, and each tried the way it takes effect."""

from __future__ import annotations

import ast
import subprocess
import sys
from pathlib import Path
from typing import Literal

import pytest

from evals.prove.mutation.changed_lines import find_changed_lines
from evals.prove.mutation.failures import RecentFailures
from evals.prove.mutation.journal import MutantJournal
from evals.prove.mutation.mutants import mutants
from evals.prove.mutation.trial import only_bodies
from evals.prove.mutation.watch import Watched

SOURCE = '''"""Words."""
import os
ALL = tuple(f"a.{each}" for each in ("x",))

class Box:
    size: int = 3

    def full(self, held: int) -> bool:
        """More words."""
        if held < 0:
            raise ValueError("prose")
        return held >= self.size
'''


def changes(source: str) -> list[str]:
    return [mutant.change for mutant in mutants(source)]


def test_faults_are_made_of_what_is_done_and_not_of_prose() -> None:
    made = changes(SOURCE)
    assert {"held >= self.size -> held > self.size", "raise -> pass", "3 -> 4", "return -> return None"} <= {
        *made
    }
    assert not [each for each in made if "ords" in each or "prose" in each or "import" in each]


def test_each_mutant_differs_from_the_source_and_says_where() -> None:
    whole = ast.unparse(ast.parse(SOURCE))
    for mutant in mutants(SOURCE):
        assert mutant.source != whole
        assert mutant.where in ("", "Box", "Box.full")
        assert mutant.code in SOURCE


@pytest.mark.parametrize(
    ("change", "function"),
    [
        ("held >= self.size -> held > self.size", "Box.full"),
        ("raise -> pass", "Box.full"),
        ("3 -> 4", None),
        ("'a.' -> 'XXa.'", None),
        ("'x' -> 'XXx'", None),
    ],
)
def test_a_fault_in_a_function_takes_its_place_and_any_other_is_imported(
    change: str, function: str | None
) -> None:
    """A comprehension of a module runs at its import: put into a function that is there it would do nothing."""
    whole = ast.unparse(ast.parse(SOURCE))
    (mutant,) = [each for each in mutants(SOURCE) if each.change == change]
    bodies = only_bodies(whole, mutant.source, Path("box.py"))
    assert (list(bodies) if bodies else None) == ([function] if function else None)


def test_the_tests_that_call_a_function_are_run_the_quickest_first() -> None:
    calls = {"slow": frozenset({"f"}), "quick": frozenset({"f", "g"}), "other": frozenset({"h"})}
    seen = Watched({"slow": 2.0, "quick": 0.1, "other": 0.0}, calls)
    assert seen.reaching(["f"]) == ["quick", "slow"]
    assert seen.reaching(["none"]) == []
    assert seen.patience(["slow"]) == 20.0


def test_the_latest_failure_runs_first_and_no_test_is_dropped() -> None:
    tests = ["first", "second", "third", "fourth"]
    failures = RecentFailures(tests)
    reports: tuple[tuple[str, Literal["passed", "failed"]], ...] = (
        ("third", "failed"),
        ("second", "passed"),
        ("unwatched", "failed"),
        ("fourth", "failed"),
    )
    for test, outcome in reports:
        failures.pytest_runtest_logreport(pytest.TestReport(test, ("", 0, ""), {}, outcome, None, "call"))
    assert failures.sort_tests(tests) == ["fourth", "third", "first", "second"]


def test_the_help_text_of_a_setting_is_left_alone_but_its_limit_is_not():
    assert changes('size: int = Field(le=3, description="help")') == ["without le=3", "3 -> 4"]
    assert "without description=text" in changes("card: Card = Card(description=text)")


def test_an_alias_of_callable_is_left_alone_but_one_that_can_validate_is_not():
    assert changes("Loader = Callable[[], str]") == []
    assert "'low' -> 'XXlow'" in changes('Risk = Literal["low"]')


def test_a_journal_skips_a_noticed_mutant_only_in_the_same_code_of_the_same_module(tmp_path):
    file = tmp_path / "journal"
    all_mutants = list(mutants(SOURCE))
    later_mutants = list(mutants(SOURCE + "LIMIT = 1"))
    assert MutantJournal(file, "box").list_pending(all_mutants) == all_mutants
    MutantJournal(file, "box").record_noticed(all_mutants[0])
    assert MutantJournal(file, "box").list_pending(all_mutants) == all_mutants[1:]
    assert MutantJournal(file, "crate").list_pending(all_mutants) == all_mutants
    assert MutantJournal(file, "box").list_pending(later_mutants) == later_mutants


def test_a_removed_filter_is_reported_at_its_own_line():
    (mutant,) = mutants("names: list = [name for name in words if name]\npass")
    assert mutant.line == 1


def test_since_a_commit_only_changed_lines_count_and_a_new_file_counts_whole(tmp_path):
    old_file, same_file, new_file = (tmp_path / name for name in ("old.py", "same.py", "new.py"))
    old_file.write_text("a\nb\nc\nd\ne\n")
    same_file.write_text("a\n")
    git = ["git", "-C", str(tmp_path), "-c", "user.name=test", "-c", "user.email=test@example.com"]
    for arguments in (["init"], ["add", "."], ["commit", "-m", "Start"]):
        subprocess.run([*git, *arguments], check=True, capture_output=True)
    old_file.write_text("A\nb\nd\nx\ny\ne\n")
    new_file.write_text("a\nb\n")
    assert find_changed_lines(old_file, "HEAD") == {1, 4, 5}
    assert find_changed_lines(same_file, "HEAD") == set()
    assert find_changed_lines(new_file, "HEAD") == {1, 2}
    with pytest.raises(SystemExit, match="--since needs a commit"):
        find_changed_lines(old_file, "unknown")


@pytest.mark.parametrize(
    ("line", "expected_changes"),
    [
        (
            2,
            [
                "if -> if not (a or b)",
                "if -> if True",
                "if -> if False",
                "a or b -> a and b",
                "a or b -> b",
                "a or b -> a",
            ],
        ),
        (3, ["call -> pass"]),
    ],
)
def test_a_changed_line_selects_its_whole_condition_but_not_the_branch_around_it(line, expected_changes):
    all_mutants = mutants("if (a\n    or b):\n    run()")
    selected_mutants = [mutant for mutant in all_mutants if mutant.touches_lines(frozenset({line}))]
    assert [mutant.change for mutant in selected_mutants] == expected_changes


@pytest.mark.system
@pytest.mark.matrix
def test_the_proof_runs_with_the_current_test_plugins(repo_root: Path) -> None:
    program = "from evals.prove.mutation.proof import main; raise SystemExit(main())"
    module = "interlock.approvals.gate.rules.source_readers"
    process = subprocess.run(
        [sys.executable, "-c", program, "--only", module],
        cwd=repo_root,
        capture_output=True,
        text=True,
        timeout=600,
        check=False,
    )
    assert process.returncode == 0, process.stderr
    assert f"| `{module}` |" in process.stdout
