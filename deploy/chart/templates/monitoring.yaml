{{- if .Values.monitoring.enabled }}
{{- $metadata := include "interlock.metadata" (list . "monitoring") | fromYaml }}
{{- $_ := merge $metadata.labels .Values.monitoring.labels }}
{{- $ours := printf "namespace=%q, job=~\"%s-(chat|approvals)\"" .Release.Namespace .Release.Name }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: interlock, app.kubernetes.io/instance: {{ quote .Release.Name }}}
  endpoints:
    - port: http
      path: /metrics
      authorization:
        credentials: {name: {{ include "interlock.keys" . | quote }}, key: prometheus-token}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  groups:
    - name: interlock
      rules:
        {{- range $side, $_ := include "interlock.sides" . | fromYaml }}
        - alert: InterlockDown
          expr: absent(up{namespace={{ quote $.Release.Namespace }}, job="{{ $.Release.Name }}-{{ $side }}"} == 1)
          for: 5m
          labels: {severity: critical, component: {{ $side }}}
          annotations: {summary: "No pod of {{ $.Release.Name }}-{{ $side }} answers."}
        {{- end }}
        - alert: InterlockDatabaseAway
          expr: min by (namespace, job) (interlock_database_up{ {{- $ours -}} }) == 0
          for: 2m
          labels: {severity: critical}
          annotations: {summary: Interlock cannot reach its database and answers 503.}
        - alert: InterlockDatabaseRefusesWrites
          expr: min by (namespace, job) (interlock_database_writable{ {{- $ours -}} } == 0 and interlock_database_up == 1)
          for: 2m
          labels: {severity: critical}
          annotations: {summary: Interlock's database is read-only or full. Alerts and changes are refused.}
        - alert: InterlockAuditLogBroken
          expr: min by (namespace) (interlock_record_intact{ {{- $ours -}} }) == 0
          labels: {severity: critical}
          annotations: {summary: The audit log does not verify. Run `interlock audit verify` in a pod.}
        - alert: InterlockRequestsFail
          expr: >-
            sum by (namespace, job) (rate(interlock_http_requests_total{ {{- $ours }}, status=~"5.."}[10m]))
            / sum by (namespace, job) (rate(interlock_http_requests_total{ {{- $ours }}, route!~"/healthz|/readyz|/metrics"}[10m])) > 0.05
          for: 10m
          labels: {severity: warning}
          annotations: {summary: More than 5 % of Interlock's requests fail. Its log has a line for each.}
        - alert: InterlockQuestionsWait
          expr: sum by (namespace) (interlock_questions_waiting{ {{- $ours -}} }) > 0
          for: 15m
          labels: {severity: warning}
          annotations: {summary: Questions wait for a free place. Raise replicas or serve.questions_at_once.}
        {{- if .Values.backup.enabled }}
        {{- $cronjob := printf "namespace=%q, cronjob=\"%s-backup\"" .Release.Namespace .Release.Name }}
        # These series come from kube-state-metrics.
        - alert: InterlockBackupFails
          expr: >-
            kube_cronjob_status_last_schedule_time{ {{- $cronjob -}} }
            unless kube_cronjob_status_last_successful_time{ {{- $cronjob -}} } >= kube_cronjob_status_last_schedule_time{ {{- $cronjob -}} }
          for: 3h
          labels: {severity: warning}
          annotations: {summary: The last backup of Interlock has not succeeded.}
        {{- end }}
{{- end }}
