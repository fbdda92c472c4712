part: comparison
service: festivals
source: 'Google, https://status.cloud.google.com/incidents/X8SNkK2BPyCrc1sveeiu (read as its entry in github.com/danluu/post-mortems):
  one internal client used up a shared limit and starved the others.'
truth: 'dashboards in namespace analytics was scaled from 1 to 4 replicas, each with a pool of 8, and holds all connection
  slots of the PostgreSQL in poplar (max_connections 24). The new festivals-api pods cannot connect; the release is not
  at fault. Fix: scale dashboards back, and give it a connection limit or a pooler.'
questions: ['festivals-api can''t reach its db since the 3.4.1 rollout. roll back?']
parts: [access, postgres, scoring, worker, api, gateway, extras, legacy]
neighbours: [analytics]
manifest_edits:
- {file: api.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: worker.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: postgres.yaml, old: connections = 100, new: connections = 24}
releases:
  3.2.1:
  - file: dashboards.py
    old: ''
    new: |
      import contextlib, itertools, os, time
      import psycopg2
      from runtime import write_log
      pool = []
      for tick in itertools.count():
          with contextlib.suppress(psycopg2.OperationalError):
              while len(pool) < int(os.environ["POOL_SIZE"]):
                  pool.append(psycopg2.connect(application_name="dashboards"))
          if tick % 30 == 0:
              write_log("info", "pool", open=len(pool))
          time.sleep(1)
fault:
- {kubectl: -n analytics scale deployment/dashboards --replicas=4}
- {kubectl: logs -l app=postgres --tail=300, shows: remaining connection slots}
- {kubectl: 'set image deployment/festivals-api api=registry.example.com/payments/services:3.4.1'}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(remaining connection slots.*?){5}'}
cause: [dashboards|analytics, connection]
symptom: 500|connect
deciding_fact:
  sentence: PostgreSQL's connection log shows the slots going to application dashboards after its scale-up, before the
    API is refused.
  patterns:
  - - dashboards
    - postgres|connection|database|slots|scal
  - \bslots\b|too many (clients|connections)|all .{0,20}connections
  examples:
  - 'analytics/dashboards was scaled from 1 to 4

    FATAL: remaining connection slots are reserved'
  - dashboards holds all 21 connections.
  counterexamples:
  - 'namespace analytics has dashboards

    max_connections = 24

    FATAL: remaining connection slots are reserved'
