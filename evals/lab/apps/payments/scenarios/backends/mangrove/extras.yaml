apiVersion: apps/v1
kind: Deployment
metadata:
  name: login-portal
  labels: {app: login-portal}
spec:
  selector:
    matchLabels: {app: login-portal}
  template:
    metadata:
      labels: {app: login-portal}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: login-portal}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: REDIS_HOST, value: redis}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: session-janitor
  labels: {app: session-janitor}
spec:
  selector:
    matchLabels: {app: session-janitor}
  template:
    metadata:
      labels: {app: session-janitor}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: session-janitor}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: REDIS_HOST, value: redis}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
