{{/* Containers that keep a side's knowledge fresh. The templates take (list $ SIDE). */}}

{{/* The entries of knowledge.git that a side clones. The approvals service needs only today's code of the workspaces. */}}
{{- define "interlock.clones" -}}
{{- $values := (first .).Values -}}
{{- $clones := dict -}}
{{- if eq (last .) "chat" -}}
{{- $clones = $values.knowledge.git -}}
{{- else if include "interlock.usesPlanner" . -}}
{{- range $values.planner.workspaces -}}
{{- if hasKey $values.knowledge.git .repository -}}
{{- $_ := set $clones .repository (set (deepCopy (get $values.knowledge.git .repository)) "historyMb" 0) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{ toYaml $clones }}
{{- end }}

{{/* Takes an entry of knowledge.git. */}}
{{- define "interlock.historyMb" -}}
{{ dig "historyMb" 500 . | int }}
{{- end }}

{{- define "interlock.knowledgeContainers" -}}
{{- $root := first . }}{{ $values := $root.Values }}
{{- $seconds := mul $values.knowledge.refreshMinutes 60 | toString }}
{{- $checkSeconds := dig "checkSeconds" 30 $values.knowledge | int | toString }}
{{- range $name, $source := include "interlock.clones" . | fromYaml }}
- name: git-{{ $name }}
  {{- include "interlock.container" $root | nindent 2 }}
  command:
    - sh
    - -c
    - | {{- $root.Files.Get "files/pull.sh" | nindent 6 }}
  args: {{ list "pull.sh" $source.url ($source.ref | default "HEAD") $seconds (include "interlock.historyMb" $source) $checkSeconds | toJson }}
  workingDir: /pages
  {{- if $values.ca }}
  env: [{name: GIT_SSL_CAINFO, value: /etc/interlock/ca/ca.crt}, {name: GIT_SSL_CAPATH, value: /etc/ssl/certs}]
  {{- end }}
  resources:
    requests: {cpu: 5m, memory: 16Mi}
    limits: {memory: 512Mi}
  volumeMounts:
    - {name: git-{{ $name }}, mountPath: /tmp}
    - {name: pages-{{ $name }}, mountPath: /pages}
    {{- if $source.secret }}
    - {name: token-{{ $name }}, mountPath: /token, readOnly: true}
    {{- end }}
    {{- if $values.ca }}
    - {name: ca, mountPath: /etc/interlock/ca, readOnly: true}
    {{- end }}
{{- end }}
{{- /* Folders are watched by the chat itself; wikis and hosted embedders wait for `index build`. */}}
{{- if and (eq (last .) "chat") (or (dig "knowledge" "sources" list $values.settings) (dig "knowledge" "embedder" dict $values.settings)) }}
- name: index
  {{- include "interlock.container" $root | nindent 2 }}
  command: [sh, -c, "trap 'exit 0' TERM; while true; do sleep {{ $seconds }} & wait; interlock index build & wait; done"]
  env: {{- include "interlock.env" . | nindent 4 }}
  resources:
    requests: {cpu: 5m, memory: 16Mi}
    limits: {memory: 1Gi}
  volumeMounts: {{- include "interlock.sideMounts" . | nindent 4 }}
{{- end }}
{{- end }}

{{- define "interlock.knowledgeVolumes" -}}
{{- range $name, $source := include "interlock.clones" . | fromYaml }}
- {name: git-{{ $name }}, emptyDir: {sizeLimit: 16Mi}}
{{- /* Git holds the history twice while it packs it anew. */}}
- {name: pages-{{ $name }}, emptyDir: {sizeLimit: {{ mul (include "interlock.historyMb" $source) 2 | add 2048 }}Mi}}
{{- with $source.secret }}
- name: token-{{ $name }}
  secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: {{ $source.tokenKey | default "git-token" | quote }}, path: token}]}
{{- end }}
{{- end }}
{{- end }}
