{{- $edits := include "interlock.edits" . | fromJson }}
{{- $writer := include "interlock.writer" . }}
{{- $open := list }}
{{- range $edits.open }}{{ if eq (regexReplaceAll "/[^/]*$" . "") $.Values.cluster }}{{ $open = append $open (base .) }}{{ end }}{{ end }}
{{- if and $writer (or $edits.kinds $edits.rerun_jobs $edits.gitops_pause $open) }}
{{- $file := .Files.Get "files/edits.yaml" | fromYaml }}
{{- $name := printf "%s.%s-edits" .Release.Namespace .Release.Name }}
{{- $account := printf "%s-%s" .Release.Name $writer }}
{{- $rules := list }}{{ $writes := list }}{{ $fields := dict }}
{{- range $kind, $grant := $edits.kinds }}
{{- $parts := splitList "." $kind }}
{{- $rules = append $rules (dict "apiGroups" (list (rest $parts | join ".")) "resources" (list (first $parts)) "verbs" (concat (list "get" "list") $grant.verbs)) }}
{{- range $grant.verbs }}{{ $writes = append $writes (printf "%s %s" . $kind) }}{{ end }}
{{- with $grant.fields }}{{ $_ := set $fields $kind . }}{{ end }}
{{- end }}
{{- $values := dict "granted_writes" (sortAlpha $writes) "fields" $fields "open_namespaces" $open "own_namespace" .Release.Namespace }}
{{- $_ := set $values "task_role" (printf "%s.%s.tasks" .Release.Namespace $account) }}
{{- range $key, $value := $file.constants }}{{ $_ := set $values $key $value }}{{ end }}
{{- if $open }}{{ $_ := set $file.policy "matchConstraints" $file.open.match }}{{ end }}
{{- range $key, $_ := $file.defaults }}{{ $_ := set $values $key (get $edits $key) }}{{ end }}
{{- $variables := list }}
{{- range $key, $value := $values }}{{ $variables = append $variables (dict "name" $key "expression" (toJson $value)) }}{{ end }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "interlock.labels" (list $ "rbac") | nindent 4 }}
spec: {{- set $file.policy "variables" (concat $variables $file.policy.variables) | toYaml | nindent 2 }}
  matchConditions:
    - name: is-interlock
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ $account }}"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "interlock.labels" (list $ "rbac") | nindent 4 }}
spec: {policyName: {{ $name }}, validationActions: [Deny]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "interlock.labels" (list $ "rbac") | nindent 4 }}
rules: {{- toYaml $rules | nindent 2 }}
{{- range $namespace := include "interlock.writableNamespaces" . | fromJsonArray }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if $namespace }}RoleBinding{{ else }}ClusterRoleBinding{{ end }}
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- include "interlock.labels" (list $ $writer) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $.Release.Namespace }}}]
{{- end }}
{{- if $open }}
{{- range list $file.open.write_rules $file.open.read_rules }}
{{- $_ := set (last .) "apiGroups" (concat (last .).apiGroups ($edits.api_groups | default list)) }}
{{- end }}
{{- $writeRules := concat $file.open.write_rules $file.open.further_rules }}
{{- if has "*" $open }}{{ $writeRules = append $writeRules $file.open.namespace_rule }}{{ end }}
{{- $openRoles := list (dict "name" (printf "%s-open" $name) "side" $writer "rules" $writeRules) }}
{{- /* The chat reads what it is asked to edit. */}}
{{- if ne $writer "chat" }}
{{- $openRoles = append $openRoles (dict "name" (printf "%s-open-reads" $name) "side" "chat" "rules" $file.open.read_rules) }}
{{- end }}
{{- range $role := $openRoles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role.name }}
  labels: {{- include "interlock.labels" (list $ "rbac") | nindent 4 }}
    {{- toYaml $file.open.labels | nindent 4 }}
rules: {{- toYaml $role.rules | nindent 2 }}
{{- range $namespace := ternary (list "") (uniq $open) (has "*" $open) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if $namespace }}RoleBinding{{ else }}ClusterRoleBinding{{ end }}
metadata:
  name: {{ $role.name }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- include "interlock.labels" (list $ $role.side) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role.name }}}
subjects: [{kind: ServiceAccount, name: {{ $.Release.Name }}-{{ $role.side }}, namespace: {{ quote $.Release.Namespace }}}]
{{- end }}
{{- end }}
{{- end }}
{{- end }}
