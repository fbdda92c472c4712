{{- range $side, $about := include "interlock.sides" . | fromYaml }}
{{- $this := list $ $side }}
---
apiVersion: v1
kind: Service
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
spec:
  selector: {{- include "interlock.selector" $this | nindent 4 }}
  ports: [{name: http, port: {{ $about.port }}, targetPort: http}]
{{- if and $about.host $.Values.ingress.enabled }}
{{- /* Answers are streamed, and may take agent.max_seconds. */}}
{{- $seconds := add (include "interlock.settings" $this | fromYaml).serve.drain_seconds 60 | toString }}
{{- $streaming := dict "nginx.ingress.kubernetes.io/proxy-buffering" "off" "nginx.ingress.kubernetes.io/proxy-read-timeout" $seconds }}
{{- /* A controller ignores the annotations of the others. `/` answers 421 to a health check, and the Service has no node port. */}}
{{- $_ := merge $streaming (dict "appgw.ingress.kubernetes.io/request-timeout" $seconds "appgw.ingress.kubernetes.io/health-probe-path" "/healthz") }}
{{- $_ = merge $streaming (dict "alb.ingress.kubernetes.io/target-type" "ip" "alb.ingress.kubernetes.io/healthcheck-path" "/healthz") }}
{{- if eq $side "chat" }}
{{- /* Attached files and posted plans exceed nginx's default of 1 MB. */}}
{{- $_ = merge $streaming (dict "nginx.ingress.kubernetes.io/proxy-body-size" "50m") }}
{{- end }}
{{- $tlsSecret := $.Values.ingress.tlsSecret }}
{{- with $.Values.ingress.clusterIssuer }}
{{- /* cert-manager lets only one Ingress own a Secret. */}}
{{- $tlsSecret = printf "%s-%s-tls" $.Release.Name $side }}
{{- $_ = set $streaming "cert-manager.io/cluster-issuer" . }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  annotations: {{- mergeOverwrite $streaming $.Values.ingress.annotations | toYaml | nindent 4 }}
spec:
  {{- with $.Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $about.host }}]
      {{- with $tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $about.host }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: {{ $.Release.Name }}-{{ $side }}, port: {name: http}}}}
{{- end }}
{{- if $.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "interlock.selector" $this | nindent 6 }}
  policyTypes: [Ingress{{ if $.Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - ports: [{port: {{ $about.port }}, protocol: TCP}]
      {{- with $.Values.networkPolicy.from }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- with $.Values.networkPolicy.egress }}
  egress: {{- toYaml . | nindent 4 }}
    {{- if include "interlock.usesPlanner" $this }}
    - ports: [{port: 8080, protocol: TCP}]
      to:
        - podSelector:
            matchLabels: {{- include "interlock.selector" (list $ "planner") | nindent 14 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
