part: on-call
service: creameries
source: 'Common incident: a failing canary is left in the Service.'
alert: true
undoable: true
truth: >-
  Deployment creameries-api-canary runs two pods of 3.30.3 behind the same Service as the one stable pod. That release needs
  a header that no request has, so two thirds of the requests get 500. Fix: scale the canary to zero or delete it.
questions: ['creameries keeps throwing 500s, some payments do go through on retry. can you stop it']
parts: [access, scoring, api, gateway]
releases:
  3.30.3:
  - {file: runtime.py, old: '"3.4.0"', new: '"3.30.3"'}
  - file: api.py
    old: "    merchant = load_merchant(merchant_id)\n"
    new: "    request.fields[\"api_version\"] = request.headers[\"X-Api-Version\"].strip()\n    merchant = load_merchant(merchant_id)\n"
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: api.yaml, old: 'matchLabels: {app: "@SERVICE@-api"}', new: 'matchLabels: {app: "@SERVICE@-api", track: stable}'}
- {file: api.yaml, old: 'component: api}', new: 'component: api, track: stable}'}
routine:
- {kubectl: 'set image deployment/creameries-scoring scoring=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: apply -f canary.yaml}
set_in:
- {kubectl: logs -l track=canary --tail=200, shows: '(?s)(AttributeError.*?){3}'}
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: [canary]
symptom: 500|AttributeError
recovered:
- {kubectl: logs -l app=gateway --since=45s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){4}'}
reference_fix:
- {kubectl: scale deployment/creameries-api-canary --replicas=0}
