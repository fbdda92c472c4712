"""Adds the table of every name under which an id signed in, and gives known ids time to get an address."""

from datetime import UTC, datetime, timedelta

import sqlalchemy as sa
from alembic import op

revision = "r0022"
down_revision = "r0021"
_GRACE = timedelta(days=14)


def upgrade() -> None:
    """Create the `signin_name` table, and start the grace of the ids that have no e-mail address."""
    op.create_table(
        "signin_name",
        sa.Column("principal", sa.String(256), primary_key=True),
        sa.Column("name", sa.String(320), primary_key=True),
    )
    op.create_index("signin_name_name", "signin_name", ["name"])
    op.add_column("signin", sa.Column("grace_until", sa.String(40)))
    signin = sa.table("signin", sa.column("address", sa.String), sa.column("grace_until", sa.String))
    grace_until = (datetime.now(UTC) + _GRACE).isoformat()
    op.execute(signin.update().where(~signin.c.address.contains("@")).values(grace_until=grace_until))


def downgrade() -> None:
    """Drop the column and the table."""
    op.drop_column("signin", "grace_until")
    op.drop_table("signin_name")
