"""Finds support for a value that code gives without spelling it: a range of lines."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.answers.code_citations import resolve_code_citation
from interlock.core.evidence.model import Evidence


def is_read_line_range(value: str, cited_evidence: Sequence[Evidence]) -> bool:
    """Return whether the value is like `path:3,8-12`, and each of those lines was read."""
    path, _, lines = value.partition(":")
    locators = [locator for evidence in cited_evidence for locator in evidence.locators]
    return all(
        re.fullmatch(r"\d{1,9}", line) and resolve_code_citation(f"{path}:{line}", locators)
        for line in re.split(r"-|, ?", lines)
    )
