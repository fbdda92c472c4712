"""The database tables, in SQLAlchemy Core.

Migrations create them. `HEAD_REVISION` names the migration that this code was written for.
"""

from __future__ import annotations

from sqlalchemy import (
    JSON,
    Boolean,
    Column,
    Index,
    Integer,
    LargeBinary,
    MetaData,
    String,
    Table,
    Text,
    UniqueConstraint,
)

HEAD_REVISION = "r0030"
metadata = MetaData()

evidence = Table(
    "evidence",
    metadata,
    Column("id", String(32), primary_key=True),
    Column("principal", String(256), nullable=False),
    Column("tool", String(128), nullable=False),
    Column("taken_at", String(40), nullable=False),
    Column("body", JSON, nullable=False),
    Column("handle", String(40), unique=True),
    Column("full_text", Text),
    Column("compressed", LargeBinary),
)
audit = Table(
    "audit",
    metadata,
    Column("seq", Integer, primary_key=True, autoincrement=False),
    Column("at", String(40), nullable=False),
    Column("kind", String(64), nullable=False),
    Column("body", LargeBinary, nullable=False),
    Column("previous", String(64), nullable=False),
    Column("hash", String(64), nullable=False, unique=True),
)
TURN_FIELD = "turn"
"""The field by which an answer event in the outbox refers to its turn."""
outbox = Table(
    "outbox",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("conversation", String(64), nullable=False),
    Column("at", String(40), nullable=False),
    Column("event", JSON, nullable=False),
    Column("delivered_at", String(40)),
    Column("position", Integer),
    Index("outbox_conversation", "conversation", "id"),
    Index("outbox_undelivered", "delivered_at", "conversation"),
)
turn = Table(
    "turn",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("conversation", String(64), nullable=False),
    Column("principal", String(256), nullable=False),
    Column("at", String(40), nullable=False),
    Column("question", Text, nullable=False),
    Column("answer", JSON, nullable=False),
    Column("origins", JSON(none_as_null=True)),
    Column("key", String(200)),
    Column("question_fields", JSON(none_as_null=True)),
    Index("turn_key", "key", unique=True),
    Index("turn_principal", "principal", "id"),
    Index("turn_conversation", "conversation", "id"),
)
turn_subject = Table(
    "turn_subject",
    metadata,
    Column("subject", String(32), primary_key=True),
    Column("turn", Integer, primary_key=True, autoincrement=False),
    Index("turn_subject_turn", "turn"),
)
person = Table(
    "person",
    metadata,
    Column("pseudonym", String(32), primary_key=True),
    Column("principal", String(256), nullable=False, unique=True),
)
hold = Table(
    "hold",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("subject", String(256), nullable=False),
    Column("reason", Text, nullable=False),
    Column("placed_by", String(256), nullable=False),
    Column("at", String(40), nullable=False),
    Column("released_at", String(40)),
)
job = Table(
    "job",
    metadata,
    Column("name", String(128), primary_key=True),
    Column("due_at", String(40), nullable=False),
    Column("every_seconds", Integer),
    Column("owner", String(128)),
    Column("leased_until", String(40)),
    Column("attempts", Integer, nullable=False),
    Column("error", Text),
    Column("payload", JSON, nullable=False),
    Column("crashes", Integer),
)
cursor = Table(
    "cursor",
    metadata,
    Column("name", String(256), primary_key=True),
    Column("seq", Integer, nullable=False),
    Column("at", String(40), nullable=False),
    Column("error", Text),
)
policy_version = Table(
    "policy_version",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("digest", String(64), nullable=False),
    Column("at", String(40), nullable=False),
    Column("body", JSON, nullable=False),
)
token = Table(
    "token",
    metadata,
    Column("id", String(12), primary_key=True),
    Column("hash", String(64), nullable=False),
    Column("principal", String(256), nullable=False),
    Column("kind", String(16), nullable=False),
    Column("scopes", JSON, nullable=False),
    Column("created_at", String(40), nullable=False),
    Column("expires_at", String(40), nullable=False),
    Column("revoked_at", String(40)),
)
spending = Table(
    "spending",
    metadata,
    Column("principal", String(256), primary_key=True),
    Column("day", String(10), primary_key=True),
    Column("questions", Integer, nullable=False),
    Column("model_tokens", Integer, nullable=False),
)
noted = Table(
    "noted",
    metadata,
    Column("name", String(64), primary_key=True),
    Column("value", JSON, nullable=False),
)
COMMAND_OUTPUT_KEY = "output"
"""The key in `change.outcome` of what a command printed."""
change = Table(
    "change",
    metadata,
    Column("id", String(32), primary_key=True),
    Column("state", String(20), nullable=False),
    Column("cluster", String(128), nullable=False),
    Column("namespace", String(64), nullable=False),
    Column("conversation", String(64), nullable=False),
    Column("requested_at", String(40), nullable=False),
    Column("expires_at", String(40), nullable=False),
    Column("request", JSON, nullable=False),
    Column("digest", String(64), unique=True),
    Column("proposal", LargeBinary),
    Column("card", JSON(none_as_null=True)),
    Column("intent", JSON(none_as_null=True)),
    Column("plan", JSON(none_as_null=True)),
    Column("outcome", JSON(none_as_null=True)),
    Column("note", Text, nullable=False),
    Column("owner", String(64)),
    Column("lease_until", String(40)),
    Column("cancelled_by", String(256)),
    Column("ending", JSON(none_as_null=True)),
    Column("ending_due_at", String(40)),
    Index("change_state", "state", "requested_at"),
    Index("change_ending_due", "ending_due_at"),
    Index("change_conversation", "conversation", "requested_at"),
    Index("change_requested", "requested_at"),
)
decision = Table(
    "decision",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("change", String(32), nullable=False),
    Column("digest", String(64), nullable=False),
    Column("principal", String(256), nullable=False),
    Column("body", LargeBinary, nullable=False),
    Column("signature", String(128), nullable=False),
    UniqueConstraint("digest", "principal"),
    Index("decision_change", "change"),
)
execution = Table(
    "execution",
    metadata,
    Column("digest", String(64), primary_key=True),
    Column("change", String(32), nullable=False),
    Column("cluster", String(128), nullable=False),
    Column("at", String(40), nullable=False),
    Index("execution_at", "cluster", "at"),
)
night_approval = Table(
    "night_approval",
    metadata,
    Column("change", String(32), primary_key=True),
    Column("principal", String(256), nullable=False),
    Column("alias", String(256), nullable=False),
    Column("at", String(40), nullable=False),
    Column("review_due_at", String(40), nullable=False),
    Column("review", JSON(none_as_null=True)),
)
change_lock = Table(
    "change_lock",
    metadata,
    Column("name", String(64), primary_key=True),
    Column("change", String(32), nullable=False),
    Column("use_count", Integer, nullable=False),
)
change_step = Table(
    "change_step",
    metadata,
    Column("change", String(32), primary_key=True),
    Column("key", String(400), primary_key=True),
    Column("state", String(8), nullable=False),
    Column("note", Text, nullable=False),
    Column("at", String(40), nullable=False),
)
change_event = Table(
    "change_event",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("change", String(32), nullable=False),
    Column("at", String(40), nullable=False),
    Column("event", String(20), nullable=False),
    Column("state", String(20), nullable=False),
    Column("principal", String(256), nullable=False),
    Column("note", Text, nullable=False),
    Index("change_event_change", "change", "id"),
)
halt = Table(
    "halt",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("at", String(40), nullable=False),
    Column("reason", Text, nullable=False),
    Column("principal", String(256), nullable=False),
    Column("lifted_at", String(40)),
    Column("lifted_by", String(256)),
)
incident = Table(
    "incident",
    metadata,
    Column("id", String(16), primary_key=True),
    Column("state", String(10), nullable=False),
    Column("opened_at", String(40), nullable=False),
    Column("joined_at", String(40), nullable=False),
    Column("resolved_at", String(40)),
    Column("cluster", String(253), nullable=False),
    Column("severity", String(64), nullable=False),
    Column("title", Text, nullable=False),
    Column("care", String(10), nullable=False),
    Column("channel", String(128), nullable=False),
    Column("triages", Integer, nullable=False),
    Column("triaged_at", String(40)),
    Column("conversation", String(40), nullable=False),
    Column("brief", Text, nullable=False),
    Column("problem", Text, nullable=False),
    Column("namespaces", JSON, nullable=False),
    Column("message", JSON(none_as_null=True)),
    Column("replies", Integer, nullable=False),
    Column("fix", JSON(none_as_null=True)),
    Column("merged_into", String(16)),
    Index("incident_joined", "joined_at"),
)
incident_alert = Table(
    "incident_alert",
    metadata,
    Column("fingerprint", String(64), primary_key=True),
    Column("starts_at", String(40), primary_key=True),
    Column("incident", String(16), nullable=False),
    Column("place", Text, nullable=False),
    Column("status", String(10), nullable=False),
    Column("severity", String(64), nullable=False),
    Column("joined_at", String(40), nullable=False),
    Column("ends_at", String(40)),
    Column("labels", JSON, nullable=False),
    Column("annotations", JSON, nullable=False),
    Column("cause", JSON(none_as_null=True)),
    Index("incident_alert_incident", "incident"),
)
firing_alert = Table(
    "firing_alert",
    metadata,
    Column("fingerprint", String(64), primary_key=True),
    Column("cluster", Text, nullable=False),
    Column("namespace", Text, nullable=False),
    Column("name", Text, nullable=False),
    Column("received_at", String(40), nullable=False),
)
incident_event = Table(
    "incident_event",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("incident", String(16), nullable=False),
    Column("at", String(40), nullable=False),
    Column("kind", String(20), nullable=False),
    Column("principal", String(256), nullable=False),
    Column("text", Text, nullable=False),
    Index("incident_event_incident", "incident", "id"),
)
inbox = Table(
    "inbox",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("key", String(200), nullable=False, unique=True),
    Column("lane", String(200), nullable=False),
    Column("kind", String(64), nullable=False),
    Column("body", JSON, nullable=False),
    Column("received_at", String(40), nullable=False),
    Column("due_at", String(40), nullable=False),
    Column("attempts", Integer, nullable=False),
    Column("owner", String(128)),
    Column("leased_until", String(40)),
    Column("stop_asked_by", String(256)),
    Column("finished_at", String(40)),
    Column("asker", String(256)),
    Column("turn_at", String(40)),
    Column("home", String(128)),
    Column("announced_at", String(40)),
    Column("throttled_until", String(40)),
    Index("inbox_lane", "lane", "id"),
    Index("inbox_waiting", "finished_at", "kind", "id"),
)
posted = Table(
    "posted",
    metadata,
    Column("key", String(200), primary_key=True),
    Column("channel", String(64), nullable=False),
    Column("root", String(64), nullable=False),
    Column("message", String(64)),
    Column("at", String(40), nullable=False),
)
thread = Table(
    "thread",
    metadata,
    Column("channel", String(64), primary_key=True),
    Column("root", String(64), primary_key=True),
    Column("conversation", String(40), nullable=False),
    Column("at", String(40), nullable=False),
    Index("thread_conversation", "conversation"),
)
speaker = Table(
    "speaker",
    metadata,
    Column("conversation", String(40), primary_key=True),
    Column("principal", String(256), primary_key=True),
    Column("at", String(40), nullable=False),
)
feedback = Table(
    "feedback",
    metadata,
    Column("id", String(16), primary_key=True),
    Column("turn", Integer, nullable=False),
    Column("principal", String(256), nullable=False),
    Column("at", String(40), nullable=False),
    Column("rating", String(8), nullable=False),
    Column("reason", Text, nullable=False),
    Column("surface", String(16), nullable=False),
    Index("feedback_turn", "turn", "principal", unique=True),
)
team_note = Table(
    "team_note",
    metadata,
    Column("id", String(32), primary_key=True),
    Column("principal", String(256), nullable=False),
    Column("at", String(40), nullable=False),
    Column("expires_at", String(40), nullable=False),
    Column("subject", Text, nullable=False),
    Column("text", Text, nullable=False),
    Column("basis", Text, nullable=False),
    Index("team_note_at", "at"),
)
checkpoint = Table(
    "checkpoint",
    metadata,
    Column("id", Integer, primary_key=True),
    Column("line", Text, nullable=False),
)
signin = Table(
    "signin",
    metadata,
    Column("principal", String(256), primary_key=True),
    Column("address", String(320), nullable=False),
    Column("verified", Boolean, nullable=False),
    Column("groups", JSON, nullable=False),
    Column("at", String(40), nullable=False),
    Column("name", String(128)),
    Column("grace_until", String(40)),
    Index("signin_address", "address"),
)
signin_name = Table(
    "signin_name",
    metadata,
    Column("principal", String(256), primary_key=True),
    Column("name", String(320), primary_key=True),
    Index("signin_name_name", "name"),
)
share = Table(
    "share",
    metadata,
    Column("conversation", String(64), primary_key=True),
    Column("last_turn", Integer, nullable=False),
)
posted_plan = Table(
    "posted_plan",
    metadata,
    Column("workspace", String(64), primary_key=True),
    Column("pull_request", Integer, primary_key=True, autoincrement=False),
    Column("planned_at", String(40), nullable=False),
    Column("at", String(40), nullable=False),
    Column("body", JSON, nullable=False),
)
follow_up = Table(
    "follow_up",
    metadata,
    Column("change", String(32), primary_key=True),
    Column("at", String(40), nullable=False),
    Column("ended", Boolean, nullable=False),
    Column("symptom", JSON(none_as_null=True)),
    Column("progress", JSON, nullable=False),
)
watch = Table(
    "watch",
    metadata,
    Column("id", String(32), primary_key=True),
    Column("principal", String(256), nullable=False),
    Column("due_at", String(40), nullable=False),
    Column("body", JSON, nullable=False),
    Column("seen", JSON, nullable=False),
)
history_record = Table(
    "history_record",
    metadata,
    Column("id", String(32), primary_key=True),
    Column("cluster", String(256), nullable=False),
    Column("resource", String(64), nullable=False),
    Column("namespace", String(64), nullable=False),
    Column("name", String(256), nullable=False),
    Column("owner", String(256), nullable=False),
    Column("at", String(40), nullable=False),
    Column("ended_at", String(40), nullable=False),
    Column("size", Integer, nullable=False),
    Column("body", LargeBinary, nullable=False),
    Index("history_record_namespace", "cluster", "resource", "namespace", "at"),
    Index("history_record_age", "cluster", "resource", "ended_at", "size"),
)
history_period = Table(
    "history_period",
    metadata,
    Column("id", Integer, primary_key=True, autoincrement=True),
    Column("cluster", String(256), nullable=False),
    Column("resource", String(64), nullable=False),
    Column("namespace", String(64), nullable=False),
    Column("started_at", String(40), nullable=False),
    Column("ended_at", String(40), nullable=False),
)
typed_value = Table(
    "typed_value",
    metadata,
    Column("principal", String(256), primary_key=True),
    Column("marker", String(32), primary_key=True),
    Column("value", Text, nullable=False),
    Column("expires_at", String(40), nullable=False),
)
attached_file = Table(
    "attached_file",
    metadata,
    Column("conversation", String(64), primary_key=True),
    Column("digest", String(64), primary_key=True),
    Column("principal", String(256), nullable=False),
    Column("name", Text, nullable=False),
    Column("at", String(40), nullable=False),
    Column("preview", Text, nullable=False),
    Column("unread_reason", Text, nullable=False),
    Column("content", LargeBinary, nullable=False),
)
receipt = Table(
    "receipt",
    metadata,
    Column("id", String(40), primary_key=True),
    Column("principal", String(256), nullable=False),
    Column("groups", JSON, nullable=False),
    Column("conversation", String(64), nullable=False),
    Column("digest", String(64), nullable=False),
    Column("at", String(40), nullable=False),
    Column("error", JSON(none_as_null=True)),
)
