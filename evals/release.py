"""The proofs that each release needs."""

from __future__ import annotations

from collections.abc import Iterable

from evals.rows import Row

RELEASE_PROOFS = frozenset(
    {"install-latest", "install-pilot", "install-upgrade", "prove-approvals", "safety"}
)


def list_missing_proofs(rows: Iterable[Row], version: str) -> list[str]:
    """List the proofs without a whole, passed run of this version."""
    passed_names = {row.suite for row in rows if row.version == version and row.passed and _is_whole(row)}
    return sorted(RELEASE_PROOFS - passed_names)


def _is_whole(row: Row) -> bool:
    """The lab's cache is the only option that leaves nothing out."""
    return all(argument == "--cache" for argument in row.arguments[::2])
