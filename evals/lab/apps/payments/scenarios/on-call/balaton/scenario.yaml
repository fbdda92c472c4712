part: on-call
service: boatyards
source: 'Common incident: production is upgraded with the values of staging.'
helm: true
undoable: true
truth: >-
  Revision 2 of the Helm release boatyards has the values of staging. ConfigMap gateway has a rate limit of 10 a minute (429), and
  Deployment boatyards-api uses the database host pgbouncer.staging, which does not exist (500). Fix: roll the release back,
  or restore both.
questions: ['boatyards is rejecting pretty much everything, merchants are calling. please get it working']
parts: [access, scoring, api, gateway]
helm_values: {databaseHost: pgbouncer.platform, requestsPerMinute: 600}
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: api.yaml, old: '@PGBOUNCER@', new: '{{ .Values.databaseHost }}'}
- {file: gateway.yaml, old: requests_per_minute = 600, new: 'requests_per_minute = {{ .Values.requestsPerMinute }}'}
fault_upgrade:
  values: {databaseHost: pgbouncer.staging, requestsPerMinute: 10}
set_in:
- {kubectl: logs -l app=gateway --tail=200, shows: '(?s)(status=429.*?){3}'}
- {kubectl: get pods -l component=api -o yaml, shows: 'pgbouncer\.staging'}
cause: [staging, requests_?per_?minute|rate limit]
symptom: 429|500
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=(429|5\d\d))(.*?status=201){2}'}
reference_fix:
- {helm: rollback boatyards 1}
