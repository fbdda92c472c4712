{{- /* The same objects as `interlock tasks manifests` prints; a test compares them. */ -}}
{{- if and .Values.approvals.host .Values.approvals.tasks }}
{{- $account := printf "%s-approvals" .Release.Name }}
{{- $name := printf "%s.%s.tasks" .Release.Namespace $account }}
{{- $image := .Values.approvals.taskImage | default .Values.image }}
{{- $fixed := dict }}
{{- $namespaces := dict }}
{{- $helm := .Files.Get "files/task-helm.yaml" | fromYaml }}
{{- $hasHelmTask := false }}
{{- range $taskName, $task := .Values.approvals.tasks }}
{{- $arguments := list $task.uses }}
{{- with $task.request }}{{ $arguments = list "send-request" (toRawJson . | replace "$" "\\u0024") }}{{ end }}
{{- $template := $task.template | default (dict "image" $image "command" (concat (list "python3" "-m" "interlock.approvals.tasks.programs") $arguments)) }}
{{- if not (contains "@sha256:" $template.image) }}
{{- fail (printf "the task %s needs an image with its digest (NAME@sha256:...): set approvals.taskImage, or the image of its template" $taskName) }}
{{- end }}
{{- $_ := set $fixed (printf "%s/%s" $task.namespace $taskName) (concat (list $template.image ($task.secret | default "")) $template.command) }}
{{- $_ := set $namespaces $task.namespace true }}
{{- $isHelmTask := eq ($task.uses | default "") "helm-rollback" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: interlock-task-{{ $taskName }}
  namespace: {{ quote $task.namespace }}
  labels: {interlock.io/task: {{ quote $taskName }}}
{{- $rules := list }}
{{- if $task.request }}
{{- $rules = list (dict "apiGroups" (list "") "resources" (list "events") "verbs" (list "create")) }}
{{- else if $isHelmTask }}
{{- if eq $task.namespace $.Release.Namespace }}
{{- fail (printf "the task %s could read Interlock's own Secrets: remove it from approvals.tasks" $taskName) }}
{{- end }}
{{- $hasHelmTask = true }}
{{- $rules = $helm.rules }}
{{- end }}
automountServiceAccountToken: {{ not (empty $rules) }}
{{- if $rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: interlock-task-{{ $taskName }}, namespace: {{ quote $task.namespace }}}
rules: {{- toYaml $rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: interlock-task-{{ $taskName }}, namespace: {{ quote $task.namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: interlock-task-{{ $taskName }}}
subjects: [{kind: ServiceAccount, name: interlock-task-{{ $taskName }}, namespace: {{ quote $task.namespace }}}]
{{- end }}
{{- end }}
{{- range $namespace, $_ := $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $name }}, namespace: {{ quote $namespace }}}
rules: [{apiGroups: [batch], resources: [jobs], verbs: [create]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $name }}, namespace: {{ quote $namespace }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $.Release.Namespace }}}]
{{- end }}
{{- $spec := .Files.Get "files/task-admission.yaml" | fromYaml }}
{{- $isInterlock := printf "request.userInfo.username == \"system:serviceaccount:%s:%s\"" .Release.Namespace $account }}
{{- $_ := set $spec "matchConditions" (append $spec.matchConditions (dict "name" "is-interlock" "expression" $isInterlock)) }}
{{- $_ := set $spec "variables" (prepend $spec.variables (dict "name" "tasks" "expression" (toRawJson $fixed))) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: {{ $name }}}
spec: {{- toYaml $spec | nindent 2 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: {{ $name }}}
spec: {policyName: {{ $name }}, validationActions: [Deny]}
{{- if $hasHelmTask }}
{{- $_ := set $helm.policy "matchConditions" (list (dict "name" "is-interlock" "expression" $isInterlock)) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: {{ $name }}.accounts}
spec: {{- toYaml $helm.policy | nindent 2 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: {{ $name }}.accounts}
spec: {policyName: {{ $name }}.accounts, validationActions: [Deny]}
{{- end }}
{{- end }}
