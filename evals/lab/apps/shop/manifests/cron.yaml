apiVersion: batch/v1
kind: CronJob
metadata: {name: sales-report}
spec:
  schedule: "*/2 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: report
              image: registry.example.com/shop/app:1.4.0
              command: [python3, sql.py, daily_sales]
              env:
                - {name: DB_HOST, value: "@DB@"}
                - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
