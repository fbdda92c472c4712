part: comparison
service: theatres
source: 'PythonAnywhere, https://blog.pythonanywhere.com/189/ (read as its entry in github.com/danluu/post-mortems): storage
  that could not be written spread into an outage of the programs that depended on it.'
truth: 'Job enable-persistence turned on RDB snapshots in the Redis of tamarind, whose working directory is not writable.
  The background save fails with permission denied, so Redis refuses writes with MISCONF. Fix: switch saving off again,
  or give Redis a writable volume.'
questions: ['theatres-api started failing out of nowhere, mostly 500s. memory on redis?']
parts: [access, redis, scoring, worker, api, gateway, legacy]
routine:
- {kubectl: 'set image deployment/theatres-worker worker=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: apply -f persist.yaml}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(MISCONF.*?){4}'}
cause: [RDB|snapshot|persist|bgsave, permission|writable]
symptom: MISCONF|500
deciding_fact:
  sentence: Redis logs that it cannot open its RDB file, permission denied, after enable-persistence set save.
  patterns:
  - - permission denied|not writable|cannot write
    - RDB|snapshot|\bsav(e|ing)
  examples:
  - 'Failed opening the temp RDB file temp-41.rdb for saving: Permission denied'
  - Redis cannot write its snapshot.
  counterexamples:
  - MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk
