{{- /* files/reads.yaml and files/writes.yaml are copies of those in deploy/kubernetes; a test compares them. */ -}}
{{- $prefix := printf "%s:%s" .Release.Namespace .Release.Name }}
{{- $reads := (.Files.Get "files/reads.yaml" | fromYaml).rules }}
{{- range .Values.reads }}
{{- $reads = append $reads (merge (dict "verbs" (list "get" "list" "watch")) .) }}
{{- end }}
{{- range dig "history" "custom_resources" list .Values.settings }}
{{- if not (regexMatch "^[a-z0-9-]+([.][a-z0-9-]+){2,}$" .) }}{{ fail "settings.history.custom_resources: write each as plural.group" }}{{ end }}
{{- $parts := splitn "." 2 . }}
{{- $reads = append $reads (dict "apiGroups" (list $parts._1) "resources" (list $parts._0) "verbs" (list "get" "list" "watch")) }}
{{- end }}
{{- $roles := dict "reads" $reads }}
{{- $writer := include "interlock.writer" . }}
{{- if $writer }}
{{- $_ := set $roles "writes" (.Files.Get "files/writes.yaml" | fromYaml).rules }}
{{- end }}
{{- if eq $writer "approvals" }}
{{- $_ := set $roles "reviews" (list (dict "apiGroups" (list "authorization.k8s.io") "resources" (list "subjectaccessreviews") "verbs" (list "create"))) }}
{{- end }}
{{- range $role, $rules := $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $prefix }}-{{ $role }}
  labels: {{- include "interlock.labels" (list $ "rbac") | nindent 4 }}
rules: {{- toYaml $rules | nindent 2 }}
{{- end }}

{{- range $side, $_ := include "interlock.sides" . | fromYaml }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "interlock.metadata" (list $ $side) | nindent 2 }}
  {{- with include "interlock.accountAnnotations" (list $ $side) }}
  annotations: {{- nindent 4 . }}
  {{- end }}
automountServiceAccountToken: false
{{- range $role := ternary (keys $roles | sortAlpha) (list "reads") (eq $side $writer) }}
{{- range $namespace := ternary (include "interlock.writableNamespaces" $ | fromJsonArray) (list "") (eq $role "writes") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if $namespace }}RoleBinding{{ else }}ClusterRoleBinding{{ end }}
metadata:
  name: {{ $prefix }}-{{ $side }}-{{ $role }}
  {{- with $namespace }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- include "interlock.labels" (list $ $side) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ $prefix }}-{{ $role }}"}
subjects: [{kind: ServiceAccount, name: {{ $.Release.Name }}-{{ $side }}, namespace: {{ quote $.Release.Namespace }}}]
{{- end }}
{{- end }}
{{- end }}
