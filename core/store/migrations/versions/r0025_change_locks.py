"""Adds the table by which changes that can affect each other run in turn."""

import sqlalchemy as sa
from alembic import op

revision = "r0025"
down_revision = "r0024"


def upgrade() -> None:
    """Create the `change_lock` table."""
    op.create_table(
        "change_lock",
        sa.Column("name", sa.String(64), primary_key=True),
        sa.Column("change", sa.String(32), nullable=False),
        sa.Column("use_count", sa.Integer, nullable=False),
    )


def downgrade() -> None:
    """Drop the table."""
    op.drop_table("change_lock")
