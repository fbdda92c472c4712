"""What a reader of the audit log may not read leaves no hash behind."""

from dataclasses import fields

import pytest

from interlock.core.audit import Record
from interlock.surfaces.http.pages.service.audit_questions import remove_question_traces


@pytest.mark.parametrize("kind", ["note.saved", "feedback.given"])
def test_a_note_or_a_rating_keeps_its_author_and_loses_its_hash(kind):
    body = {"principal": "oidc:ana", "note": "note-1", "sha256": "ab" * 32}
    record = Record(**{field.name: "" for field in fields(Record)} | {"kind": kind, "body": body})
    assert remove_question_traces(record).body == {"principal": "oidc:ana", "note": "note-1"}
