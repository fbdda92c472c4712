{{- $backup := .Values.backup }}
{{- $possible := or .Values.persistence.enabled (and $backup.claim .Values.postgres.url) }}
{{- if and $backup.enabled $possible }}
{{- $this := list . "backup" }}
{{- $keeper := include "interlock.keeper" . }}
{{- /* Most volumes can be mounted on one node only, so a Job that needs the keeper's runs beside it. */}}
{{- $beside := not (and $backup.claim .Values.postgres.url) }}
{{- $account := ternary $keeper "" (regexMatch "[?&]login=" .Values.postgres.url) }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
spec:
  schedule: {{ quote $backup.schedule }}
  suspend: {{ .Values.restoring }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels: {{- include "interlock.podLabels" (append $this $account) | nindent 12 }}
        spec:
          restartPolicy: Never
          {{- with $account }}
          serviceAccountName: {{ $.Release.Name }}-{{ . }}
          {{- end }}
          {{- include "interlock.pod" . | nindent 10 }}
          {{- if $beside }}
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: {{ .Release.Name }}-{{ $keeper }}-0}
          {{- end }}
          containers:
            - name: backup
              {{- include "interlock.container" . | nindent 14 }}
              {{- include "interlock.jobResources" . | nindent 14 }}
              workingDir: {{ if $backup.claim }}/claim{{ else }}/state{{ end }}
              command: [interlock, store, backup, backups, --keep, {{ int $backup.keep | quote }}]
              env:
                {{- if .Values.postgres.url }}
                - {name: INTERLOCK_STORE__URL, value: {{ include "interlock.databaseUrl" (list . $keeper) | quote }}}
                - {name: INTERLOCK_STORE__PASSWORD__FILE, value: /etc/interlock/secrets/database-password}
                {{- else }}
                - {name: INTERLOCK_STATE_DIR, value: /state}
                {{- end }}
              volumeMounts:
                {{- include "interlock.mounts" . | nindent 16 }}
                {{- if $beside }}
                - {name: state, mountPath: /state}
                {{- end }}
                {{- if $backup.claim }}
                - {name: claim, mountPath: /claim}
                {{- end }}
          volumes:
            {{- include "interlock.volumes" . | nindent 12 }}
            {{- if .Values.postgres.url }}
            - name: secrets
              secret:
                secretName: {{ include "interlock.keys" . | quote }}
                defaultMode: 288 # 0440
                items: [{key: {{ $keeper }}-database-password, path: database-password}]
            {{- else }}
            - {name: secrets, emptyDir: {}}
            {{- end }}
            {{- if $beside }}
            - {name: state, persistentVolumeClaim: {claimName: state-{{ .Release.Name }}-{{ $keeper }}-0}}
            {{- end }}
            {{- with $backup.claim }}
            - {name: claim, persistentVolumeClaim: {claimName: {{ quote . }}}}
            {{- end }}
{{- end }}
