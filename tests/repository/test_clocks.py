"""No test file reads the clock when it is collected: a whole run takes long enough for "30 minutes ago" to be an hour ago."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

CLOCKS = ("datetime.now", "date.today", "time.time", "time.time_ns", "minutes_ago")


def clock_readings(node: ast.AST) -> Iterator[ast.Call]:
    """The calls of a clock that run on import: at the top, in a class, a decorator or a default."""
    if isinstance(node, ast.Call) and ast.unparse(node.func).endswith(CLOCKS):
        yield node
    inner = list(ast.iter_child_nodes(node))
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
        inner = [*node.decorator_list, node.args]
    elif isinstance(node, ast.Lambda):
        inner = [node.args]
    for child in inner:
        yield from clock_readings(child)


@pytest.mark.system
def test_no_test_reads_the_clock_on_import(repo_root: Path) -> None:
    found = [
        f"{path.relative_to(repo_root)}:{call.lineno}"
        for path in sorted((repo_root / "tests").rglob("*.py"))
        if "node_modules" not in path.parts and any(f"{clock}(" in path.read_text() for clock in CLOCKS)
        for call in clock_readings(ast.parse(path.read_bytes()))
    ]
    assert found == [], "read the clock inside the test or in a fixture"


def test_the_walk_sees_what_runs_on_import_and_nothing_else() -> None:
    source = "A = minutes_ago(5)\n@mark(time.time())\ndef f(at=datetime.now()):\n    return datetime.now()\n"
    assert [call.lineno for call in clock_readings(ast.parse(source))] == [1, 2, 3]
