apiVersion: apps/v1
kind: Deployment
metadata:
  name: chargeback-sync
  labels: {app: chargeback-sync}
spec:
  selector:
    matchLabels: {app: chargeback-sync}
  template:
    metadata:
      labels: {app: chargeback-sync}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: chargeback-sync}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: pgbouncer}
        - {name: PGDATABASE, value: kapok}
        - {name: PGAPPNAME, value: chargeback-sync}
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
  name: statement-export
  labels: {app: statement-export}
spec:
  selector:
    matchLabels: {app: statement-export}
  template:
    metadata:
      labels: {app: statement-export}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: statement-export}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: pgbouncer}
        - {name: PGDATABASE, value: kapok}
        - {name: PGAPPNAME, value: statement-export}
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
  name: tier-review
  labels: {app: tier-review}
spec:
  selector:
    matchLabels: {app: tier-review}
  template:
    metadata:
      labels: {app: tier-review}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: tier-review}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: pgbouncer}
        - {name: PGDATABASE, value: kapok}
        - {name: PGAPPNAME, value: tier-review}
        - {name: PGUSER, value: payments}
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: {name: database, key: password}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
