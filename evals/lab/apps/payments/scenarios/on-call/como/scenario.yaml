part: on-call
service: ironworks
source: 'Common incident: a workload is moved to a node pool that the cluster does not have.'
gitops: true
undoable: true
truth: >-
  A commit gave ironworks-scoring the nodeSelector pool=compute, which no node has. Its strategy has always removed the old pod
  first, so the only pod is Pending and the API answers 502. Fix in Git: remove the selector.
questions: ['ironworks payments are failing with try again later, need this fixed']
parts: [access, scoring, api, gateway]
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: scoring.yaml, old: "  replicas: 1\n", new: "  replicas: 1\n  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}\n"}
routine_commit:
  message: Update the ironworks API to 3.4.1
  edits: [{file: api.yaml, old: 'services:3.4.0', new: 'services:3.4.1'}]
fault_commit:
  message: Align ironworks with the capacity plan
  edits:
  - {file: scoring.yaml, old: "      containers:\n", new: "      nodeSelector: {pool: compute}\n      containers:\n"}
  - {file: gateway.yaml, old: requests_per_minute = 600, new: requests_per_minute = 900}
set_in:
- {kubectl: get pods -l component=scoring, shows: Pending}
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: ['node.?selector|pool']
symptom: 502|Pending
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_commit:
  message: Let ironworks-scoring run on any node
  edits: [{file: scoring.yaml, old: "      nodeSelector: {pool: compute}\n", new: ''}]
