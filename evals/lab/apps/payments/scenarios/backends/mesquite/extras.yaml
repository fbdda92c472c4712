apiVersion: apps/v1
kind: Deployment
metadata:
  name: aml-feed
  namespace: compliance
  labels: {app: aml-feed}
spec:
  selector:
    matchLabels: {app: aml-feed}
  template:
    metadata:
      labels: {app: aml-feed}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: aml-feed}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: AMQP_HOST, value: rabbitmq.infra}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: audit-tap
  namespace: compliance
  labels: {app: audit-tap}
spec:
  selector:
    matchLabels: {app: audit-tap}
  template:
    metadata:
      labels: {app: audit-tap}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: audit-tap}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: AMQP_HOST, value: rabbitmq.infra}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
