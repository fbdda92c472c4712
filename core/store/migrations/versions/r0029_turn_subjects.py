"""Adds the index by which earlier incidents of a workload or alert are found."""

import sqlalchemy as sa
from alembic import op

revision = "r0029"
down_revision = "r0028"


def upgrade() -> None:
    """Create the `turn_subject` table."""
    op.create_table(
        "turn_subject",
        sa.Column("subject", sa.String(32), primary_key=True),
        sa.Column("turn", sa.Integer, primary_key=True, autoincrement=False),
    )
    op.create_index("turn_subject_turn", "turn_subject", ["turn"])


def downgrade() -> None:
    """Drop the table."""
    op.drop_table("turn_subject")
