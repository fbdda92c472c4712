apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  settings.conf: |
    {{- .Values.settings | nindent 4 }}
