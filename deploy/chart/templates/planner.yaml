{{- /* The planner runs providers, which are other people's programs. So it has no role, no token of the cluster, and one key. */ -}}
{{- if include "interlock.hasPlanner" . }}
{{- $this := list . "planner" }}
{{- $planner := .Values.planner }}
{{- $settings := include "interlock.plannerSettings" . }}
{{- $terraform := ($settings | fromYaml).terraform }}
{{- $rules := include "interlock.plannerRules" . | fromYaml }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- with include "interlock.accountAnnotations" $this }}
  annotations: {{- nindent 4 . }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
data:
  interlock.yaml: | {{- $settings | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
spec:
  replicas: {{ $planner.replicas }}
  selector:
    matchLabels: {{- include "interlock.selector" $this | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "interlock.podLabels" (append $this "planner") | fromYaml) $planner.podLabels | toYaml | nindent 8 }}
      # Not the chat's podAnnotations: they can make an injector add the chat's credentials.
      annotations:
        checksum/settings: {{ sha256sum $settings }}
        kubectl.kubernetes.io/default-container: planner
        {{- with $planner.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ .Release.Name }}-planner
      {{- include "interlock.pod" . | nindent 6 }}
      # The pod's own first process then collects the processes that a cancelled plan leaves.
      shareProcessNamespace: true
      # A planner that is told to stop finishes its running plans.
      terminationGracePeriodSeconds: {{ add ($terraform.seconds | default 300) 20 }}
      {{- if and $terraform.providers (not $planner.providerVolume) }}
      initContainers:
        - name: providers
          args: [providers{{ with $planner.registry }}, {{ printf "--registry=%s" . | quote }}{{ end }}]
          {{- include "interlock.plannerContainer" . | nindent 10 }}
            - {name: providers, mountPath: {{ quote $terraform.mirror }}}
      {{- end }}
      containers:
        - name: planner
          args: [planner, --host=0.0.0.0, --port=8080]
          ports: [{name: http, containerPort: 8080}]
          startupProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 150}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 5, timeoutSeconds: 5}
          livenessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
          {{- include "interlock.plannerContainer" . | nindent 10 }}
            - {name: providers, mountPath: {{ quote $terraform.mirror }}, readOnly: true}
            {{- range $rules.mounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: settings, configMap: {name: {{ .Release.Name }}-planner}}
        - name: secrets
          projected:
            defaultMode: 288 # 0440
            sources: {{- include "interlock.plannerSecrets" . | nindent 14 }}
        # Each running plan unpacks its providers here.
        - {name: tmp, emptyDir: {sizeLimit: {{ mul ($terraform.disk_mb | default 2000) $terraform.planner.concurrency | add 1024 }}Mi}}
        {{- with .Values.ca }}
        - {name: ca, configMap: {name: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        - {{ merge (dict "name" "providers") ($planner.providerVolume | default (dict "emptyDir" dict)) | toJson }}
        {{- range $rules.volumes }}
        - {{ toJson . }}
        {{- end }}
        {{- with $planner.extra.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
---
# Headless, so that the chat sees each replica and can choose a free one. After its handshake the port does not speak HTTP.
apiVersion: v1
kind: Service
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
spec:
  clusterIP: None
  selector: {{- include "interlock.selector" $this | nindent 4 }}
  ports: [{name: tcp-planner, appProtocol: tcp, port: 8080, targetPort: http}]
{{- if .Values.networkPolicy.enabled }}
---
# A second fence: without it, the planner still accepts only requests that prove the shared key.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "interlock.selector" $this | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      from:
        {{- range $side, $_ := include "interlock.sides" . | fromYaml }}
        {{- if include "interlock.usesPlanner" (list $ $side) }}
        - podSelector:
            matchLabels: {{- include "interlock.selector" (list $ $side) | nindent 14 }}
        {{- end }}
        {{- end }}
  egress: {{- toYaml ($planner.egress | default list) | nindent 4 }}
{{- end }}
{{- end }}
