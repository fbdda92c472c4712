{{/* One side's interlock.yaml: what the chart sets, and the operator's `settings` over it. */}}
{{- define "interlock.settings" -}}
{{- $values := (first .).Values -}}
{{- $settings := include "interlock.chartSettings" . | fromYaml -}}
{{- if hasKey $settings "Error" }}{{ fail $settings.Error }}{{ end -}}
{{- $given := deepCopy $values.settings -}}
{{- if eq (last .) "approvals" -}}
{{- $given = mergeOverwrite (pick $given "audit" "clusters" "identity" "policy" "rendering" "store" "upstream") (deepCopy $values.approvals.settings) -}}
{{- end -}}
{{- $settings = mergeOverwrite $settings $given -}}
{{- if and (eq (last .) "chat") $values.knowledge.git -}}
{{- $sources := dig "knowledge" "sources" list $settings -}}
{{- range $name, $source := $values.knowledge.git -}}
{{- $sources = append $sources (merge (dict "path" (printf "/knowledge/%s" $name)) (pick $source "readers" "include" "exclude" "kind")) -}}
{{- end -}}
{{- $settings = mergeOverwrite $settings (dict "knowledge" (dict "sources" $sources)) -}}
{{- end -}}
{{ toYaml $settings }}
{{- end }}

{{- define "interlock.chartSettings" -}}
{{- $root := first . }}{{ $side := last . }}{{ $values := $root.Values }}
{{- $chat := eq $side "chat" }}
{{- $host := ternary $values.host $values.approvals.host $chat }}
{{- $service := printf "%s-%s" $root.Release.Name $side }}
{{- $secrets := "/etc/interlock/secrets" }}
{{- $ca := "/etc/interlock/ca/ca.crt" }}
serve:
  host: 0.0.0.0
  log_format: json
  session_key: {{ $secrets }}/session-key
  drain_seconds: {{ add (dig "agent" "max_seconds" 600 $values.settings | int) 10 }}
  allowed_hosts:
    - {{ $service }}
    - {{ $service }}.{{ $root.Release.Namespace }}
    - {{ $service }}.{{ $root.Release.Namespace }}.svc
    - {{ $service }}.{{ $root.Release.Namespace }}.svc.cluster.local
  {{- if $host }}
  public_url: https://{{ $host }}
  {{- else }}
  plain_http: true
  {{- end }}
  {{- if and (not $chat) $values.host (dig "agent" "advice" false $values.settings) }}
  advice_url: https://{{ $values.host }}
  {{- end }}
clusters:
  default: {{ quote $values.cluster }}
  {{- if $chat }}
  cache: true
  {{- end }}
  named:
    {{ quote $values.cluster }}: {in_cluster: true{{ with $values.clusterLabels }}, labels: {{ toJson . }}{{ end }}}
    {{- range $name, $cluster := ternary $values.clusters dict $chat }}
    {{ quote $name }}:
      {{- pick $cluster "url" "ca" "aliases" "labels" | toYaml | nindent 6 }}
      {{- with $cluster.eks }}
      eks: {{ dict "name" .name "region" .region "role_arn" (.roleArn | default "") "token_file" "/var/run/secrets/interlock/aws-token" | toJson }}
      {{- end }}
      {{- with $cluster.aks }}
      aks: {{ dict "tenant_id" .tenantId "client_id" .clientId "token_file" "/var/run/secrets/interlock/azure-token" | toJson }}
      {{- end }}
    {{- end }}
