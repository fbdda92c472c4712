"""The proof `prove-reviews`: properties of a review that hold in any clone, and need no labels.

Each check works on its own copy. It returns what differs, '' if the property holds, or None if it does not apply.
"""

from __future__ import annotations

import random
import subprocess  # noqa: TID251 - Git commits to the copies
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from posixpath import dirname

import click

from evals.bench.report import report
from evals.install.lab import at_most
from evals.lab.programs import this_interlock
from evals.reviews.clones import add_folders_argument, find_clones
from evals.reviews.routes import Routes, list_result_lines
from interlock.tools.iac.drafts.review.report import ChangeReview

Reviewer = Callable[[Path], ChangeReview]
_UNRELATED_ROOT = """variable "name" {}
resource "aws_route53_health_check" "probe" {
  fqdn = file("../%s/${var.name}")
}
"""


def check_unrelated_root(clone: Path, review_commit: Reviewer) -> str:
    """Add a root before the commit. Beside a file that nothing reads, the root opens a computed name."""
    review = review_commit(clone)
    is_unread = review.verdict == "incomplete" and not review.coverage.unit_count and review.preview.files
    folder = dirname(review.preview.files[0].path) if is_unread else "unrelated"
    files = {"unrelated/main.tf": _UNRELATED_ROOT % folder}
    with _copy_clone(clone) as copy:
        _run_git(copy, "reset", "--hard", "HEAD^")
        _commit_files(copy, files)
        _run_git(copy, "read-tree", "--reset", "-u", review.head)
        _commit_files(copy, files)
        other_review = review_commit(copy)
    return _compare_results((review.verdict, review.summary), (other_review.verdict, other_review.summary))


def check_new_overlay(clone: Path, review_commit: Reviewer, seed: int) -> str | None:
    bases = sorted(path.parent.relative_to(clone) for path in clone.rglob("kustomization.yaml"))
    if not bases:
        return None
    base = random.Random(seed).choice(bases)
    with _copy_clone(clone) as copy:
        _commit_files(copy, {"added/kustomization.yaml": f"namespace: added\nresources: [../{base}]\n"})
        review = review_commit(copy)
    differences = [difference for effect in review.preview.effects for difference in effect.differences]
    subjects = [difference.subject for difference in differences if difference.before]
    subjects += [
        finding.subject for finding in review.checks.findings if finding.rule in ("removed", "data-lost")
    ]
    return ", ".join(subjects)


def check_routes_agree(clone: Path, routes: Routes) -> str:
    terminal_lines = list_result_lines("\n".join(routes.review_in_terminal(clone).iter_lines()))
    mcp_lines = list_result_lines(routes.review_over_mcp(clone))
    service_lines = list_result_lines(routes.review_in_service(clone))
    return _compare_results(terminal_lines, mcp_lines) or _compare_results(terminal_lines, service_lines)


def check_init(clone: Path, routes: Routes) -> str:
    """Nothing is fetched, so the result must be the same. Only the remedy that a gap names may differ."""

    def read_result(copy: Path) -> list[str]:
        lines = list_result_lines(routes.review_over_mcp(copy))
        return [line for line in lines if not line.startswith("not previewed")]

    with _copy_clone(clone) as copy:
        old_lines = read_result(copy)
        routes.run_command(copy, "init", "--yes")
        if not old_lines or not (copy / "interlock.yaml").exists():
            return "there is no review, or init wrote no settings"
        return _compare_results(old_lines, read_result(copy))


@click.command()
@add_folders_argument
@click.option("--seed", default=0, help="Chooses the base of the new overlay.")
@click.option("--program", type=click.Path(exists=True, path_type=Path), help="Another `interlock` to check.")
def main(folders: tuple[Path, ...], seed: int, program: Path | None) -> None:
    """Check the last commit of each clone in FOLDERS."""
    failures_by_property: dict[str, list[bool]] = {}
    for clone in find_clones(folders):
        with tempfile.TemporaryDirectory() as home:
            routes = Routes(program or this_interlock(), Path(home))
            outcomes = {
                "an unrelated root changes the verdict": check_unrelated_root(
                    clone, routes.review_in_terminal
                ),
                "a new overlay deletes something": check_new_overlay(clone, routes.review_in_terminal, seed),
                "terminal, MCP and service disagree": check_routes_agree(clone, routes),
                "init makes the result worse": check_init(clone, routes),
            }
        for name, difference in outcomes.items():
            if difference is not None:
                click.echo(f"{clone.name}: {name}: {difference or 'no'}")
                failures_by_property.setdefault(name, []).append(bool(difference))
    report(
        [
            at_most(name, sum(failures), 0, f"of {len(failures)}")
            for name, failures in failures_by_property.items()
        ]
    )


def _compare_results(first: object, second: object) -> str:
    return "" if first == second else f"{first} became {second}"


@contextmanager
def _copy_clone(clone: Path) -> Iterator[Path]:
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder, clone.name)
        _run_git(clone, "clone", ".", str(copy))
        yield copy


def _commit_files(clone: Path, files: Mapping[str, str]) -> None:
    for path, text in files.items():
        (clone / path).parent.mkdir(exist_ok=True)
        (clone / path).write_text(text)
    _run_git(clone, "add", "--force", *files)
    _run_git(clone, "commit", "--allow-empty", "--message", "Add files")


def _run_git(clone: Path, *arguments: str) -> None:
    command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments]
    subprocess.run(command, cwd=clone, check=True, capture_output=True)
