"""Adds the receipts of the questions that arrive over HTTP."""

import sqlalchemy as sa
from alembic import op

revision = "r0027"
down_revision = "r0026"


def upgrade() -> None:
    """Create the `receipt` table."""
    op.create_table(
        "receipt",
        sa.Column("id", sa.String(40), primary_key=True),
        sa.Column("principal", sa.String(256), nullable=False),
        sa.Column("groups", sa.JSON, nullable=False),
        sa.Column("conversation", sa.String(64), nullable=False),
        sa.Column("digest", sa.String(64), nullable=False),
        sa.Column("at", sa.String(40), nullable=False),
        sa.Column("error", sa.JSON(none_as_null=True)),
    )


def downgrade() -> None:
    """Drop the table."""
    op.drop_table("receipt")
