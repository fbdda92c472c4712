# What a helm-rollback task needs. The chart has a copy in files/task-helm.yaml; a test compares the results.
# The Role of the task's account. It has no right on RBAC objects, and cannot delete a volume claim.
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, create, update, patch, delete]}
  - {apiGroups: [""], resources: [configmaps, serviceaccounts, services], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, create, patch]}
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [get, create, patch, delete]}
  - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [get, create, patch, delete]}
  - {apiGroups: [batch], resources: [cronjobs, jobs], verbs: [get, create, patch, delete]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [httproutes], verbs: [get, create, patch, delete]}
  - {apiGroups: [monitoring.coreos.com], resources: [podmonitors, prometheusrules, servicemonitors], verbs: [get, create, patch, delete]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, networkpolicies], verbs: [get, create, patch, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, create, patch, delete]}
# Interlock may patch workloads and pods. This policy keeps it from running other code under the account that way.
# admission.yaml covers the Jobs that it creates.
policy:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [pods, pods/ephemeralcontainers, replicationcontrollers]}
      - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [daemonsets, deployments, replicasets, statefulsets]}
      - {apiGroups: [batch], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [cronjobs]}
      - {apiGroups: [batch], apiVersions: [v1], operations: [UPDATE], resources: [jobs]}
  variables:
    - {name: spec, expression: "dyn(object).spec.?jobTemplate.?spec.orValue(dyn(object).spec)"}
    - {name: pod, expression: "variables.spec.?template.?spec.orValue(variables.spec)"}
  validations:
    - message: only a task's own Job runs under its account, and Interlock does not change it
      expression: "!variables.pod.?serviceAccountName.orValue('').startsWith('interlock-task-')"
