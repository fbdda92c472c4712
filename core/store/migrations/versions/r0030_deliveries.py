"""Tracks the delivery of each outbox event, counts the crashes of each job, and records a change's end."""

import sqlalchemy as sa
from alembic import op

from interlock.core.store.earlier_deliveries import carry_over_deliveries

revision = "r0030"
down_revision = "r0029"


def upgrade() -> None:
    """Add the columns, and keep what was posted from being posted again."""
    op.add_column("outbox", sa.Column("delivered_at", sa.String(40)))
    op.add_column("outbox", sa.Column("position", sa.Integer))
    op.add_column("job", sa.Column("crashes", sa.Integer))
    op.add_column("change", sa.Column("ending", sa.JSON(none_as_null=True)))
    op.add_column("change", sa.Column("ending_due_at", sa.String(40)))
    op.create_index("change_ending_due", "change", ["ending_due_at"])
    op.create_index("change_conversation", "change", ["conversation", "requested_at"])
    op.create_index("change_requested", "change", ["requested_at"])
    op.create_index("decision_change", "decision", ["change"])
    carry_over_deliveries(op.get_bind())
    op.create_index("outbox_undelivered", "outbox", ["delivered_at", "conversation"])


def downgrade() -> None:
    """Drop the columns. Slack's cursor has not moved, and a repeated event posts nothing."""
    op.drop_index("outbox_undelivered", "outbox")
    op.drop_index("decision_change", "decision")
    for name in ("change_requested", "change_conversation", "change_ending_due"):
        op.drop_index(name, "change")
    op.drop_column("change", "ending_due_at")
    op.drop_column("change", "ending")
    op.drop_column("job", "crashes")
    op.drop_column("outbox", "position")
    op.drop_column("outbox", "delivered_at")
