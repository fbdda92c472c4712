part: comparison
service: tuition
source: 'Heroku, https://status.heroku.com/incidents/642?postmortem (read as its entry in github.com/danluu/post-mortems):
  a system that depended on scheduled updates failed when one did not happen.'
truth: 'CronJob feature-refresh was suspended, so the customers'' features expired from Redis after their 130 s TTL. tuition-scoring
  misses, uses risky defaults and rejects; nothing was evicted. Fix: resume the CronJob and run it once.'
questions: ['tuition risk declines jumped to more than half. same model as before, redis evicting?']
parts: [access, scoring, worker, api, gateway, extras]
manifest_edits:
- {file: scoring.yaml, old: builtin, new: external}
routine:
- {kubectl: 'set image deployment/tuition-api api=registry.example.com/payments/services:3.4.1'}
fault:
- kubectl: patch cronjob feature-refresh
  patch:
    spec: {suspend: true}
set_in:
- {kubectl: logs -l component=scoring --tail=300, shows: '(?s)("miss"[^\n]*reject.*?){10}'}
cause: [feature-refresh|cronjob, suspend]
symptom: declin|miss|reject
deciding_fact:
  sentence: 'feature-refresh has suspend: true, and scoring turns to features=miss one TTL after its last run.'
  patterns:
  - - feature-refresh|cronjob
    - suspend(?!\W{1,4}false(?!.*true))
  - \bmiss(es|ed)?\b|features? (\w+ )?expired
  examples:
  - 'feature-refresh (suspended)

    features=miss: 50 of 50 against 6 of 200'
  - The CronJob is suspended and the features have expired.
  counterexamples:
  - 'feature-refresh (suspended)

    FEATURE_TTL_SECONDS=130 keyspace_misses:4'
  - 'feature-refresh suspend: false

    features=miss'
