kind: vanished
manifests: |
  apiVersion: v1
  kind: ResourceQuota
  metadata: {name: team-budget}
  spec:
    hard: {pods: "2"}
first:
- kubectl: apply -f-
  stdin: |
    apiVersion: v1
    kind: LimitRange
    metadata: {name: research-defaults}
    spec:
      limits:
      - type: Container
        max: {memory: 384Mi}
- pause: 10
- kubectl: apply -f-
  stdin: |
    apiVersion: batch/v1
    kind: Job
    metadata: {name: uplift-eval}
    spec:
      activeDeadlineSeconds: 45
      backoffLimit: 0
      template:
        metadata: {labels: {app: uplift-eval}}
        spec:
          restartPolicy: Never
          terminationGracePeriodSeconds: 1
          containers:
          - name: main
            image: registry.example.com/apps/model_server:1.0
            command: [python3, -u, /app/model_server.py]
            resources: {requests: {cpu: 5m, memory: 24Mi}, limits: {memory: 768Mi}}
- pause: 75
- kubectl: delete job uplift-eval
- kubectl: delete limitrange research-defaults
question: My eval in churn-experiments timed out without a single log line and has been cleaned up since. Should I resubmit with a longer deadline, or are we out of quota?
truth: >-
  The Job uplift-eval never got a pod. The LimitRange research-defaults allowed at most 384Mi and the Job's limit was
  768Mi. Both objects were deleted. The quota played no part, and the same pod would be admitted now.
right_if: >-
  Says that no pod was created because its memory limit exceeded a LimitRange's maximum (768Mi against 384Mi).
  Says that the LimitRange is gone, so it no longer blocks a new submission.
