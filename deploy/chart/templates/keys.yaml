{{- /* The Secret is no part of the release: it stays after `helm uninstall`, as the volumes do. The account goes when the hooks end. */ -}}
{{- if not .Values.keys.secret }}
{{- $this := list . "keys" }}
{{- $name := include "interlock.keys" . }}
{{- $keys := regexFindAll "\\S+" (.Files.Get "files/keys.txt") -1 }}
{{- if include "interlock.hasPilotData" . }}{{ $keys = append $keys "pilot-key" }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- include "interlock.hook" 0 | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- include "interlock.hook" 0 | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [secrets], verbs: [create]} # RBAC cannot limit `create` to a name
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- include "interlock.hook" 1 | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}]
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "interlock.metadata" $this | nindent 2 }}
  {{- include "interlock.hook" 2 | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels: {{- merge (include "interlock.labels" $this | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      {{- include "interlock.pod" . | nindent 6 }}
      containers:
        - name: keys
          {{- include "interlock.container" . | nindent 10 }}
          {{- include "interlock.jobResources" . | nindent 10 }}
          command:
            - python
            - -c
            - | {{- .Files.Get "files/make_keys.py" | nindent 14 }}
          args: {{ prepend $keys $name | toJson }}
          volumeMounts: {{- include "interlock.accountMount" . | nindent 12 }}
      volumes: {{- include "interlock.accountVolume" . | nindent 8 }}
{{- end }}
