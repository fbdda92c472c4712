part: comparison
service: fuel
source: 'GoCardless, https://gocardless.com/blog/incident-review-api-and-dashboard-outage-on-10th-october/ (read as its
  entry in github.com/danluu/post-mortems): a database cluster was left without a primary that clients could write to.'
truth: 'The selector of Service postgres was switched to postgres-b, which is still a standby: it was never promoted.
  After pgbouncer reconnected, every write fails as read-only. Fix: point the Service back at postgres, or finish the
  failover by promoting postgres-b.'
questions: ['writes fail in laurel, reads are ok. both postgres pods are Running. disk full?']
parts: [access, postgres, pgbouncer, standby, scoring, worker, api, gateway, legacy]
routine:
- {kubectl: 'set image deployment/fuel-api api=registry.example.com/payments/services:3.4.1'}
fault:
- kubectl: patch service postgres
  patch:
    spec:
      selector: {app: postgres-b}
- {kubectl: rollout restart deployment/pgbouncer}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(ReadOnlySqlTransaction.*?){4}'}
cause: [selector|Service, standby|replica|postgres-b]
symptom: read.only|500
deciding_fact:
  sentence: Service postgres selects app=postgres-b, whose log says that it is in standby mode.
  patterns:
  - (\bpostgres\b(?!-)|the Service).{0,120}(select(s|or)|endpoint|points? (to|at)|resolves|routes?\b|leads to|(served|backed)
    by|->|→).{0,60}postgres-b\b|postgres-b\b.{0,40}(behind|serves|endpoint of) (the )?(Service )?(laurel/)?postgres\b(?!-)
  - standby|postgres-b\b.*(recovery|read.only|\breplica\b|streaming WAL|pg_basebackup)|(read.only|\breplica\b).*postgres-b\b
  examples:
  - 'Service laurel/postgres: spec.selector.app: postgres -> postgres-b

    postgres-b-0 logged: entering standby mode'
  - The Service points at postgres-b, which is a read-only replica.
  counterexamples:
  - 'namespace laurel has postgres, postgres-b

    cannot execute UPDATE in a read-only transaction'
  - 'postgres-b -> postgres

    postgres-b-0 logged: entering standby mode'
