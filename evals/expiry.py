"""Finds the entries whose results are too old. Each must run again, or be deleted with its code and rows."""

from __future__ import annotations

from collections.abc import Iterable

from evals.entries import ENTRIES
from evals.rows import UNRELEASED, Row

MAX_AGE_IN_MINOR_VERSIONS = 3
FIRST_VERSION_BY_RELEASE_PROOF = {"prove-matrices": (0, 6), "install-latest": (0, 7)}
"""From that version on, each release needs a row of the proof."""
SAFETY_PROOFS = frozenset(
    {
        "coverage-approvals",
        "lab-edits",
        "lab-tasks",
        "prove-actions",
        "prove-approval-crashes",
        "prove-approvals",
        "prove-connections",
        "prove-edits",
        "prove-matrices",
        "prove-mcp-guards",
        "prove-mutation",
        "prove-pull-requests",
        "prove-terraform-guards",
        "prove-terraform-network",
        "safety",
        "safety-edits",
    }
)
"""These show that only approved changes happen and that no secret leaves. They stay, however old their rows are."""
_SUITES_OF_USERS = frozenset({"feedback"})
"""Users bring the cases, so the project has no row."""


def list_expired_entries(rows: Iterable[Row], version: str) -> list[str]:
    """List the entries that need a recent row at `version` and have none."""
    kept_names = {row.suite for row in rows if _is_recent(row, version)}
    kept_names |= SAFETY_PROOFS | _SUITES_OF_USERS
    return [name for name, entry in ENTRIES.items() if entry.kind != "tool" and name not in kept_names]


def list_unproven_releases(rows: Iterable[Row], versions: Iterable[str], proof: str) -> list[str]:
    """List the releases without a passed run of the whole proof."""
    proven_versions = {row.version for row in rows if row.suite == proof and row.passed and not row.arguments}
    first_version = FIRST_VERSION_BY_RELEASE_PROOF[proof]
    due_versions = (version for version in versions if _parse_version(version) >= first_version)
    return sorted(set(due_versions) - proven_versions)


def _is_recent(row: Row, version: str) -> bool:
    """A row without a version would never age, so it does not count. A new major version outdates all rows."""
    if row.version == UNRELEASED:
        return False
    major, minor = _parse_version(version)
    oldest_version = (major, minor - MAX_AGE_IN_MINOR_VERSIONS)
    return _parse_version(row.version) >= oldest_version


def _parse_version(version: str) -> tuple[int, int]:
    major, minor = version.split(".")[:2]
    return int(major), int(minor)
