{{- /* Brings the schema up to date, and gives the two roles their passwords and grants, before a new pod starts. */ -}}
{{- if .Values.postgres.url }}
{{- $this := list . "migrate" }}
{{- /* `helm upgrade --reuse-values` keeps the defaults of the older chart, which has no `admin`. */}}
{{- $admin := .Values.postgres.admin | default dict }}
{{- $identity := include "interlock.accountAnnotations" $this }}
{{- if $identity }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- include "interlock.hook" 2 | nindent 2 }}
    {{- nindent 4 $identity }}
automountServiceAccountToken: false
---
{{- end }}
apiVersion: batch/v1
kind: Job
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- include "interlock.hook" 3 | nindent 2 }}
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {{- include "interlock.podLabels" (append $this "migrate") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- if $identity }}
      serviceAccountName: {{ .Release.Name }}-migrate
      {{- end }}
      {{- include "interlock.pod" . | nindent 6 }}
      containers:
        - name: migrate
          {{- include "interlock.container" . | nindent 10 }}
          {{- include "interlock.jobResources" . | nindent 10 }}
          args: [store, migrate, --roles, --wait=60{{ with $admin.user }}, {{ printf "--admin=%s" . | quote }}{{ end }}]
          env:
            {{- if $admin.user }}
            - name: POSTGRES_ADMIN_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ quote $admin.secret }}, key: {{ $admin.passwordKey | default "password" | quote }}, optional: true}}
            {{- end }}
            {{- include "interlock.ownerEnv" . | nindent 12 }}
            {{- range $side := list "chat" "approvals" }}
            - name: {{ upper $side }}_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ include "interlock.keys" $ | quote }}, key: {{ $side }}-database-password}}
            - name: INTERLOCK_STORE__{{ upper $side }}_URL
              value: {{ include "interlock.databaseUrl" (list $ $side) | replace (printf "_%s@" $side) (printf "_%s:$(%s_PASSWORD)@" $side (upper $side)) | quote }}
            {{- end }}
          volumeMounts: {{- include "interlock.mounts" . | nindent 12 }}
      volumes:
        {{- include "interlock.volumes" . | nindent 8 }}
        - name: secrets
          {{- if not .Values.postgres.secret }}
          emptyDir: {}
          {{- else }}
          projected:
            defaultMode: 288 # 0440
            sources:
              {{- include "interlock.ownerPassword" . | nindent 14 }}
          {{- end }}
{{- end }}
