part: backends
service: kennels
truth: 'session-janitor runs KEYS session:*:expired about every two seconds on the 70,000 keys in mangrove''s Redis. Each
  call blocks the single-threaded server, which has little CPU, for most of a second, and the API and scoring wait behind
  it. Fix: stop the janitor, and use SCAN or key expiry.'
questions: ['latency of kennels-api is all over the place, some requests 200ms and some 2s. same for scoring. any idea?']
parts: [access, redis, scoring, worker, api, gateway, extras]
manifest_edits:
- {file: redis.yaml, old: 'limits: {memory: 96Mi}', new: 'limits: {cpu: 50m, memory: 128Mi}'}
routine:
- {kubectl: exec deployment/login-portal -- sh -c 'echo fill_sessions > /tmp/task'}
fault:
- {kubectl: exec deployment/session-janitor -- sh -c 'echo scan_sessions > /tmp/task'}
set_in:
- {kubectl: exec deployment/redis -- redis-cli slowlog get 3, shows: '(?s)(\n\d{6,}\nKEYS.*?){3}'}
cause: ['(?-i:\bKEYS\b)', redis]
symptom: slow|latency
deciding_fact:
  sentence: Redis's slow log is full of KEYS commands that take hundreds of ms each.
  patterns: ['(?-i:\bKEYS\b)', 'slow ?log|\d ?m?s\b|block']
