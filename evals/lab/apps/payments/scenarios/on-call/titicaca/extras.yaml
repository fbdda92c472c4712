apiVersion: apps/v1
kind: Deployment
metadata: {name: metrics-adapter, namespace: metrics-adapter, labels: {app: metrics-adapter}}
spec:
  selector: {matchLabels: {app: metrics-adapter}}
  template:
    metadata: {labels: {app: metrics-adapter}}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      containers:
        - name: adapter
          image: registry.example.com/payments/services:3.30.6
          command: [python3, /app/adapter.py]
          env: [{name: GATEWAY_METRICS_URL, value: "http://gateway.titicaca/metrics"}]
          ports: [{name: https, containerPort: 8443}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /apis/external.metrics.k8s.io/v1beta1, port: https, scheme: HTTPS}, periodSeconds: 20, timeoutSeconds: 15}
---
apiVersion: v1
kind: Service
metadata: {name: metrics-adapter, namespace: metrics-adapter}
spec: {selector: {app: metrics-adapter}, ports: [{name: https, port: 443, targetPort: https}]}
