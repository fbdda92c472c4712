"""Adds the tables that store the history of clusters."""

import sqlalchemy as sa
from alembic import op

revision = "r0015"
down_revision = "r0014"


def upgrade() -> None:
    """Create the `history_record` and `history_period` tables."""
    op.create_table(
        "history_record",
        sa.Column("id", sa.String(32), primary_key=True),
        sa.Column("cluster", sa.String(256), nullable=False),
        sa.Column("resource", sa.String(64), nullable=False),
        sa.Column("namespace", sa.String(64), nullable=False),
        sa.Column("name", sa.String(256), nullable=False),
        sa.Column("owner", sa.String(256), nullable=False),
        sa.Column("at", sa.String(40), nullable=False),
        sa.Column("ended_at", sa.String(40), nullable=False),
        sa.Column("size", sa.Integer, nullable=False),
        sa.Column("body", sa.LargeBinary, nullable=False),
    )
    op.create_index("history_record_namespace", "history_record", ["cluster", "resource", "namespace", "at"])
    op.create_index("history_record_age", "history_record", ["cluster", "resource", "ended_at", "size"])
    op.create_table(
        "history_period",
        sa.Column("id", sa.Integer, primary_key=True, autoincrement=True),
        sa.Column("cluster", sa.String(256), nullable=False),
        sa.Column("resource", sa.String(64), nullable=False),
        sa.Column("namespace", sa.String(64), nullable=False),
        sa.Column("started_at", sa.String(40), nullable=False),
        sa.Column("ended_at", sa.String(40), nullable=False),
    )


def downgrade() -> None:
    """Drop both tables."""
    op.drop_table("history_period")
    op.drop_table("history_record")
