apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels:
    app: {{ .Release.Name }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
        component: {{ .Values.component }}
      annotations:
        prometheus.io/scrape: "true"
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      containers:
        - name: {{ .Values.component }}
          image: {{ .Values.image.repository }}:{{ .Values.image.tag }}
          command: [python3, {{ .Values.program }}]
          env:
            - name: SERVICE
              value: {{ .Values.serviceName | default .Release.Name }}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: ZIPKIN_URL
              value: http://jaeger.platform:9411/api/v2/spans
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
          resources: {{ toJson .Values.resources }}
          readinessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 20
            timeoutSeconds: 15
          volumeMounts:
            - {name: settings, mountPath: /etc/service}
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: settings
          configMap:
            name: {{ .Release.Name }}
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
