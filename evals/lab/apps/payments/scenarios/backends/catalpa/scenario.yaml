part: backends
service: bowling
truth: 'A session of support-console (namespace support) updated all rows of balances and has been idle in transaction
  since. It holds the row locks, and each UPDATE of bowling-api waits until its statement timeout. Fix: terminate that
  session, and set idle_in_transaction_session_timeout.'
questions: ['every payment on bowling-api hangs for 8s and then 500s. nothing was deployed, what is going on?']
parts: [access, postgres, scoring, worker, api, gateway, extras]
neighbours: [support]
manifest_edits:
- {file: api.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: worker.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: postgres.yaml, old: '''3s''', new: '''8s'''}
fault:
- {kubectl: exec -n support deployment/support-console -- sh -c 'echo hold_balances > /tmp/task'}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(QueryCanceled.*?){3}'}
- {kubectl: exec postgres-0 -- psql -h /tmp -At -v ON_ERROR_STOP=1 -d catalpa -c "SELECT count(*) FROM pg_stat_activity
    WHERE state = 'idle in transaction' AND xact_start < now() - interval '30 s'", shows: ^1}
cause: [support-console, lock|idle in transaction]
symptom: timeout|500
deciding_fact:
  sentence: A session from the support-console pod is idle in transaction after an UPDATE of balances and blocks the API's
    sessions.
  patterns: [support-console, idle in transaction|open transaction|uncommitted]
