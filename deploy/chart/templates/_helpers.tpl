{{/* Templates that take (list $ "chat") or (list $ "approvals") describe one side. */}}

{{- define "interlock.selector" -}}
app.kubernetes.io/name: interlock
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "interlock.labels" -}}
{{ include "interlock.selector" . }}
app.kubernetes.io/version: {{ (first .).Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{/* Name, namespace and labels of RELEASE-COMPONENT. */}}
{{- define "interlock.metadata" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "interlock.labels" . | nindent 2 }}
{{- end }}

{{/* The sides that run, with their ports and hosts. */}}
{{- define "interlock.sides" -}}
chat: {port: 8080, host: {{ .Values.host | quote }}}
{{- if .Values.approvals.host }}
approvals: {port: 8081, host: {{ .Values.approvals.host | quote }}}
{{- end }}
{{- end }}

{{/* The side whose first pod keeps backups and takes a restore. The chat must not be able to edit a backup of decisions. */}}
{{- define "interlock.keeper" -}}
{{ if and .Values.approvals.host (not (.Values.pilot).moving) }}approvals{{ else }}chat{{ end }}
{{- end }}

{{/* The side that decides and writes. Empty if changes are off. */}}
{{- define "interlock.writer" -}}
{{ if .Values.approvals.host }}approvals{{ else if (.Values.pilot).namespaces }}chat{{ end }}
{{- end }}

{{/* The namespaces in which that side gets its write roles, as JSON. "" is the whole cluster. */}}
{{- define "interlock.writableNamespaces" -}}
{{ .Values.approvals.namespaces | default (.Values.pilot).namespaces | default (list "") | toJson }}
{{- end }}

{{/* Not empty while the chat's volume holds a pilot's database. The pod then gets pilot-key, which no approvals service trusts. */}}
{{- define "interlock.hasPilotData" -}}
{{ if (.Values.pilot).namespaces }}true{{ end }}
{{- end }}

{{- define "interlock.keys" -}}
{{ .Values.keys.secret | default (printf "%s-keys" .Release.Name) }}
{{- end }}

{{/* The database's URL for one side's role, OWNER_SIDE. Roles belong to the server, so their names must differ between installations. */}}
{{- define "interlock.databaseUrl" -}}
{{- $url := (first .).Values.postgres.url -}}
{{- $owner := regexReplaceAll "[^a-z0-9_]" (lower (urlParse $url).userinfo) "_" -}}
{{ regexReplaceAll "://[^@/]+@" $url (printf "://%s_%s@" $owner (last .)) }}
{{- end }}

{{/* Variables that open the database as its owner. */}}
{{- define "interlock.ownerEnv" -}}
- {name: INTERLOCK_STORE__URL, value: {{ .Values.postgres.url | quote }}}
{{- if .Values.postgres.secret }}
- {name: INTERLOCK_STORE__PASSWORD__FILE, value: /etc/interlock/secrets/owner-password}
{{- end }}
{{- end }}

{{- define "interlock.ownerPassword" -}}
{{- if .Values.postgres.secret -}}
- secret: {name: {{ .Values.postgres.secret | quote }}, items: [{key: {{ .Values.postgres.passwordKey | quote }}, path: owner-password}]}
{{- end }}
{{- end }}

{{/* The annotations of a component's ServiceAccount. Takes (list $ COMPONENT). */}}
{{- define "interlock.accountAnnotations" -}}
{{- $values := (first .).Values -}}
{{- $owner := get (dict "chat" $values "approvals" $values.approvals "migrate" $values.postgres "planner" $values.planner) (last .) | default dict -}}
{{- with $owner.serviceAccountAnnotations }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* The labels of a pod. Takes (list $ COMPONENT ACCOUNT). AKS gives a workload identity only to a pod with its label. */}}
{{- define "interlock.podLabels" -}}
{{- $root := first . -}}
{{- $labels := merge (include "interlock.labels" (initial .) | fromYaml) $root.Values.podLabels -}}
{{- if hasKey (include "interlock.accountAnnotations" (list $root (last .)) | fromYaml) "azure.workload.identity/client-id" -}}
{{- $labels = merge $labels (dict "azure.workload.identity/use" "true") -}}
{{- end -}}
{{ toYaml $labels }}
{{- end }}

{{/* What every pod has. It passes the Pod Security level `restricted`. */}}
{{- define "interlock.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ quote . }}
{{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "interlock.container" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "interlock.jobResources" -}}
resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 512Mi}
{{- end }}

{{/* Volumes and mounts of every container that runs `interlock`; each adds its own volume `secrets`. */}}
{{- define "interlock.volumes" -}}
- {name: tmp, emptyDir: {sizeLimit: 2Gi}}
{{- with .Values.ca }}
- {name: ca, configMap: {name: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
{{- end }}
{{- end }}

{{- define "interlock.mounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: secrets, mountPath: /etc/interlock/secrets, readOnly: true}
{{- if .Values.ca }}
- {name: ca, mountPath: /etc/interlock/ca, readOnly: true}
{{- end }}
{{- end }}

{{/* What Kubernetes would mount into every container of a pod, as a volume that one container mounts. */}}
{{- define "interlock.accountVolume" -}}
- name: account
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 3607}
      - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
      - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
{{- end }}

{{- define "interlock.accountMount" -}}
- {name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}

{{/* Takes a weight. Argo CD runs these hooks as PreSync. */}}
{{- define "interlock.hook" -}}
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-weight: {{ quote . }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  helm.sh/hook-output-log-policy: hook-failed
{{- end }}

{{/* Variables and mounts of a container that reads one side's settings. */}}
{{- define "interlock.env" -}}
{{- $root := first . -}}
- {name: INTERLOCK_CONFIG, value: /etc/interlock/settings/interlock.yaml}
- {name: INTERLOCK_STATE_DIR, value: /state}
- {name: INTERLOCK_CACHE_DIR, value: /state/cache}
{{- if $root.Values.ca }}
- {name: INTERLOCK_CA_FILE, value: /etc/interlock/ca/ca.crt}
{{- end }}
{{- if and $root.Values.restoring $root.Values.postgres.url }}{{ include "interlock.ownerEnv" $root | nindent 0 }}{{ end }}
{{- with (ternary $root.Values $root.Values.approvals (eq (last .) "chat")).extra.env }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- define "interlock.sideMounts" -}}
{{- $root := first . }}{{ $chat := eq (last .) "chat" -}}
- {name: state, mountPath: /state}
- {name: settings, mountPath: /etc/interlock/settings, readOnly: true}
{{ include "interlock.mounts" $root }}
{{ include "interlock.accountMount" $root }}
{{- if and $chat $root.Values.clusters }}
- {name: cloud-identity, mountPath: /var/run/secrets/interlock, readOnly: true}
{{- end }}
{{- if $root.Values.policyBundle }}
- {name: policy, mountPath: /etc/interlock/policy, readOnly: true}
{{- end }}
{{- range $name, $_ := include "interlock.clones" . | fromYaml }}
- {name: pages-{{ $name }}, mountPath: /knowledge/{{ $name }}, readOnly: true}
{{- end }}
{{- with (ternary $root.Values $root.Values.approvals $chat).extra.volumeMounts }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}
