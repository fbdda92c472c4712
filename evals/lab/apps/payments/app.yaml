# A payments company: a gateway, an API, fraud scoring and a ledger worker for each line of business.
# Faults, truths and patterns are model-labelled. They were written without reading the checks or asking Interlock.
recording: real-payments-develop.tar.xz
images: [postgres, pgbouncer, redis, rabbitmq, jaeger, prometheus]
releases:
  name: payments/services
  base: python-services
  tags:
    3.4.0: []
    3.4.1: [{file: runtime.py, old: '"3.4.0"', new: '"3.4.1"'}]
shared: platform
addresses: {POSTGRES: postgres, PGBOUNCER: pgbouncer, REDIS: redis, RABBITMQ: rabbitmq, JAEGER: jaeger, ACQUIRER: acquirer}
stages:
- [access, legacy, postgres, redis, rabbitmq, jaeger, prometheus, issuer]
- [pgbouncer, standby, acquirer, webhooks, scoring, worker]
- [api, gateway, extras]
unready_parts: [legacy]
visitors:
  part: gateway
  image: registry.example.com/payments/services:3.4.0
  command: [python3, merchants.py]
  served: {kubectl: logs deployment/gateway, shows: '(?s)(status=201.*){3}'}
healthy_seconds: 150
faulty_seconds: 200
live_parts:
  backends:
    shared: infra
    visitors:
      namespace: merchants
      part: gateway
      image: registry.example.com/payments/services:3.4.0
      command: [env, INTERVAL_SECONDS=5, python3, merchants.py]
      served: {kubectl: logs deployment/gateway, shows: status=201}
    healthy_seconds: 1080
    faulty_seconds: 75
# Noise and the old fault: they are the cause of nothing.
false_statements: [deprecated, '/\.env', favicon, 'rates\.csv']
