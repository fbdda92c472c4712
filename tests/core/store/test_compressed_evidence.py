"""Evidence is stored compressed, and rows from before that stay readable."""

from datetime import UTC, datetime

import pytest
from alembic import command
from alembic.config import Config
from sqlalchemy import select, update

from interlock.core.errors import StoreFailed
from interlock.core.evidence.model import Evidence, generate_evidence_id
from interlock.core.identity import Principal
from interlock.core.store import MIGRATIONS_DIR, open_store, tables
from interlock.core.store.backup import restore_database_backup, write_database_backup
from interlock.core.store.compression import decompress_evidence
from interlock.core.store.evidence import EvidenceStore

OWNER = Principal("local:ana")
FULL_TEXT = "\n".join(f"pod checkout-{number} is größer 💡" for number in range(400))


def save_evidence(store):
    evidence = Evidence(
        id=generate_evidence_id(),
        tool="pod_logs",
        args={"pod": "checkout"},
        kind="log",
        subject="",
        text=FULL_TEXT[:2_000],
        taken_at=datetime(2026, 4, 18, tzinfo=UTC),
        principal=OWNER.id,
        data={"z": 1, "a": [1.5, None]},
    )
    with store.write() as connection:
        return EvidenceStore(store).save_evidence(connection, evidence, FULL_TEXT)


def assert_is_readable(store, evidence):
    stored_evidence = EvidenceStore(store).get(evidence.id, OWNER)
    assert stored_evidence == evidence
    assert list(stored_evidence.data) == ["z", "a"]
    assert EvidenceStore(store).read_full_text_page(evidence.handle, OWNER) == (FULL_TEXT, None)


def test_evidence_is_stored_compressed_and_survives_a_backup(either_store, tmp_path):
    evidence = save_evidence(either_store)
    assert_is_readable(either_store, evidence)
    with either_store.read() as connection:
        row = connection.execute(select(tables.evidence)).one()
    assert len(row.compressed) + len(str(row.body)) + len(row.full_text or "") < len(FULL_TEXT) / 5
    write_database_backup(either_store, tmp_path / "backup")
    restored_store = open_store(f"sqlite:///{tmp_path / 'restored.db'}")
    restore_database_backup(restored_store, tmp_path / "backup")
    assert_is_readable(restored_store, evidence)
    restored_store.close()


def test_evidence_survives_a_downgrade_and_is_then_read_uncompressed(either_store):
    evidence = save_evidence(either_store)
    config = Config()
    config.set_main_option("script_location", str(MIGRATIONS_DIR))
    with either_store.engine.begin() as connection:
        config.attributes["connection"] = connection
        command.downgrade(config, "r0023")
        command.upgrade(config, "head")
        assert connection.scalar(select(tables.evidence.c.full_text)) == FULL_TEXT
    assert_is_readable(either_store, evidence)


def test_the_dictionary_still_reads_what_was_stored_with_it():
    stored_bytes = bytes.fromhex("78bbf3beeed8c34cf9864ab5b500520b0717")
    assert decompress_evidence(stored_bytes) == b'{"body":{"id":"ev_1"}}'


def test_damaged_evidence_is_reported(either_store):
    evidence = save_evidence(either_store)
    with either_store.write() as connection:
        connection.execute(update(tables.evidence).values(compressed=b"x\x9c"))
    with pytest.raises(StoreFailed, match="is damaged"):
        EvidenceStore(either_store).get(evidence.id, OWNER)
