apiVersion: apps/v1
kind: Deployment
metadata:
  name: bi-extract
  labels: {app: bi-extract}
spec:
  selector:
    matchLabels: {app: bi-extract}
  template:
    metadata:
      labels: {app: bi-extract}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: bi-extract}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres-b}
        - {name: PGDATABASE, value: jacaranda}
        - {name: PGAPPNAME, value: bi-extract}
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
  name: kpi-board
  labels: {app: kpi-board}
spec:
  selector:
    matchLabels: {app: kpi-board}
  template:
    metadata:
      labels: {app: kpi-board}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: kpi-board}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres-b}
        - {name: PGDATABASE, value: jacaranda}
        - {name: PGAPPNAME, value: kpi-board}
        - {name: PGUSER, value: payments}
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: {name: database, key: password}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
