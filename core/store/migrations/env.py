"""The Alembic entry point. It receives a connection from `core.store.open_store` and never opens its own."""

from alembic import context

from interlock.core.store.postgres import find_own_schema
from interlock.core.store.tables import metadata

connection = context.config.attributes["connection"]
context.configure(
    connection=connection,
    target_metadata=metadata,
    transactional_ddl=True,
    version_table_schema=find_own_schema(connection),
)
with context.begin_transaction():
    context.run_migrations()
