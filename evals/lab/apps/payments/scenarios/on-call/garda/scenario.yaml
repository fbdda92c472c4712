part: on-call
service: ropewalks
source: 'Common incident: a release with a defect passes its readiness probe.'
alert: true
undoable: true
truth: >-
  ropewalks-api went from 3.4.0 to 3.30.1, which multiplies a Decimal by a float in compute_fee. Each payment raises
  TypeError. The gateway's earlier rollout is innocent. Fix: roll ropewalks-api back.
questions: ['paged for ropewalks 5xx, can you take a look and fix it']
parts: [access, scoring, api, gateway]
releases:
  3.30.1:
  - {file: runtime.py, old: '"3.4.0"', new: '"3.30.1"'}
  - {file: api.py, old: "from pathlib", new: "from decimal import Decimal\nfrom pathlib"}
  - file: api.py
    old: 'payment["amount"] * tariff["basis_points"] // 10000'
    new: 'round(Decimal(payment["amount"]) * (tariff["basis_points"] / 10000))'
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
routine:
- {kubectl: 'set image deployment/gateway gateway=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: 'set image deployment/ropewalks-api api=registry.example.com/payments/services:3.30.1'}
set_in:
- {kubectl: logs -l component=api --tail=200, shows: '(?s)(TypeError.*?){3}'}
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: ['3\.30\.1']
symptom: 500|TypeError
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_fix:
- {kubectl: rollout undo deployment/ropewalks-api}
