"""A range of lines passes the lookup only if the cited code gives it."""

from datetime import UTC, datetime

import pytest

from interlock.agent.answers.citations.lookup import IndexedText
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.outline import parse_answer_outline
from interlock.agent.llm.checking.support import Statement, SupportFinder
from interlock.core.evidence.model import Evidence, FileLocator

CODE = 'infra/db.tf:15 name = "ledger-${var.env}-db"\ninfra/db.tf:29 env = "production"\ninfra/db.tf:30 id = "${a}-${b}"'


@pytest.mark.parametrize(
    ("value", "is_supported"),
    [
        ("db.tf:15-29", True),
        ("db.tf:15-77", False),
        ("db.tf:15,29-30", True),
        ("db.tf:15,29-77", False),
        ("cache.tf:15-29", False),
        ("ledger-staging-db", False),
        ("production-infra", False),
    ],
)
def test_the_lookup_follows_line_ranges(value, is_supported):
    locators = tuple(
        FileLocator(path="db.tf", start_line=line, end_line=line, repository="infra") for line in (15, 29, 30)
    )
    evidence = EvidenceList()
    evidence.add(
        Evidence(
            id="ev_1",
            tool="iac_grep",
            args={},
            kind="document",
            subject="",
            text=CODE,
            data={},
            taken_at=datetime(2026, 1, 1, tzinfo=UTC),
            principal="local:ana",
            locators=locators,
        )
    )
    (support,) = SupportFinder(evidence, "").find_supporting_evidence([Statement(f"See `{value}`.", ("E1",))])
    assert (not support.missing_values) is is_supported


@pytest.mark.parametrize(
    ("schedule", "times"),
    [
        ('"37 3 * * 1"', {"03:37"}),
        ("cron(0 22 ? * MON *)", {"22:00"}),
        ("*/5 3 * * *", set()),
        ("37 3 rows", set()),
    ],
)
def test_a_cron_schedule_gives_its_time_of_day(schedule, times):
    assert IndexedText(f"schedule: {schedule}").clock_times == times


def test_a_citation_at_the_end_of_a_list_covers_that_list_only():
    outline = parse_answer_outline(
        "It has two parts.\n\n- The api runs.\n- The web runs. [E2]", EvidenceList()
    )
    assert [placed.statement.nearby_citations for placed in outline.statements] == [(), ("E2",), ("E2",)]
