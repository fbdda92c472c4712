"""Adds the columns by which the inbox orders and admits the questions of all surfaces."""

import sqlalchemy as sa
from alembic import op

revision = "r0026"
down_revision = "r0025"

_COLUMN_LENGTHS = {"asker": 256, "turn_at": 40, "home": 128, "announced_at": 40, "throttled_until": 40}


def upgrade() -> None:
    """Add the columns. They may be null, so replicas of the previous release can still write rows."""
    for name, length in _COLUMN_LENGTHS.items():
        op.add_column("inbox", sa.Column(name, sa.String(length)))


def downgrade() -> None:
    """Drop the columns."""
    for name in _COLUMN_LENGTHS:
        op.drop_column("inbox", name)
