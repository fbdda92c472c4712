part: on-call
service: saltworks
source: 'Common incident: a Service is renamed while a client still uses the old name.'
gitops: true
undoable: true
truth: >-
  A commit renamed Service saltworks-api to saltworks-payments, and Argo CD pruned the old one. API_URL of the gateway still has
  the old name, which no longer resolves, so it answers 504. Fix in Git: change API_URL or restore the name.
questions: ['saltworks is completely down for merchants but everything says healthy?? please fix']
parts: [access, legacy, scoring, api, gateway]
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
routine_commit:
  message: Cache saltworks merchants for a minute
  edits: [{file: api.yaml, old: merchant_cache_seconds = 45, new: merchant_cache_seconds = 60}]
fault_commit:
  message: Follow the naming convention in saltworks
  edits:
  - {file: api.yaml, old: "kind: Service\nmetadata: {name: \"saltworks-api\"}", new: "kind: Service\nmetadata: {name: \"saltworks-payments\"}"}
set_in:
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: [saltworks-payments|renam]
symptom: 504|resol
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_commit:
  message: Point the saltworks gateway at the renamed Service
  edits: [{file: gateway.yaml, old: 'http://saltworks-api', new: 'http://saltworks-payments'}]
