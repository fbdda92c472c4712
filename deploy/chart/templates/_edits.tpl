{{/* The section approvals.edits: the starting set if it is chosen, and the operator's keys over it. */}}
{{- define "interlock.edits" -}}
{{- $file := .Files.Get "files/edits.yaml" | fromYaml }}
{{- $given := deepCopy (.Values.approvals.edits | default dict) }}
{{- $edits := $file.defaults }}
{{- if $given.startingSet }}{{ $edits = merge $edits $file.starting_set }}{{ end }}
{{- $kinds := $edits.kinds | default dict }}
{{- range $key, $value := omit $given "startingSet" }}{{ $_ := set $edits $key $value }}{{ end }}
{{- range $kind, $grant := $given.kinds }}{{ $_ := set $kinds $kind (merge $grant (dict "verbs" (list "patch"))) }}{{ end }}
{{- range $kind, $grant := $kinds }}
{{- $forbidden := has $kind $file.forbidden_kinds }}
{{- range $file.forbidden_groups }}{{ if hasSuffix (printf ".%s" .) $kind }}{{ $forbidden = true }}{{ end }}{{ end }}
{{- range $grant.verbs }}
{{- if or $forbidden (not (has . (get $file.limited_verbs $kind | default $grant.verbs))) }}
{{- fail (printf "%s of %s can never be granted: remove it from approvals.edits.kinds" . $kind) }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := set $edits "kinds" $kinds }}
{{- $_ := set $edits "protected_namespaces" (append $edits.protected_namespaces .Release.Namespace | uniq) }}
{{- range $group := $edits.api_groups }}
{{- range $file.forbidden_groups }}
{{- if hasSuffix (printf ".%s" .) (printf ".%s" $group) }}
{{- fail (printf "%s can never be granted: remove it from approvals.edits.api_groups" $group) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $edits }}
{{- end }}
