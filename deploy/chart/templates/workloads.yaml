{{- /* StatefulSets, because the audit spool must outlive its pod: it holds what happened while the database was away. */ -}}
{{- range $side, $about := include "interlock.sides" . | fromYaml }}
{{- $this := list $ $side }}
{{- $chat := eq $side "chat" }}
{{- $own := ternary $.Values $.Values.approvals $chat }}
{{- $settings := include "interlock.settings" $this }}
{{- $restoring := $.Values.restoring }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
data:
  interlock.yaml: | {{- $settings | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- if and $chat (include "interlock.hasPilotData" $) }}
  annotations: {interlock.io/pilot: {{ join "," $.Values.pilot.namespaces | quote }}} # tells the install script that there is data to move, and the limit to keep
  {{- end }}
spec:
  {{- if $restoring }}
  replicas: {{ ternary 1 0 (eq $side (include "interlock.keeper" $)) }}
  {{- else }}
  replicas: {{ ternary $.Values.replicas 1 $chat }}
  {{- end }}
  serviceName: {{ $.Release.Name }}-{{ $side }}
  # With OrderedReady, a pod that a bad upgrade broke would block the roll-back.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "interlock.selector" $this | nindent 6 }}
  template:
    metadata:
      labels: {{- include "interlock.podLabels" (append $this $side) | nindent 8 }}
      annotations:
        checksum/settings: {{ sha256sum $settings }}
        kubectl.kubernetes.io/default-container: interlock
        {{- with $.Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $.Release.Name }}-{{ $side }}
      {{- include "interlock.pod" $ | nindent 6 }}
      terminationGracePeriodSeconds: {{ ternary 1 (add ($settings | fromYaml).serve.drain_seconds 20) $restoring }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "interlock.selector" $this | nindent 14 }}
      {{- if and $chat (eq (include "interlock.writer" $) "chat") }}
      # After a move, a pilot would start with an empty database, and with the key that the move retired.
      initContainers:
        - name: refuse-moved-pilot
          {{- include "interlock.container" $ | nindent 10 }}
          {{- include "interlock.jobResources" $ | nindent 10 }}
          command:
            - sh
            - -c
            - test ! -e /state/interlock.moved || { echo "This pilot has moved to PostgreSQL. Run install-interlock.sh with the values of the split installation." >&2; exit 1; }
          volumeMounts: [{name: state, mountPath: /state, readOnly: true}]
      {{- end }}
      containers:
        - name: interlock
          {{- include "interlock.container" $ | nindent 10 }}
          {{- if $restoring }}
          command: [sleep, infinity]
          {{- else }}
          args: [{{ ternary "serve" "approvals" $chat }}, --port={{ $about.port }}]
          ports: [{name: http, containerPort: {{ $about.port }}}]
          # Not /readyz: while the database is away the pods stay in the Service, and answer 503 with Retry-After themselves.
          startupProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
          # The ingress needs a moment to learn that the pod ends.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          {{- end }}
          env: {{- include "interlock.env" $this | nindent 12 }}
          resources: {{- toYaml $own.resources | nindent 12 }}
          volumeMounts: {{- include "interlock.sideMounts" $this | nindent 12 }}
        {{- if not $restoring }}{{ include "interlock.knowledgeContainers" $this | nindent 8 }}{{ end }}
        {{- with $own.extra.containers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - {name: settings, configMap: {name: {{ $.Release.Name }}-{{ $side }}}}
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources:
              {{- include "interlock.secrets" $this | nindent 14 }}
              {{- if and $restoring $.Values.postgres.url }}{{ include "interlock.ownerPassword" $ | nindent 14 }}{{ end }}
        {{- include "interlock.volumes" $ | nindent 8 }}
        {{- include "interlock.accountVolume" $ | nindent 8 }}
        {{- if and $chat $.Values.clusters }}
        # The chart projects these itself, so that a pod in one cloud can read clusters in the other.
        - name: cloud-identity
          projected:
            sources:
              - serviceAccountToken: {path: aws-token, audience: sts.amazonaws.com, expirationSeconds: 3600}
              - serviceAccountToken: {path: azure-token, audience: "api://AzureADTokenExchange", expirationSeconds: 3600}
        {{- end }}
        {{- with $.Values.policyBundle }}
        - {name: policy, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- include "interlock.knowledgeVolumes" $this | nindent 8 }}
        {{- with $own.extra.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not $.Values.persistence.enabled }}
        - {name: state, emptyDir: {}}
        {{- else }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ quote $.Values.persistence.size }}}}
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        {{- end }}
{{- end }}
{{- if and (gt (int .Values.replicas) 1) (not .Values.restoring) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "interlock.metadata" (list . "chat") | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "interlock.selector" (list . "chat") | nindent 6 }}
{{- end }}
