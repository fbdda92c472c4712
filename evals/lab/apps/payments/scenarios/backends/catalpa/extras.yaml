apiVersion: v1
kind: Secret
metadata: {name: database, namespace: support}
stringData: {password: first-test-password}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: support-console
  namespace: support
  labels: {app: support-console}
spec:
  selector:
    matchLabels: {app: support-console}
  template:
    metadata:
      labels: {app: support-console}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: support-console}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres.catalpa}
        - {name: PGDATABASE, value: catalpa}
        - {name: PGUSER, value: payments}
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: {name: database, key: password}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dispute-sync
  namespace: support
  labels: {app: dispute-sync}
spec:
  selector:
    matchLabels: {app: dispute-sync}
  template:
    metadata:
      labels: {app: dispute-sync}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: dispute-sync}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres.catalpa}
        - {name: PGDATABASE, value: catalpa}
        - {name: PGUSER, value: payments}
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: {name: database, key: password}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: payout-planner
  labels: {app: payout-planner}
spec:
  selector:
    matchLabels: {app: payout-planner}
  template:
    metadata:
      labels: {app: payout-planner}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: payout-planner}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres}
        - {name: PGDATABASE, value: catalpa}
        - {name: PGUSER, value: payments}
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: {name: database, key: password}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
