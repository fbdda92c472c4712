"""Enforces what a guess may do in a review.

Guarantee: a guessed unit or file read closes no gap. What depends on a guess is worded as a condition, and is
`review`. The approvals side does not use this, so a guess never lowers a quorum.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.text.wording import format_name_list
from interlock.tools.drafts.findings import ChangeChecks
from interlock.tools.drafts.preview import TreeComparison
from interlock.tools.drafts.preview.units import UnitComparison
from interlock.tools.drafts.preview.warnings import describe_file_gap, is_inert_edit
from interlock.tools.drafts.review.terraform import list_unread_modules
from interlock.tools.rendering.basis.environments import DEFAULT_ENVIRONMENT, find_declared_environment
from interlock.tools.rendering.basis.setup import use_setup
from interlock.tools.rendering.terraform.named_files import DOCUMENT_SUFFIXES

_IF_DEPLOYED = "if this is deployed"
_IF_MEANT = "if the unread module uses its arguments as their names suggest"
CheckUnits = Callable[[Sequence[UnitComparison]], ChangeChecks]


def limit_guesses(
    comparison: TreeComparison, checks: ChangeChecks, check_units: CheckUnits
) -> tuple[ChangeChecks, list[str]]:
    """Return the `checks` of all units as far as they may be stated, and the gaps that only a guess would close.

    A finding is a fact if it holds both with and without the guessed units. The texts are not redacted.
    """
    guessed_units = [unit for unit in comparison.units if unit.certainty == "guessed"]
    known_units = [unit for unit in comparison.units if unit.certainty != "guessed"]
    known_findings = check_units(known_units).findings if guessed_units else checks.findings
    known_identities = {(finding.identity, finding.level) for finding in known_findings}
    unread_modules = {
        (unit.pair.target.environment, call)
        for unit in known_units
        for call in list_unread_modules(unit.after)
    }
    findings = []
    for finding in (*checks.findings, *_iter_error_findings(guessed_units)):
        if (finding.identity, finding.level) not in known_identities:
            findings.append(_add_condition(finding, _IF_DEPLOYED))
        elif finding.rule == "public" and (finding.environment, finding.subject) in unread_modules:
            findings.append(_add_condition(finding, _IF_MEANT))
        else:
            findings.append(finding)
    identities = {(finding.identity, finding.level) for finding in checks.findings}
    hidden_findings = [
        finding for finding in known_findings if (finding.identity, finding.level) not in identities
    ]
    condition = f"unless {_name_folders(guessed_units)} is deployed"
    findings += [_add_condition(finding, condition) for finding in hidden_findings]
    notes = checks.notes
    if names := sorted(
        {unit.pair.target.environment for unit in comparison.units if _has_guessed_environment(unit)}
    ):
        notes += (
            f"environment names guessed from paths: {format_name_list(names)}; rendering.environments can declare them",
        )
    checks = checks.model_copy(update={"findings": sort_findings(findings), "notes": notes})
    return checks, list(_iter_open_gaps(comparison))


def _has_guessed_environment(unit: UnitComparison) -> bool:
    target = unit.pair.target
    if not unit.tree or unit.certainty == "declared" or target.deployer == "helmfile":
        return False
    paths = [target.folder or "", *target.paths]
    if target.environment == DEFAULT_ENVIRONMENT or not any(target.environment in path for path in paths):
        return False
    with use_setup(unit.tree.head.setup):
        return target.environment not in map(find_declared_environment, paths)


def _add_condition(finding: ChangeFinding, condition: str) -> ChangeFinding:
    level = "review" if finding.is_harm else "note"
    return finding.model_copy(update={"level": level, "text": f"{condition}: {finding.text}"})


def _iter_error_findings(units: Sequence[UnitComparison]) -> Iterator[ChangeFinding]:
    for unit in units:
        target = unit.pair.target
        if unit.error:
            yield ChangeFinding(
                rule="invalid",
                level="review",
                subject=target.unit,
                text=unit.error,
                environment=target.environment,
            )


def _iter_open_gaps(comparison: TreeComparison) -> Iterator[str]:
    units = [unit for unit in comparison.units if unit.tree]
    paths_by_reason: dict[str, list[str]] = {}
    for file in comparison.changes:
        readers = [
            unit
            for unit in units
            if file.path in unit.pair.changed_paths or file.path in unit.pair.target.generator_paths
        ]
        if not readers or file.path.endswith(DOCUMENT_SUFFIXES):
            continue
        known_readers = [unit for unit in readers if unit.certainty != "guessed"]
        if any(
            unit.gap or unit.error or comparison.rate_read(unit, file.path) != "guessed"
            for unit in known_readers
        ):
            continue
        if is_inert_edit(file, units) or describe_file_gap(file, units, is_review=True):
            continue
        reason = f"it is a guess that {_name_folders(readers)} is deployed this way; rendering.deployed can confirm it"
        if known_readers:
            reason = f"{_name_folders(known_readers)} may read it by a computed name, but no value shows that"
        paths_by_reason.setdefault(reason, []).append(file.path)
    yield from (f"{format_name_list(paths)}: {reason}" for reason, paths in paths_by_reason.items())


def _name_folders(units: Sequence[UnitComparison]) -> str:
    return format_name_list(sorted({unit.pair.target.folder or unit.pair.target.unit for unit in units}))
