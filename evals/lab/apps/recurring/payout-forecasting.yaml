kind: vanished
manifests: ""
first:
- kubectl: apply -f-
  stdin: |
    apiVersion: batch/v1
    kind: Job
    metadata: {name: forecast-export}
    spec:
      backoffLimit: 0
      template:
        metadata: {labels: {app: forecast-export}}
        spec:
          restartPolicy: Never
          terminationGracePeriodSeconds: 1
          containers:
          - name: main
            image: registry.example.com/apps/forecast_export:1.0
            command: [python3, -u, /app/forecast_export.py]
            resources: {requests: {cpu: 5m, memory: 24Mi}}
- kubectl: wait --for=condition=failed job/forecast-export --timeout=180s
- pause: 20
- kubectl: delete job forecast-export --cascade=foreground
question: Treasury only got part of today's numbers and I can't find the export in payout-forecasting any more. What happened, and which markets still need loading?
truth: >-
  The Job forecast-export committed DE, FR and NL, then failed on HU because a value overflowed the INT32 column
  amount_minor. It never reached PL and SE. The Job was deleted.
right_if: Says that the Job failed on an integer overflow in amount_minor. Says that HU, PL and SE remain.
