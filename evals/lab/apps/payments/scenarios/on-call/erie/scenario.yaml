part: on-call
service: printworks
source: 'Common incident: a hardened container cannot write its temporary files.'
helm: true
undoable: true
truth: >-
  Version 1.5.0 of the chart printworks set readOnlyRootFilesystem on printworks-api, which writes an audit record for each
  payment to /tmp. Each write fails, and the API answers 500. Fix: roll the release back, or mount an emptyDir at /tmp.
questions: ['printworks checkout is 500ing, can you sort it out']
parts: [access, scoring, api, gateway]
releases:
  3.30.4:
  - {file: runtime.py, old: '"3.4.0"', new: '"3.30.4"'}
  - file: api.py
    old: "    outcome = decide_payment(payment)\n"
    new: |2
          with open("/tmp/audit.jsonl", "a") as audit_file:
              audit_file.write(json.dumps({"reference": payment["reference"], "fee": fee}) + "\n")
          outcome = decide_payment(payment)
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: api.yaml, old: 'services:3.4.0', new: 'services:3.30.4'}
fault_upgrade:
  edits:
  - file: api.yaml
    old: "          env:\n"
    new: "          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}\n          env:\n"
set_in:
- {kubectl: logs -l component=api --tail=200, shows: '(?s)(Read-only file system.*?){3}'}
cause: ['read.?only']
symptom: '500'
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_fix:
- {helm: rollback printworks 1}
