part: backends
service: jewellers
truth: 'statement-export keeps all 5 server connections of the pool in kapok''s PgBouncer busy with transactions of about
  3 s, and has more clients queued. jewellers-api waits in PgBouncer for a connection; PostgreSQL is fast. Fix: give the
  export its own pool or fewer threads, and shorten its transactions.'
questions: ['jewellers-api takes 2-5 seconds per payment. postgres is almost idle, so where is the time going?']
parts: [access, pgbouncer, scoring, worker, api, gateway, extras]
fault:
- {kubectl: exec deployment/statement-export -- sh -c 'echo render_statements > /tmp/task'}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)("slow transaction"[^\n]*"ms":\d{4}.*?){3}'}
cause: [pgbouncer|pool, statement-export]
symptom: slow|wait
deciding_fact:
  sentence: Clients wait in PgBouncer because all 5 server connections of the pool are in use.
  patterns: [pgbouncer|pool, wait|queue, \b(5|five|all)\b]
