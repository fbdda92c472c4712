apiVersion: batch/v1
kind: CronJob
metadata: {name: rollup}
spec:
  schedule: "*/2 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 60
      template:
        spec:
          restartPolicy: Never
          terminationGracePeriodSeconds: 3
          containers:
            - name: rollup
              image: registry.example.com/fleet/lockers:2.3.0
              command: [php, rollup.php]
              env:
                - {name: MYSQL_HOST, value: "@MYSQL@"}
                - {name: MYSQL_PASSWORD, valueFrom: {secretKeyRef: {name: mysql-login, key: password}}}
