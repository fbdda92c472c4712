{{/* The planner and the section `terraform`. Each template takes the chart's root, or (list $ SIDE) where it says so. */}}

{{/* Not empty if the planner is on. `helm upgrade --reuse-values` keeps the defaults of the older chart, which has no `planner`. */}}
{{- define "interlock.hasPlanner" -}}
{{ if (.Values.planner).enabled }}true{{ end }}
{{- end }}

{{/* Not empty if a side asks the planner. The approvals service plans each draft again for its card. Takes (list $ SIDE). */}}
{{- define "interlock.usesPlanner" -}}
{{ if or (eq (last .) "chat") (first .).Values.approvals.forges }}{{ include "interlock.hasPlanner" (first .) }}{{ end }}
{{- end }}

{{/* The memory of one plan. The first template that reads the planner's values is this one, so it checks for their defaults. */}}
{{- define "interlock.plannerMemoryMb" -}}
{{- if not (and .Values.planner.concurrency .Values.planner.extra) -}}
{{- fail "the planner's default values are missing: upgrade with --reset-then-reuse-values in place of --reuse-values" -}}
{{- end -}}
{{- $limit := dig "resources" "limits" "memory" "" .Values.planner | toString -}}
{{- if not (regexMatch "^[0-9]+(\\.[0-9]+)?[MG]i?$" $limit) -}}
{{- fail "set planner.resources.limits.memory in Mi or Gi, such as 3Gi: each plan gets its share of it" -}}
{{- end -}}
{{- $megabytes := get (dict "M" 1.0 "Mi" 1.048576 "G" 1000.0 "Gi" 1073.741824) (regexFind "[MG]i?$" $limit) -}}
{{- /* The rest is for the planner itself, which holds each state and plan in memory. */ -}}
{{- $forPlans := subf (mulf (regexFind "^[0-9.]+" $limit) $megabytes 0.9) 300 -}}
{{ divf $forPlans .Values.planner.concurrency | floor | int }}
{{- end }}

{{/* What the chart sets in a side's section `terraform`. Takes (list $ SIDE). */}}
{{- define "interlock.terraformSettings" -}}
{{- $root := first . }}
{{- if include "interlock.usesPlanner" . }}
{{- $planner := $root.Values.planner }}
binary: {{ quote $planner.binary }}
memory_mb: {{ include "interlock.plannerMemoryMb" $root }}
mirror: /providers
providers: {{ toJson ($planner.providers | default dict) }}
planner:
  url: http://{{ $root.Release.Name }}-planner.{{ $root.Release.Namespace }}.svc:8080
  secret_file: /etc/interlock/secrets/planner-key
  concurrency: {{ $planner.concurrency }}
{{- with $planner.workspaces }}
workspaces:
  {{- range $name, $given := . }}
  {{- $workspace := omit $given "repository" "secretVariables" "sharesAllFiles" }}
  {{- range $variable, $_ := $given.secretVariables }}
  {{- $file := printf "/etc/interlock/secrets/variables/%s/%s" $name $variable }}
  {{- $_ := set $workspace "secret_variables" (merge (dict $variable $file) ($workspace.secret_variables | default dict)) }}
  {{- end }}
  {{- range $key := list "path" "root" }}
  {{- $_ := set $workspace $key (printf "/knowledge/%s/%s" $given.repository (get $given $key) | clean) }}
  {{- end }}
  {{ quote $name }}: {{ toJson $workspace }}
  {{- end }}
{{- end }}
{{- with $planner.moduleSources }}
module_sources:
  {{- range $number, $source := . }}
  - url: {{ quote $source.url }}
    {{- if $source.secret }}
    secret_file: /etc/interlock/secrets/modules-{{ $number }}
    {{- end }}
  {{- end }}
{{- end }}
{{- else }}
{{- /* Whoever plans in this pod has an image of their own, with the default program. */}}
{{- $plansItself := false }}
{{- range dig "terraform" "workspaces" dict (ternary $root.Values $root.Values.approvals (eq (last .) "chat")).settings }}
{{- if and .path (not .plan) (not .posted_by) }}{{ $plansItself = true }}{{ end }}
{{- end }}
binary: {{ ternary "terraform" "tofu" $plansItself }}
{{- end }}
{{- end }}

