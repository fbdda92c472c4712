"""A quotation from a log in JSON, where quotation marks have a backslash before them, stands in its evidence."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from interlock.agent.report.claim_support import is_supported_by_citations
from interlock.agent.report.reply_check import is_grounded_in_sources
from interlock.core.evidence.model import Evidence, generate_evidence_id

NOW = datetime(2026, 5, 6, 14, 0, tzinfo=UTC)
LINE = r'{"level": "error", "msg": "column \"owner_id\" of relation \"folders\" contains null values"}'


@pytest.mark.parametrize(
    ("said", "true"),
    [
        ('Its log says: “column "owner_id" of relation "folders" contains null values”', True),
        ('Its log says: “column "owner" of relation "folders" contains null values”', False),
        ('Its log says: “column "owner_id" of relation "files" contains null values”', False),
    ],
)
def test_marks_with_a_backslash_are_marks(said: str, true: bool) -> None:
    assert is_grounded_in_sources(said, [LINE], NOW) is true


@pytest.mark.parametrize(("hour", "true"), [("00:00", True), ("01:00", False)])
def test_a_time_between_plain_marks_is_its_speakers_where_the_log_has_it(hour: str, true: bool) -> None:
    said = f'maps logs "limit reached, next lookup at {hour} UTC".'
    assert is_grounded_in_sources(said, ["ERROR limit reached, next lookup at 00:00 UTC"], NOW) is true


@pytest.mark.parametrize(
    ("said", "true"),
    [
        ("ConfigMap geo/maps: metadata.annotations.changed: HOURS 72 -> 0, as a cafe had moved", True),
        ("ConfigMap geo/maps: metadata.annotations.changed: HOURS 0 -> 72, as a cafe had moved", False),
        ("ConfigMap geo/till: metadata.annotations.changed: HOURS 72 -> 0, as a cafe had moved", False),
    ],
)
def test_a_whole_field_behind_the_name_of_its_object_holds(said: str, true: bool) -> None:
    text = "data.HOURS: 0\nmetadata.annotations.changed: HOURS 72 -> 0, as a cafe had moved"
    item = Evidence(
        generate_evidence_id(), "kubernetes_get", {}, "object", "ConfigMap geo/maps", text, NOW, "ana"
    )
    assert is_supported_by_citations(said, [item]) is true
