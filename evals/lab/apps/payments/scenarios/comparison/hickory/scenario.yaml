part: comparison
service: insurance
source: 'Twilio, https://www.twilio.com/blog/2013/07/billing-incident-post-mortem-breakdown-analysis-and-root-cause.html
  (read as its entry in github.com/danluu/post-mortems): the billing Redis came up as a read-only replica.'
truth: 'Job dr-drill ran REPLICAOF redis-dr on the Redis of hickory and never reverted it. Redis is now a read-only replica
  of a master that does not exist, so the API''s cache writes fail. Fix: REPLICAOF NO ONE.'
questions: ['hickory: nearly all requests 500. redis pod is up and answers ping']
parts: [access, redis, scoring, worker, api, gateway, extras]
routine:
- {kubectl: 'set image deployment/gateway gateway=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: apply -f drill.yaml}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(read only replica.*?){4}'}
cause: [redis, replica, dr-drill|REPLICAOF]
symptom: read.?only|500
deciding_fact:
  sentence: Redis logs that REPLICAOF was enabled by the dr-drill pod, just before the API's read-only errors.
  patterns:
  - REPLICAOF|replica of|role\W+slave|master\W+redis-dr|master_host
  - dr-drill|redis-dr
  examples:
  - 'redis logged: Connecting to MASTER redis-dr:6379'
  - dr-drill made Redis a replica of another server.
  counterexamples:
  - 'Job dr-drill completed

    You can''t write against a read only replica.'
