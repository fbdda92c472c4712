apiVersion: batch/v1
kind: CronJob
metadata: {name: gristmills-payouts, labels: {app: gristmills-payouts}}
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 2
  jobTemplate:
    metadata: {labels: {app: gristmills-payouts}}
    spec:
      backoffLimit: 2
      template:
        metadata: {labels: {app: gristmills-payouts}}
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          containers:
            - name: payouts
              image: registry.example.com/payments/services:3.30.5
              command: [python3, /app/payouts.py]
              env:
                - {name: SERVICE, value: gristmills-payouts}
                - {name: NAMESPACE, value: vanern}
                - {name: REDIS_HOST, value: redis.platform}
                - {name: PGUSER, value: payments}
                - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}
              resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 128Mi}}
