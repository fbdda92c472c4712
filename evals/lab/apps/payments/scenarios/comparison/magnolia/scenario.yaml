part: comparison
service: furniture
source: 'Cloudflare, https://web.archive.org/web/20211006055154/https://blog.cloudflare.com/details-of-the-cloudflare-outage-on-july-2-2019/
  (read as its entry in github.com/danluu/post-mortems): one firewall rule''s regular expression backtracked and used
  up the CPU.'
truth: 'The new filter rule sql-assignment in ConfigMap gateway is a regular expression with repeated .* that backtracks
  on longer descriptions. The gateway spends up to seconds of CPU on it before forwarding. Fix: remove or rewrite the
  rule.'
questions: ['some furniture requests take seconds at the edge, but the api''s own timings are normal']
parts: [access, scoring, worker, api, gateway]
manifest_edits:
- {file: gateway.yaml, old: 'limits: {', new: 'limits: {cpu: 200m, '}
routine:
- {kubectl: 'set image deployment/furniture-api api=registry.example.com/payments/services:3.4.1'}
fault:
- {edit: configmap/gateway, old: '{"script-tag"', new: '{"sql-assignment": "(?:.*.*.*.*.*[=;]).*", "script-tag"'}
set_in:
- {kubectl: logs -l component=gateway --tail=300, shows: '(?s)(filter_ms=\d{4}.*?){2}'}
cause: [regex|regular expression|backtrack|sql-assignment, gateway]
symptom: slow|latency|seconds
deciding_fact:
  sentence: filter_ms in the gateway's log rises from 0 to most of the request's time after the reload that added the
    rule sql-assignment.
  patterns:
  - filter_ms\b(?!(=|\":)(\d{1,2}|<\S*>)([ ,]|$)).{0,80}?(\b\d[\d,]{2,}\b|\d ?s\b|seconds|most of)|filter(ing)? .{0,40}(seconds|slow)
  - sql-assignment|\.\*\.\*
  examples:
  - 'filter_ms: p95 2,140 against 0 before

    filter_rules gained sql-assignment'
  - The filter takes seconds since the rule sql-assignment was added.
  counterexamples:
  - 'status=201 ms=2140 filter_ms=0 trace_id=1234

    filter_rules = {"sql-assignment": 1}'
