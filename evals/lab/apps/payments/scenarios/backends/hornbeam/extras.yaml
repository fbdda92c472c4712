apiVersion: apps/v1
kind: Deployment
metadata:
  name: loyalty-sync
  labels: {app: loyalty-sync}
spec:
  selector:
    matchLabels: {app: loyalty-sync}
  template:
    metadata:
      labels: {app: loyalty-sync}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: loyalty-sync}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres}
        - {name: PGDATABASE, value: hornbeam}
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
  name: receipt-mailer
  labels: {app: receipt-mailer}
spec:
  selector:
    matchLabels: {app: receipt-mailer}
  template:
    metadata:
      labels: {app: receipt-mailer}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: receipt-mailer}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres}
        - {name: PGDATABASE, value: hornbeam}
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
  name: vat-report
  labels: {app: vat-report}
spec:
  selector:
    matchLabels: {app: vat-report}
  template:
    metadata:
      labels: {app: vat-report}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      containers:
      - name: main
        image: registry.example.com/payments/services:3.7.0
        command: [python3, /app/backoffice.py]
        env:
        - {name: SERVICE, value: vat-report}
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - {name: PGHOST, value: postgres}
        - {name: PGDATABASE, value: hornbeam}
        - {name: PGUSER, value: payments}
        - name: PGPASSWORD
          valueFrom:
            secretKeyRef: {name: database, key: password}
        resources:
          requests: {cpu: 5m, memory: 32Mi}
          limits: {memory: 128Mi}