audit:
  signing_key: {{ $secrets }}/audit-key
  checkpoints: [database, log, /state/audit-checkpoints.jsonl]
{{- if $values.postgres.url }}
store:
  url: {{ include "interlock.databaseUrl" . | quote }}
  password: {from_file: {{ $secrets }}/database-password}
  wait_seconds: 120 # a question in flight outlasts a failover
{{- end }}
identity:
  tokens:
    prometheus: {token: {from_file: {{ $secrets }}/prometheus-token}, scopes: [metrics]}
    {{- if $chat }}
    alertmanager: {token: {from_file: {{ $secrets }}/alertmanager-token}, scopes: [alerts]}
    {{- end }}
    {{- if not $values.oidc.issuer }}
    admin: {token: {from_file: {{ $secrets }}/admin-token}, kind: person, scopes: [read, operate]}
    {{- end }}
  {{- if $values.oidc.issuer }}
  {{- $client := ternary $values.oidc.clientId $values.approvals.clientId $chat }}
  oidc:
    issuer: {{ quote $values.oidc.issuer }}
    audience: {{ quote $client }}
    client_id: {{ quote $client }}
    client_secret: {from_file: {{ $secrets }}/client-secret}
  {{- end }}
{{- if or $values.access $values.policyBundle }}
policy:
  {{- with $values.access }}
  access: {{ toJson . }}
  {{- end }}
  {{- with $values.changes }}
  changes: {{ toJson . }}
  {{- end }}
  {{- if $values.policyBundle }}
  bundle: /etc/interlock/policy
  {{- end }}
{{- end }}
{{- $writer := include "interlock.writer" $root }}
{{- if $writer }}
approvals:
  enabled: true
  split: {{ eq $writer "approvals" }}
  url: https://{{ $values.approvals.host | default $values.host }}
  {{- if $values.approvals.edits }}
  edits: {{ include "interlock.edits" $root }}
  {{- end }}
  {{- if not $chat }}
  key: {{ $secrets }}/approvals-key
  {{- else if include "interlock.hasPilotData" $root }}
  key: {{ $secrets }}/pilot-key
  {{- end }}
  {{- if eq $side $writer }}
  clusters:
    {{ quote $values.cluster }}: {write: {in_cluster: true}, rights: policy{{ if or $chat $values.approvals.strictNamespaces }}, namespaces: {{ include "interlock.writableNamespaces" $root }}{{ end }}}
  {{- end }}
  {{- with ($values.approvals.alertmanager).url }}
  alertmanager:
    url: {{ quote . }}
    {{- if hasPrefix "http://" . }}
    plain_http: true
    {{- end }}
  {{- end }}
  {{- if $values.approvals.steps }}
  steps: true
  {{- end }}
  {{- with $values.approvals.tasks }}
  tasks: {{ toJson . }}
  {{- $taskImage := $values.approvals.taskImage | default $values.image }}
  {{- if contains "@sha256:" $taskImage }}
  task_image: {{ quote $taskImage }}
  {{- end }}
  {{- end }}
  {{- with $values.approvals.forges }}
  forges:
    {{- range $name, $given := . }}
    {{- $forge := omit $given "secret" "secretKey" "readSecretKey" }}
    {{- $_ := set $forge "token_file" (printf "%s/forge-%s" $secrets $name) }}
    {{- if $given.readSecretKey }}{{ $_ := set $forge "read_token_file" (printf "%s/forge-%s.read" $secrets $name) }}{{ end }}
    {{- range $forge.editable }}{{ $_ := set . "cluster" (.cluster | default $values.cluster) }}{{ end }}
    {{ quote $name }}: {{ toJson $forge }}
    {{- end }}
  {{- end }}
{{- end }}
terraform: {{- include "interlock.terraformSettings" . | nindent 2 }}
{{- with $values.upstream }}
{{- $upstream := deepCopy . }}
{{- range $index, $host := concat (list $upstream.mirror) ($upstream.prefixes | default list) }}
{{- if and (kindIs "map" $host) (hasKey $host "secret") }}
{{- $_ := set (unset (unset $host "secret") "secretKey") "secret_file" (printf "%s/upstream-%d" $secrets $index) }}
{{- end }}
{{- end }}
upstream: {{ toJson $upstream }}
{{- end }}
{{- if $chat }}
mcp: {stateless: true}
history: {enabled: true}
{{- with $values.model.name }}
agent:
  model: {{ quote . }}
  {{- $model := dict }}
  {{- if $values.model.secret }}{{ $_ := set $model "key_file" (printf "%s/model-key" $secrets) }}{{ end }}
  {{- if $values.model.url }}{{ $_ := set $model "url" $values.model.url }}{{ end }}
  models:
    {{ quote . }}: {{ toJson $model }}
{{- end }}
{{- if $values.slack.secret }}
slack:
  bot_token: {from_file: {{ $secrets }}/slack-bot-token}
  app_token: {from_file: {{ $secrets }}/slack-app-token}
  {{- with $values.slack.clientId }}
  rotation:
    client_id: {{ quote . }}
    client_secret: {from_file: {{ $secrets }}/slack-client-secret}
    refresh_token: {from_file: {{ $secrets }}/slack-refresh-token}
  {{- end }}
{{- end }}
{{- with $values.platforms }}
platforms:
  sources:
    {{- range $name, $given := . }}
    {{- $platform := omit $given "secret" "secretKey" }}
    {{- if $given.secret }}{{ $_ := set $platform "secret_file" (printf "%s/platform-%s" $secrets $name) }}{{ end }}
    {{ quote $name }}: {{ toJson $platform }}
    {{- end }}
{{- end }}
{{- range $section := list "traces" "databases" "queues" "registries" "cloud" }}
{{- with get $values $section }}
{{ $section }}:
  sources:
    {{- range $name, $given := . }}
    {{- $entry := omit $given "secret" "secretKey" }}
    {{- if $given.secret }}{{ $_ := set $entry "secret_file" (printf "%s/%s-%s" $secrets $section $name) }}{{ end }}
    {{ quote $name }}: {{ toJson $entry }}
    {{- end }}
{{- end }}
{{- end }}
{{- if or $values.prometheus.url $values.alertmanager.url }}
metrics:
  {{- range $section, $name := dict "sources" "prometheus" "alertmanagers" "alertmanager" }}
  {{- with (get $values $name).url }}
  {{ $section }}:
    {{ $name }}:
      url: {{ quote . }}
      cluster: {{ quote $values.cluster }}
      {{- if hasPrefix "http://" . }}
      plain_http: true
      {{- else if $values.ca }}
      ca_file: {{ $ca }}
      {{- end }}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The keys of Secrets that one side gets as files. A pod sees no other key of the same Secret. */}}
{{- define "interlock.secrets" -}}
{{- $root := first . }}{{ $side := last . }}{{ $values := $root.Values -}}
- secret:
    name: {{ include "interlock.keys" $root | quote }}
    items:
      - {key: {{ $side }}-session-key, path: session-key}
      - {key: audit-key, path: audit-key}
      - {key: prometheus-token, path: prometheus-token}
      {{- if $values.postgres.url }}
      - {key: {{ $side }}-database-password, path: database-password}
      {{- end }}
      {{- if eq $side "approvals" }}
      - {key: approvals-key, path: approvals-key}
      {{- else }}
      - {key: alertmanager-token, path: alertmanager-token}
      {{- if include "interlock.hasPilotData" $root }}
      - {key: pilot-key, path: pilot-key}
      {{- end }}
      {{- end }}
      {{- if not $values.oidc.issuer }}
      - {key: admin-token, path: admin-token}
      {{- end }}
{{- if include "interlock.usesPlanner" . }}
{{ include "interlock.plannerClientSecrets" $root }}
{{- end }}
{{- with $values.upstream }}
{{- range $index, $host := concat (list .mirror) (.prefixes | default list) }}
{{- if and (kindIs "map" $host) (hasKey $host "secret") }}
- secret:
    name: {{ quote $host.secret }}
    items: [{key: {{ $host.secretKey | default "upstream-token" | quote }}, path: upstream-{{ $index }}}]
{{- end }}
{{- end }}
{{- end }}
{{- if eq $side "approvals" }}
- secret:
    name: {{ $values.approvals.secret | default $values.oidc.secret | quote }}
    items: [{key: {{ quote $values.approvals.clientSecretKey }}, path: client-secret}]
{{- range $name, $forge := $values.approvals.forges }}
- secret:
    name: {{ quote $forge.secret }}
    items:
      - {key: {{ $forge.secretKey | default (printf "%s-write-token" $name) | quote }}, path: forge-{{ $name }}}
      {{- with $forge.readSecretKey }}
      - {key: {{ quote . }}, path: forge-{{ $name }}.read}
      {{- end }}
{{- end }}
{{- else }}
{{- if $values.oidc.issuer }}
- secret:
    name: {{ quote $values.oidc.secret }}
    items: [{key: {{ quote $values.oidc.clientSecretKey }}, path: client-secret}]
{{- end }}
{{- with $values.model.secret }}
- secret:
    name: {{ quote . }}
    items: [{key: {{ quote $values.model.apiKeyKey }}, path: model-key}]
{{- end }}
{{- range $name, $platform := $values.platforms }}
{{- with $platform.secret }}
- secret:
    name: {{ quote . }}
    items: [{key: {{ $platform.secretKey | default (printf "%s-token" $name) | quote }}, path: platform-{{ $name }}}]
{{- end }}
{{- end }}
{{- range $section := list "traces" "databases" "queues" "registries" "cloud" }}
{{- range $name, $entry := get $values $section }}
{{- with $entry.secret }}
- secret:
    name: {{ quote . }}
    items: [{key: {{ $entry.secretKey | default (printf "%s-password" $name) | quote }}, path: {{ $section }}-{{ $name }}}]
{{- end }}
{{- end }}
{{- end }}
{{- with $values.slack.secret }}
- secret:
    name: {{ quote . }}
    items:
      - {key: {{ quote $values.slack.botTokenKey }}, path: slack-bot-token}
      - {key: {{ quote $values.slack.appTokenKey }}, path: slack-app-token}
      {{- if $values.slack.clientId }}
      - {key: {{ quote $values.slack.clientSecretKey }}, path: slack-client-secret}
      - {key: {{ quote $values.slack.refreshTokenKey }}, path: slack-refresh-token}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
