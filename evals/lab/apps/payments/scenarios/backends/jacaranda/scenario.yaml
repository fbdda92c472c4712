part: backends
service: dentists
truth: 'dentists-api reads from the standby postgres-b, whose replay is minutes behind although it still receives WAL.
  An open transaction of bi-extract on the standby blocks the replay of an ALTER TABLE, and max_standby_streaming_delay
  is -1. No write is lost. Fix: end that session, and limit the delay.'
questions: ['merchants say dentists-api returns 404 for payments it has just created. older ones are found. are we dropping
    writes?']
parts: [access, postgres, standby, scoring, worker, api, gateway, extras]
manifest_edits:
- {file: api.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: worker.yaml, old: '@PGBOUNCER@', new: postgres}
- file: api.yaml
  old: |2
              env:
  new: |2
              env:
                - {name: DB_READ_HOST, value: "postgres-b"}
- file: postgres.yaml
  old: |2
        jit = off
  new: |2
        jit = off
        max_standby_streaming_delay = -1
fault:
- {kubectl: exec deployment/bi-extract -- sh -c 'echo hold_ledger > /tmp/task; sleep 6'}
- {kubectl: exec postgres-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d jacaranda -c "ALTER TABLE ledger_entries ADD COLUMN
    note text"}
set_in:
- {kubectl: exec postgres-b-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d jacaranda -c "SELECT now() - pg_last_xact_replay_timestamp()
    > interval '45 s' AND pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()", shows: ^t}
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(payments/m-[\w-]+","status":404.*?){1}'}
cause: [standby|replica|postgres-b, lag|behind]
symptom: '404'
deciding_fact:
  sentence: The replay of the standby postgres-b is minutes behind the primary.
  patterns: [standby|replica|postgres-b, '(lag|behind).{0,40}\d|\d.{0,40}(lag|behind)|minutes behind']
