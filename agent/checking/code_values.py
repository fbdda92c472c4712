"""Finds support for a value that code gives without spelling it: a range of lines."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.answers.code_citations import resolve_code_citation
from interlock.core.evidence.model import Evidence


def is_read_line_range(value: str, cited_evidence: Sequence[Evidence]) -> bool:
    """Return whether the value is `path:first-last`, and both of those lines were read."""
    path, _, lines = value.partition(":")
    locators = [locator for evidence in cited_evidence for locator in evidence.locators]
    return all(
        re.fullmatch(r"\d{1,9}", line) and resolve_code_citation(f"{path}:{line}", locators)
        for line in lines.split("-")
    )
