"""The outcome of a review's checks. It depends on the asker and the time, so no signature covers it."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.assessment.model import ChangeFinding
from interlock.core.strict_model import StrictModel


class ChangeChecks(StrictModel):
    """The findings, worst first. `gaps` say what could not be checked, and `query_runs` what new queries return."""

    findings: tuple[ChangeFinding, ...] = ()
    gaps: tuple[str, ...] = ()
    query_runs: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    """The checks that are not set up. They do not affect the verdict."""

    def merge_findings(self) -> list[ChangeFinding]:
        """Return one finding for those that differ only in their environment. It names all of them."""
        environments: dict[ChangeFinding, list[str]] = {}
        for finding in self.findings:
            shared_part = finding.model_copy(update={"environment": "", "key": ""})
            environments.setdefault(shared_part, []).append(finding.environment)
        return [
            finding.model_copy(update={"environment": ", ".join(filter(None, dict.fromkeys(names)))})
            for finding, names in environments.items()
        ]

    def iter_lines(self) -> Iterator[str]:
        yield from (finding.format_line() for finding in self.merge_findings())
        yield from (f"query run: {outcome}" for outcome in self.query_runs)
        yield from (f"not checked: {gap}" for gap in self.gaps)
        yield from (f"note: {note}" for note in self.notes)
