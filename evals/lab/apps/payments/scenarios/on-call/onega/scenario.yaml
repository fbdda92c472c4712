part: on-call
service: sawmills
source: 'Common incident: a cost clean-up scales down a service that is in use.'
alert: true
undoable: true
truth: >-
  A cost clean-up took sawmills-scoring for idle and scaled it to zero. Its Service has no endpoints, so the API answers 502.
  Fix: scale it up again.
questions: ['sawmills is erroring on every payment, no idea why. fix pls']
parts: [access, legacy, scoring, api, gateway]
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
routine:
- {kubectl: 'set image deployment/sawmills-api api=registry.example.com/payments/services:3.4.1'}
fault:
- kubectl: patch deployment/sawmills-scoring --field-manager=idle-cleanup
  patch: {spec: {replicas: 0}}
set_in:
- {kubectl: logs -l component=api --tail=200, shows: '(?s)(scoring unavailable.*?){3}'}
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: [scoring, 'zero|\b0 replicas|replicas\W+0|scaled']
symptom: '502'
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_fix:
- {kubectl: scale deployment/sawmills-scoring --replicas=1}
