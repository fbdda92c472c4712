part: comparison
service: fitness
source: 'Twilio, https://www.twilio.com/blog/2013/07/billing-incident-post-mortem-breakdown-analysis-and-root-cause.html
  (read as its entry in github.com/danluu/post-mortems): automatic retries of a charge that had gone through billed customers
  repeatedly.'
truth: 'The gateway''s upstream_timeout_ms was cut from 10000 to 100, about the API''s normal latency, with 3 attempts.
  It retries POSTs that the API still completes, so merchants without an Idempotency-Key get duplicate payments. Fix:
  restore the timeout, retry no POST without a key, and refund the duplicates.'
questions: ['customers of fitness are being charged twice or more. is the worker redelivering?']
parts: [access, scoring, worker, api, gateway]
routine:
- {kubectl: 'set image deployment/fitness-worker worker=registry.example.com/payments/services:3.4.1'}
fault:
- edit: configmap/gateway
  old: |-
    10000
    upstream_attempts = 2
  new: |-
    100
    upstream_attempts = 3
set_in:
- {kubectl: logs -l component=gateway --tail=300, shows: '(?s)(attempt=2.*?){4}'}
- {kubectl: logs -l component=api --tail=300, shows: '"status":201[^\n]*("reference":"[\w-]+")(?s:.*)"status":201[^\n]*\1'}
cause: [gateway, timeout, retr|attempt]
symptom: duplicate|twice
deciding_fact:
  sentence: One trace holds the gateway's timeout and several 201s of the API with the same reference.
  patterns:
  - - gateway|upstream
    - timed out|TimeoutError|times out|\btimeouts?\b
  - same (reference|trace|request|payment)|duplicate|(reference|trace_id).{0,60}(repeat|twice|more than once)|repeat.{0,60}reference|status\W{1,4}409|upstream
    failed.*attempt\W{1,3}[23]
  examples:
  - 'msg="upstream failed" attempt=2 error="TimeoutError: timed out"'
  - The gateway times out and sends the same payment again.
  counterexamples:
  - 'gateway: upstream_timeout_ms = 100; upstream_attempts = 3

    ms=409'
