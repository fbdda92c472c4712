part: backends
service: rinks
truth: 'The vendor tax-rates now returns its rates in 30 pages. rinks-api fetches them one after another for every payment,
  so it makes 30 calls of normal speed where it made one. Fix: cache the rates, or ask for a larger page.'
questions: ['rinks-api p50 went from 300ms to over a second. scoring, the acquirer and the db all report normal timings.
    why is it slow?']
parts: [access, scoring, worker, api, gateway]
fault:
- {kubectl: 'exec -n infra deployment/egress -- sh -c "echo ''{\"pages\": 30}'' > /tmp/sassafras.tax-rates.example.net"'}
set_in:
- {kubectl: 'exec -n infra deployment/egress -- wget -qO- "http://jaeger:16686/api/traces?service=rinks-api&limit=1&minDuration=900ms"',
  shows: page=30}
cause: [tax-rates, \b30\b|pages|sequential]
symptom: slow|latency
deciding_fact:
  sentence: Each payment makes about 30 sequential calls to tax-rates instead of one.
  patterns:
  - [tax-rates, \b30\b|thirty|sequential|N\+1|many calls]
