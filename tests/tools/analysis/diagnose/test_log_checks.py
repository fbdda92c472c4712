"""Checks of logs: each finds the example of its own docstring, and is silent about a line that only looks like it."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.checks.registry import RegisteredCheck, load_all_checks
from interlock.tools.analysis.diagnose.docgen import parse_docstring_sections
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.scope import build_diagnosis_scope
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding
from tests.support.log_examples import OF_LOGS, list_example_lines

NOW = datetime(2026, 5, 6, 14, 0, tzinfo=UTC)
OWNER = ObjectRef("Deployment", "shop", "web")


def _found(check: RegisteredCheck, *lines: str) -> list[Finding]:
    scene = DiagnosisContext(
        None, build_diagnosis_scope("shop", "", "", None), NOW, timedelta(hours=3), ["shop"]
    )
    at = [NOW - timedelta(minutes=2 * place) for place in range(len(lines))]
    told = zip(at, lines, strict=True)
    scene.set_log_lines(WorkloadLogLine(at, line, OWNER, "web-1", "shop", "", "pod") for at, line in told)
    return [finding for finding in check.check.find(scene) if finding.state == "active"]


@pytest.mark.parametrize("check", OF_LOGS, ids=lambda check: check.id)
def test_a_check_of_logs_finds_its_own_example_and_nothing_that_looks_like_it(check: RegisteredCheck) -> None:
    wrong, near, well = list_example_lines(check)
    (finding,) = _found(check, *wrong)
    assert check.check.build_brief(finding).next_step
    assert not _found(check, *near)
    assert not _found(check, *well)


def test_a_line_has_one_explanation() -> None:
    by_id = {each.id: each for each in load_all_checks()}
    for check in OF_LOGS:
        example = parse_docstring_sections(check.doc.split("\n\n", 1)[-1])["Example"].strip()
        assert not _found(by_id["application_errors"], f"ERROR {example}", f"ERROR {example}"), check.id
