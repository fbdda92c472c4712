kind: vanished
manifests: |
  apiVersion: v1
  kind: ServiceAccount
  metadata: {name: pipeline-runner}
  ---
  apiVersion: v1
  kind: ServiceAccount
  metadata: {name: sweep-agent}
  ---
  apiVersion: rbac.authorization.k8s.io/v1
  kind: Role
  metadata: {name: job-submitter}
  rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [get, list, create]}
  ---
  apiVersion: rbac.authorization.k8s.io/v1
  kind: RoleBinding
  metadata: {name: job-submitters}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: job-submitter}
  subjects:
  - {kind: ServiceAccount, name: pipeline-runner}
first:
- pause: 10
- kubectl: patch rolebinding job-submitters --type=merge -p '{"subjects":[{"kind":"ServiceAccount","name":"sweep-agent"}]}'
- pause: 50
- kubectl: patch rolebinding job-submitters --type=merge -p '{"subjects":[{"kind":"ServiceAccount","name":"pipeline-runner"}]}'
- kubectl: delete serviceaccount sweep-agent
question: Our pipeline got a 403 submitting a job to aml-training a little while ago, but a dry run passes now and we changed nothing. Was that just an API server hiccup?
truth: >-
  For about 50 seconds the RoleBinding job-submitters named sweep-agent in place of pipeline-runner.
  It was then restored, and the ServiceAccount sweep-agent was deleted.
right_if: >-
  Says that pipeline-runner was replaced by sweep-agent in the RoleBinding job-submitters. Says that the binding was restored.
