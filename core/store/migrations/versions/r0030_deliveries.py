"""Tracks the delivery of each outbox event, and counts the crashes of each job."""

import sqlalchemy as sa
from alembic import op

revision = "r0030"
down_revision = "r0029"
_CURSOR = "outbox:slack"


def upgrade() -> None:
    """Events up to Slack's cursor count as delivered, and a follow-up's posts take the key of their turn."""
    op.add_column("outbox", sa.Column("delivered_at", sa.String(40)))
    op.add_column("outbox", sa.Column("position", sa.Integer))
    op.add_column("job", sa.Column("crashes", sa.Integer))
    op.execute(
        f"UPDATE outbox SET delivered_at = at WHERE id <= (SELECT seq FROM cursor WHERE name = '{_CURSOR}')"  # noqa: S608
    )
    op.create_index("outbox_undelivered", "outbox", ["delivered_at", "conversation"])
    op.execute(
        "INSERT INTO posted (key, channel, root, message, at) "
        "SELECT turn.key, posted.channel, posted.root, posted.message, posted.at "
        "FROM turn JOIN posted ON posted.key = 'follow-up:' || turn.id "
        "WHERE turn.key LIKE 'follow:%' AND turn.key NOT IN (SELECT key FROM posted)"
    )


def downgrade() -> None:
    """Drop the columns. Slack's cursor has not moved, and a repeated event posts nothing."""
    op.drop_index("outbox_undelivered", "outbox")
    op.drop_column("job", "crashes")
    op.drop_column("outbox", "position")
    op.drop_column("outbox", "delivered_at")
