apiVersion: apps/v1
kind: Deployment
metadata:
  name: egress
  labels: {app: egress}
spec:
  selector:
    matchLabels: {app: egress}
  template:
    metadata:
      labels: {app: egress}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/egress.py]
        env:
        - {name: SERVICE, value: egress}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
---
apiVersion: v1
kind: Service
metadata: {name: egress}
spec:
  selector: {app: egress}
  ports:
  - {port: 80, targetPort: 8080}
