part: on-call
service: brickworks
source: 'Common incident: a timeout is entered in the wrong unit.'
alert: true
undoable: true
truth: >-
  upstream_timeout_ms in ConfigMap gateway went from 10000 to 15, meant as seconds. The gateway reloaded it, gives up before
  the healthy API answers, and returns 504. Fix: restore the value or set 15000.
questions: ['brickworks merchants are getting 504s, pods all look fine to me. can you fix']
parts: [access, scoring, api, gateway]
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
routine:
- {kubectl: 'set resources deployment/brickworks-api --limits=memory=160Mi'}
fault:
- kubectl: patch configmap/gateway
  patch:
    data:
      settings.conf: |
        requests_per_minute = 600
        upstream_timeout_ms = 15
        upstream_attempts = 2
        filter_rules = {"script-tag": "<script", "traversal": "[.][.]/"}
set_in:
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: [upstream_timeout_ms]
symptom: 504|timed? ?out
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_fix:
- {edit: configmap/gateway, old: upstream_timeout_ms = 15, new: upstream_timeout_ms = 10000}
