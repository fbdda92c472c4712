{{- /* Values that the schema accepts one by one, and that do not work together. This file renders nothing. */ -}}
{{- with .Values }}
{{- if and (gt (int .replicas) 1) (not .postgres.url) }}
{{- fail "replicas share their conversations through PostgreSQL: set postgres.url and postgres.secret, or replicas: 1" }}
{{- end }}
{{- if and .postgres.url (not .postgres.secret) (not (regexMatch "[?&]login=" .postgres.url)) }}
{{- fail "postgres.url needs postgres.secret: the Secret that holds the owner's password" }}
{{- end }}
{{- if and (.postgres.admin).user (not (and .postgres.secret .postgres.admin.secret)) }}
{{- fail "postgres.admin.user needs postgres.admin.secret, and postgres.secret with the password that the new owner gets" }}
{{- end }}
{{- if and .oidc.issuer (not (and .host .oidc.clientId .oidc.secret)) }}
{{- fail "oidc.issuer needs host, oidc.clientId and oidc.secret" }}
{{- end }}
{{- if hasKey .clusters .cluster }}
{{- fail (printf "clusters.%s has the name of the pod's own cluster: rename it, or set cluster" .cluster) }}
{{- end }}
{{- if and .model.secret (not .model.name) }}
{{- fail "model.secret needs model.name, such as anthropic:claude-sonnet-5-6" }}
{{- end }}
{{- if .approvals.host }}
{{- if not (and .postgres.url .oidc.issuer) }}
{{- fail "approvals.host needs postgres.url and oidc.issuer: the two sides share a database, and only people who signed in decide" }}
{{- end }}
{{- if eq .approvals.host .host }}
{{- fail "approvals.host must differ from host: the chat must not receive the session of somebody who decides" }}
{{- end }}
{{- if or (not .approvals.clientId) (eq .approvals.clientId .oidc.clientId) }}
{{- fail "set approvals.clientId to a second OIDC client: with the chat's, the chat would hold ID tokens that can decide" }}
{{- end }}
{{- end }}
{{- if include "interlock.writer" $ }}
{{- if not (or .access.approve .policyBundle) }}
{{- fail "nobody could approve a change: set access.approve to a list of groups, or policyBundle" }}
{{- end }}
{{- if and .policyBundle (compact (values (.changes | default dict))) }}
{{- fail "with policyBundle, move `changes` into the bundle's policy.yaml" }}
{{- end }}
{{- end }}
{{- if (.pilot).moving }}
{{- if not (and .restoring .approvals.host) }}
{{- fail "pilot.moving goes with restoring=true and the values of the split installation" }}
{{- end }}
{{- if not .pilot.namespaces }}
{{- fail "pilot.moving needs pilot.namespaces: the namespaces that the pilot may change" }}
{{- end }}
{{- $otherNamespaces := .approvals.namespaces | default (list "") }}
{{- range .pilot.namespaces }}{{ $otherNamespaces = without $otherNamespaces . }}{{ end }}
{{- if or $otherNamespaces (not .approvals.strictNamespaces) }}
{{- fail (printf "a move keeps the pilot's limit: set approvals.namespaces to [%s] and approvals.strictNamespaces to true; you can lift the limit after the move" (join ", " .pilot.namespaces)) }}
{{- end }}
{{- if or .approvals.forges .approvals.tasks (.approvals.settings).approvals }}
{{- fail "a move adds no place to write: remove approvals.forges, approvals.tasks and approvals.settings.approvals, and add them after the move" }}
{{- end }}
{{- else if (.pilot).namespaces }}
{{- if or .approvals.host .postgres.url }}
{{- fail "a pilot has neither approvals.host nor postgres.url: remove them, or remove pilot.namespaces and follow \"Move a pilot\" in docs/operate/upgrade.md, which keeps the data and the limit" }}
{{- end }}
{{- if not (and .oidc.issuer .persistence.enabled) }}
{{- fail "a pilot needs host and oidc.issuer, because only people who signed in decide, and persistence.enabled for its audit log" }}
{{- end }}
{{- if or .approvals.namespaces .approvals.tasks .approvals.forges .approvals.settings }}
{{- fail "a pilot writes only in pilot.namespaces: remove approvals.namespaces, approvals.tasks, approvals.forges and approvals.settings" }}
{{- end }}
{{- $protected := append ($.Files.Get "files/edits.yaml" | fromYaml).defaults.protected_namespaces $.Release.Namespace }}
{{- range .pilot.namespaces }}
{{- if has . $protected }}
{{- fail (printf "pilot.namespaces cannot name %s, because a write there could give the chat more rights: remove it" .) }}
{{- end }}
{{- end }}
{{- end }}
{{- if .approvals.strictNamespaces }}
{{- if not .approvals.namespaces }}
{{- fail "approvals.strictNamespaces needs approvals.namespaces: list them, or remove both to allow changes in the whole cluster" }}
{{- end }}
{{- range $name, $task := .approvals.tasks }}
{{- if not (has $task.namespace $.Values.approvals.namespaces) }}
{{- fail (printf "approvals.tasks.%s runs outside approvals.namespaces: remove the task, or add %s there" $name $task.namespace) }}
{{- end }}
{{- end }}
{{- end }}
{{- $edits := include "interlock.edits" $ | fromJson }}
{{- $changedClusters := dig "approvals" "clusters" dict (.approvals.settings | default dict) | keys | concat (list .cluster) | uniq | sortAlpha }}
{{- $writableNamespaces := include "interlock.writableNamespaces" $ | fromJsonArray | compact }}
{{- range $place := $edits.open }}
{{- $cluster := regexReplaceAll "/[^/]*$" $place "" }}
{{- if not (has $cluster $changedClusters) }}
{{- fail (printf "%s in approvals.edits.open names no cluster for changes: write one of %s" $place (join ", " $changedClusters)) }}
{{- else if has (base $place) $edits.protected_namespaces }}
{{- fail (printf "%s is protected: remove it from approvals.edits.open" $place) }}
{{- else if and (eq (base $place) "*") (not $.Values.approvals.host) }}
{{- fail (printf "opening %s needs the split installation: name single namespaces in approvals.edits.open, or set approvals.host" $place) }}
{{- else if and (eq $cluster $.Values.cluster) $writableNamespaces (not (has (base $place) $writableNamespaces)) }}
{{- fail (printf "%s in approvals.edits.open is outside pilot.namespaces or approvals.namespaces: remove it, or widen that limit" $place) }}
{{- end }}
{{- end }}
{{- if and .ingress.clusterIssuer .ingress.tlsSecret }}
{{- fail "set ingress.clusterIssuer or ingress.tlsSecret, not both" }}
{{- end }}
{{- if include "interlock.hasPlanner" $ }}
{{- range $name, $workspace := .planner.workspaces }}
{{- if not (hasKey $.Values.knowledge.git $workspace.repository) }}
{{- fail (printf "planner.workspaces.%s.repository is %s: add that name to knowledge.git, or use one of [%s]" $name $workspace.repository (keys $.Values.knowledge.git | sortAlpha | join ", ")) }}
{{- end }}
{{- $source := get $.Values.knowledge.git $workspace.repository }}
{{- if and (or $source.readers $source.include $source.exclude) (not $workspace.sharesAllFiles) }}
{{- fail (printf "the readers, include and exclude of knowledge.git.%s do not limit plans fully, as the health page can quote any file below their root: see docs/guides/terraform-plans.md, and accept that with planner.workspaces.%s.sharesAllFiles: true" $workspace.repository $name) }}
{{- end }}
{{- $root := printf "/%s/" ($workspace.root | default "") | clean | trimSuffix "/" }}
{{- if not (hasPrefix (printf "%s/" $root) (printf "%s/" (printf "/%s" ($workspace.path | default "") | clean))) }}
{{- fail (printf "planner.workspaces.%s.path must be below its root: both start at the top of the repository" $name) }}
{{- end }}
{{- end }}
{{- if lt (include "interlock.plannerMemoryMb" $ | int) 500 }}
{{- fail "a plan needs at least 500 MB: raise planner.resources.limits.memory, or lower planner.concurrency" }}
{{- end }}
{{- if and .planner.providerVolume .planner.registry }}
{{- fail "nothing is downloaded into planner.providerVolume: remove it, or planner.registry" }}
{{- end }}
{{- end }}
{{- if and .restoring (not .postgres.url) (not .persistence.enabled) }}
{{- fail "a restored database would go with its pod: set postgres.url or persistence.enabled" }}
{{- end }}
{{- end }}
{{- if gt (len .Release.Name) 40 }}
{{- fail "the names of pods and Jobs would be too long: use a release name of at most 40 characters" }}
{{- end }}