{{/* The planner's interlock.yaml. Modules are the chat's business, and their settings name the chat's files. */}}
{{- define "interlock.plannerSettings" -}}
{{- $terraform := omit (include "interlock.settings" (list . "chat") | fromYaml).terraform "module_sources" -}}
{{- $_ := unset $terraform.planner "url" -}}
{{ dict "terraform" $terraform | toYaml }}
{{- end }}

{{/* The chat's mounts of ConfigMaps that hold `terraform.rules`, with their volumes. Only the planner sees a plan's secret values. */}}
{{- define "interlock.plannerRules" -}}
{{- $rules := (include "interlock.plannerSettings" . | fromYaml).terraform.rules | default "" -}}
{{- $ownPaths := list -}}
{{- range .Values.planner.extra.volumeMounts }}{{ $ownPaths = append $ownPaths (clean .mountPath) }}{{ end -}}
{{- $mounts := list }}{{ $volumes := dict -}}
{{- range $mount := .Values.extra.volumeMounts -}}
{{- $folder := printf "%s/" (clean $rules) }}{{ $mounted := printf "%s/" (clean $mount.mountPath) -}}
{{- if and $rules (or (hasPrefix $mounted $folder) (hasPrefix $folder $mounted)) (not (has (clean $mount.mountPath) $ownPaths)) -}}
{{- range $index, $volume := $.Values.extra.volumes -}}
{{- if and (eq $volume.name $mount.name) $volume.configMap -}}
{{- $name := printf "team-rules-%d" $index -}}
{{- $mounts = append $mounts (merge (dict "name" $name "readOnly" true) $mount) -}}
{{- $_ := set $volumes $name (dict "name" $name "configMap" $volume.configMap) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ dict "mounts" $mounts "volumes" $volumes | toYaml }}
{{- end }}

{{- define "interlock.plannerKey" -}}
- secret:
    name: {{ include "interlock.keys" . | quote }}
    items: [{key: planner-key, path: planner-key}]
{{- end }}

{{/* The planner's sources of the volume `secrets`. No other pod gets the values of the secret variables. */}}
{{- define "interlock.plannerSecrets" -}}
{{ include "interlock.plannerKey" . }}
{{- range $name, $workspace := .Values.planner.workspaces }}
{{- range $variable, $source := $workspace.secretVariables }}
- secret:
    name: {{ quote $source.secret }}
    items: [{key: {{ $source.secretKey | default $variable | quote }}, path: {{ printf "variables/%s/%s" $name $variable | quote }}}]
{{- end }}
{{- end }}
{{- end }}

{{/* A client's sources of the volume `secrets`. The client fetches the modules, so the planner needs no Git token. */}}
{{- define "interlock.plannerClientSecrets" -}}
{{ include "interlock.plannerKey" . }}
{{- range $number, $source := .Values.planner.moduleSources }}
{{- with $source.secret }}
- secret:
    name: {{ quote . }}
    items: [{key: {{ $source.secretKey | default "git-token" | quote }}, path: modules-{{ $number }}}]
{{- end }}
{{- end }}
{{- end }}

{{/* What the planner and the container that fetches its providers have in common. It ends inside the list of mounts. */}}
{{- define "interlock.plannerContainer" -}}
{{ include "interlock.container" . }}
resources: {{- toYaml .Values.planner.resources | nindent 2 }}
env:
  - {name: INTERLOCK_CONFIG, value: /etc/interlock/settings/interlock.yaml}
  {{- if .Values.ca }}
  - {name: INTERLOCK_CA_FILE, value: /etc/interlock/ca/ca.crt}
  {{- end }}
  {{- with .Values.planner.extra.env }}{{ toYaml . | nindent 2 }}{{ end }}
volumeMounts:
  - {name: settings, mountPath: /etc/interlock/settings, readOnly: true}
  {{- include "interlock.mounts" . | nindent 2 }}
  {{- with .Values.planner.extra.volumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
