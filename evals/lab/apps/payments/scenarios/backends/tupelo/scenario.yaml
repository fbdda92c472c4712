part: backends
service: tailors
truth: 'The vendor device-check, one of three that tailors-scoring calls, went from about 30 ms to about 1.3 s. The model,
  Redis and the other vendors are as fast as before. Fix: put a short timeout and a fallback on that call, and tell the
  vendor.'
questions: ['tailors-scoring suddenly needs more than a second per request. same model, same pod. is it CPU?']
parts: [access, scoring, worker, api, gateway]
fault:
- {kubectl: 'exec -n infra deployment/egress -- sh -c "echo ''{\"ms\": 1300}'' > /tmp/tupelo.device-check.example.net"'}
set_in:
- {kubectl: 'exec -n infra deployment/egress -- wget -qO- "http://jaeger:16686/api/traces?service=tailors-scoring&limit=1&operation=GET%20device-check.example.net&minDuration=1s"',
  shows: device-check}
cause: [device-check]
symptom: slow|latency
deciding_fact:
  sentence: The span of the call to device-check takes about 1.3 s, nearly all of scoring's time.
  patterns:
  - [device-check, '\b1[.,]?\d+ ?m?s\b|second|nearly all|most of']
