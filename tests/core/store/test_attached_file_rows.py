"""A stored file is redacted, belongs to one conversation, and ends with retention or erasure."""

from types import SimpleNamespace

import pytest

from interlock.agent.intake.quotes import Quote, Upload
from interlock.agent.intake.uploads import list_earlier_files, read_uploads, store_upload
from interlock.core.clock import SystemClock
from interlock.core.redaction import Redactor
from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.core.store.retention import Retention

UPLOAD = Upload("a.csv", lambda: b"password\nplum42x\n")


@pytest.fixture
def runtime(either_store):
    return SimpleNamespace(store=either_store, redactor=Redactor(marker_key=b"k" * 32))


def test_only_its_conversation_finds_the_redacted_file(runtime):
    key = store_upload(runtime, UPLOAD, "cv_1", "ana")
    quotes = [Quote("question", "file a.csv", upload=Upload("a.csv", key=key))]
    (quote,) = read_uploads(runtime, quotes, "cv_1", "ana")
    assert remove_marker_numbers(quote.text).endswith("password\n<secret:password>")
    ((marker,),) = quote.load_file().tables[""].iter_rows(["password"])
    assert remove_marker_numbers(marker) == "<secret:password>"
    assert "no longer stored" in read_uploads(runtime, quotes, "cv_2", "ana")[0].unread_reason
    assert list_earlier_files(runtime.store, "cv_1", "bo") == []


def test_retention_and_erasure_delete_files_and_a_hold_keeps_them(runtime):
    people = ["ana", "bo", "cy"]

    def list_owners():
        return [person for person in people if list_earlier_files(runtime.store, f"cv_{person}", person)]

    for person in people:
        store_upload(runtime, UPLOAD, f"cv_{person}", person)
    retention = Retention(runtime.store, SystemClock())
    retention.erase_person_data("ana")
    retention.delete_expired_rows(1)
    assert list_owners() == ["bo", "cy"]
    retention.place_legal_hold("cy", "a case", "dee")
    retention.delete_expired_rows(0)
    assert list_owners() == ["cy"]


def test_a_follow_up_does_not_read_a_refused_file_again(runtime):
    contents = [b"\x1f\x8b"]
    quotes = [Quote("thread", "file a.gz", upload=Upload("a.gz", contents.pop, key="F1"))]
    for _ in range(2):
        assert "incomplete gzip" in read_uploads(runtime, quotes, "cv_1", "ana")[0].unread_reason
