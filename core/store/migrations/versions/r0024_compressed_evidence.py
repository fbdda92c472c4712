"""Adds the column for compressed evidence. Earlier rows stay as they are, and expire with their retention."""

import json

import sqlalchemy as sa
from alembic import op

from interlock.core.store.compression import decompress_evidence

revision = "r0024"
down_revision = "r0023"


def upgrade() -> None:
    """Add `evidence.compressed`."""
    op.add_column("evidence", sa.Column("compressed", sa.LargeBinary))


def downgrade() -> None:
    """Write the compressed rows into the earlier columns, and drop the column."""
    evidence = sa.table(
        "evidence",
        sa.column("id"),
        sa.column("body", sa.JSON),
        sa.column("full_text"),
        sa.column("compressed", sa.LargeBinary),
    )
    connection = op.get_bind()
    evidence_ids = connection.scalars(
        sa.select(evidence.c.id).where(evidence.c.compressed.is_not(None))
    ).all()
    for evidence_id in evidence_ids:
        is_this_row = evidence.c.id == evidence_id
        compressed = connection.execute(sa.select(evidence.c.compressed).where(is_this_row)).scalar_one()
        content = json.loads(decompress_evidence(compressed))
        connection.execute(sa.update(evidence).where(is_this_row).values(content))
    op.drop_column("evidence", "compressed")
