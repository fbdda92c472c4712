"""Adds the diagnosed cause of an alert, and the incident that another was merged into."""

import sqlalchemy as sa
from alembic import op

revision = "r0016"
down_revision = "r0015"


def upgrade() -> None:
    """Add `incident_alert.cause` and `incident.merged_into`."""
    op.add_column("incident_alert", sa.Column("cause", sa.JSON(none_as_null=True)))
    op.add_column("incident", sa.Column("merged_into", sa.String(16)))


def downgrade() -> None:
    """Drop both columns."""
    op.drop_column("incident", "merged_into")
    op.drop_column("incident_alert", "cause")
