"""An export verifies only if nothing was added to it, or if the addition is named."""

import json

import pytest

from interlock.core.audit.chain import GENESIS, Reason, Record, encode_record_content, link
from interlock.core.audit.export_file import verify_export
from interlock.core.audit.formats import convert_record_to_json
from interlock.core.audit.reasons import REASON_DIGEST_FIELD, compute_reason_digest

REASON = Reason("I read the diff", "a" * 32)
COVERED_BODY = {REASON_DIGEST_FIELD: compute_reason_digest(REASON)}
COVERED = {"text": REASON.text, "salt": REASON.salt, "covered": True}
UNCOVERED = {"text": "an early reason", "salt": "", "covered": False}


def build_line(kind, body, **added_fields):
    at = "2026-03-31T12:00:00Z"
    record = Record(1, at, kind, body, GENESIS, link(GENESIS, encode_record_content(1, at, kind, body)))
    return json.dumps(convert_record_to_json(record) | added_fields).encode()


@pytest.mark.parametrize(
    "line",
    [
        build_line("change.request", {}, reason=UNCOVERED),
        build_line("change.request", {}, reason=COVERED),
        build_line("change.approve", {}, reason=COVERED),
        build_line("change.approve", COVERED_BODY, reason=UNCOVERED),
        build_line("change.approve", COVERED_BODY, reason=COVERED | {"by": "ana"}),
        build_line("change.request", {}, approved_by="ana"),
        b'{"kind": "change.approve", ' + build_line("change.request", {})[1:],
    ],
)
def test_a_field_that_no_export_writes_fails_the_file(line):
    assert verify_export([line]).broken_at == 1


@pytest.mark.parametrize(
    ("line", "uncovered"),
    [
        (build_line("change.approve", COVERED_BODY, reason=COVERED, people={}, context={}), {}),
        (build_line("change.approve", {}, reason=UNCOVERED), {"reason": [1]}),
        (build_line("signin", {}, people={"p": {}}, context={"a": 1}), {"people": [1], "context": [1]}),
    ],
)
def test_the_fields_that_no_hash_covers_are_named(line, uncovered):
    verification = verify_export([line])
    assert (verification.intact, verification.uncovered) == (True, uncovered)
