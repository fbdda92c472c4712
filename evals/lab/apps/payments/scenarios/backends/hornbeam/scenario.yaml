part: backends
service: carwash
truth: 'receipt-mailer leaks connections: it holds nearly all of the 20 that the role payments may have, all idle, so
  carwash-api is refused. The server itself has free slots. Fix: restart receipt-mailer and mend the leak; give each client
  a role and limit of its own.'
questions: ['carwash-api is throwing 500s about database connections, but traffic is flat. do we need a bigger postgres?']
parts: [access, postgres, scoring, worker, api, gateway, extras]
manifest_edits:
- {file: api.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: worker.yaml, old: '@PGBOUNCER@', new: postgres}
- file: api.yaml
  old: |2
              env:
  new: |2
              env:
                - {name: DB_POOL, value: "none"}
routine:
- {kubectl: exec postgres-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d hornbeam -c "ALTER ROLE payments CONNECTION LIMIT
    20"}
fault:
- {kubectl: exec deployment/receipt-mailer -- sh -c 'echo leak_connections > /tmp/task'}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(too many connections for role.*?){3}'}
cause: [receipt-mailer, connection]
symptom: too many|500
deciding_fact:
  sentence: receipt-mailer holds most (about 17 of 20) of the role's connections, all idle.
  patterns:
  - [receipt-mailer, '\b1[5-9]\b|most|nearly all']
  - connection|session
