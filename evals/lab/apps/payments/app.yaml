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
- [apiservice, autoscaler]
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
  repairs: &repairs
    shared: platform
    visitors:
      part: gateway
      image: registry.example.com/payments/services:3.4.0
      command: [env, INTERVAL_SECONDS=4, python3, merchants.py]
      served: {kubectl: logs deployment/gateway, shows: status=201}
    healthy_seconds: 150
    faulty_seconds: 150
    # These give each server the login `monitor`.
    shared_edits:
    - {file: access.yaml, old: 'admin-test-password}', new: 'admin-test-password, monitor-password: monitor-test-password}'}
    - file: postgres.yaml
      old: CREATE EXTENSION
      new: |-
        \getenv password MONITOR_PASSWORD
            CREATE ROLE monitor LOGIN PASSWORD :'password' IN ROLE pg_monitor;
            CREATE EXTENSION
    - &monitor_variable
      file: postgres.yaml
      old: " env:\n"
      new: " env:\n            - {name: MONITOR_PASSWORD, valueFrom: {secretKeyRef: {name: database, key: monitor-password}}}\n"
    - {<<: *monitor_variable, file: pgbouncer.yaml}
    - {file: pgbouncer.yaml, old: stats_users = payments, new: 'stats_users = payments, monitor'}
    - {file: pgbouncer.yaml, old: '"$ADMIN_PASSWORD"', new: '"$ADMIN_PASSWORD" "$MONITOR_PASSWORD"'}
    - {file: pgbouncer.yaml, old: '"operator" "%s"\n', new: '"operator" "%s"\n"monitor" "%s"\n'}
    - file: redis.yaml
      old: allkeys-lru]
      new: |-
        allkeys-lru,
                    --user, monitor, "on", ">$(MONITOR_PASSWORD)", "-@all", +ping, +info, +client|list, +slowlog|get, +acl|whoami, +acl|getuser]
                  env: [{name: MONITOR_PASSWORD, valueFrom: {secretKeyRef: {name: database, key: monitor-password}}}]
    - {file: rabbitmq.yaml, old: '"[]."', new: '"[rabbitmq_management]."'}
    - {file: rabbitmq.yaml, old: 'ports: [{port: 5672}]', new: 'ports: [{name: amqp, port: 5672}, {name: management, port: 15672}]'}
    shared_routine:
    - kubectl: |
        exec deployment/acquirer -- python3 -c "
        import base64, json, urllib.request as http
        headers = {'Authorization': 'Basic ' + base64.b64encode(b'guest:guest').decode(), 'Content-Type': 'application/json'}
        user = {'password': 'monitor-test-password', 'tags': 'monitoring'}
        rights = dict.fromkeys(('configure', 'write', 'read'), '^$')
        for path, body in (('users/monitor', user), ('permissions/%2F/monitor', rights)):
            http.urlopen(http.Request('http://rabbitmq:15672/api/' + path, json.dumps(body).encode(), headers, method='PUT'))
        "
  on-call: *repairs
  repairs-develop: {<<: *repairs, healthy_seconds: 15, faulty_seconds: 45}
# Noise and the old fault: they are the cause of nothing.
false_statements: [deprecated, '/\.env', favicon, 'rates\.csv']
