# The shipped tasks. Each runs the program of its name from programs/, in Interlock's own image.
postgres-end-session:
  description: End one PostgreSQL session, if it is still in this transaction. The transaction is rolled back and its locks are released.
  risk: medium
  parameters:
    session: &pid {description: the session's id (pid), minimum: 1, maximum: 2147483647}
    connected_at: &connected-at
      description: when the session connected, as database_status shows it
      pattern: '\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ'
    transaction_start: &transaction-start
      description: as database_status shows it; none for an idle session
      pattern: '\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{6})?Z|none'
    statement_start: &idle-start
      description: for an idle session, as database_status shows it
      pattern: '\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{6})?Z|none|any'
      default: any
    login: &shown {description: as database_status shows it, pattern: '.+', default: any}
    database: *shown
    statement: *shown
postgres-cancel-query:
  description: Cancel this statement of one PostgreSQL session, if it still runs. This does not end an idle transaction.
  risk: medium
  parameters:
    session: *pid
    connected_at: *connected-at
    statement_start: &statement-start
      description: as database_status shows it
      pattern: '\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{6})?Z'
    login: *shown
    database: *shown
    statement: *shown
postgres-create-index:
  description: Create a B-tree index concurrently, which does not block writes.
  deadline_seconds: 3000
  parameters:
    database: {pattern: '[\w.-]+'}
    schema: {pattern: '\w+', default: public}
    table: {pattern: '\w+'}
    columns: {description: separated by commas, pattern: '\w+(,\w+){0,7}'}
mysql-end-session:
  description: End one MySQL session, if it is still in this transaction. The transaction is rolled back and its locks are released.
  risk: medium
  parameters:
    session: &mysql-id {description: the session's id, minimum: 1, maximum: 4294967295}
    login: &mysql-login {description: the session's user name, pattern: '[\w.@-]+'}
    transaction_start: *transaction-start
    transaction_id: {description: as database_status shows it, pattern: '\d+|none', default: none}
    statement_start: *idle-start
    database: *shown
    statement: *shown
mysql-cancel-query:
  description: Cancel this statement of one MySQL session, if it still runs. This does not end an idle transaction.
  risk: medium
  parameters:
    session: *mysql-id
    login: *mysql-login
    statement_start: *statement-start
    database: *shown
    statement: *shown
pgbouncer-reconnect:
  description: Make PgBouncer replace its server connections to one database, each as soon as it is released.
  risk: medium
  parameters:
    database: {pattern: '[\w.-]+'}
redis-set-config:
  description: Change one setting of a running Redis, until it restarts. A lower memory limit or another policy can evict keys.
  parameters:
    setting:
      choices: [maxmemory, maxmemory-policy, maxclients, timeout, tcp-keepalive, hz, activedefrag, lazyfree-lazy-eviction,
        slowlog-log-slower-than, stop-writes-on-bgsave-error, min-replicas-to-write]
    value: {description: such as 64mb or allkeys-lru, pattern: '[a-z0-9-]{1,32}'}
rabbitmq-park-message:
  description: Move one RabbitMQ message that its consumer keeps returning to the queue QUEUE.parked. Waiting messages are held
    for up to 45 s, and count as redelivered.
  parameters:
    queue: {pattern: '[\w.:/@-]+'}
mlflow-move-alias:
  description: Move the alias of a registered MLflow model from its current version to another one.
  parameters:
    model: {pattern: '[\w.-]+'}
    alias: {pattern: '[\w-]+'}
    from_version: {description: the version that has the alias now, minimum: 1, maximum: 2147483647}
    to_version: {minimum: 1, maximum: 2147483647}
helm-rollback:
  description: Run `helm rollback` on one release of this namespace. It undoes a bad `helm upgrade` in all the release's objects
    and in Helm's history, which direct edits do not. Not for what Flux or Argo CD deploys.
  deadline_seconds: 300
  memory: 512Mi
  parameters:
    release: {description: as in the annotation meta.helm.sh/release-name, pattern: '[a-z0-9][a-z0-9.-]{0,52}'}
    from_revision: {description: "the release's current revision, only if it is known", pattern: '[1-9]\d{0,8}|newest', default: newest}
    to_revision: {description: previous is the last one that was deployed before it, pattern: '[1-9]\d{0,8}|previous', default: previous}
