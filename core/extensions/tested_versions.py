"""Compares the installed libraries with `constraints.txt`, which has the versions that the tests run with."""

from __future__ import annotations

import re
from functools import cache
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path

CONSTRAINTS_PATH = Path(__file__).absolute().parents[2] / "constraints.txt"


@cache
def is_untested_version(package: str) -> bool:
    """Return whether the package is installed in a version that the tests do not run with."""
    try:
        return (package, version(package)) not in _read_tested_versions()
    except PackageNotFoundError:
        return False


def has_only_tested_versions() -> bool:
    return not any(is_untested_version(package) for package, _ in _read_tested_versions())


@cache
def _read_tested_versions() -> frozenset[tuple[str, str]]:
    constraints = CONSTRAINTS_PATH.read_text(encoding="utf-8")
    return frozenset(re.findall(r"^([\w.-]+)==(\S+)", constraints, re.MULTILINE))
