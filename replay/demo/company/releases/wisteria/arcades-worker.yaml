component: worker
program: /app/worker.py
replicas: 1
image:
  tag: 3.4.0
ports: []
env:
  - {name: LOG_FORMAT, value: logfmt}
  - {name: DB_HOST, value: pgbouncer.platform}
  - {name: PGUSER, value: payments}
  - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}
  - {name: AMQP_HOST, value: rabbitmq.platform}
settings: |
  binding_key = "payment.captured"
  webhook_timeout_seconds = 5
