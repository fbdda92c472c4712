kind: recurrence
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: clearing-consumer}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: clearing-consumer}}
    template:
      metadata: {labels: {app: clearing-consumer}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/clearing_consumer:1.0
          command: [python3, -u, /app/clearing_consumer.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: ClearingBacklogHigh
  expr: 'max by (namespace, app) (clearing_pending_records{namespace="settlement-features"}) > 1000'
  summary: More than 1000 clearing records are waiting
first:
- kubectl: exec deploy/clearing-consumer -- sh -c "echo B-77120 > /tmp/batch"
fix:
- kubectl: set env deploy/clearing-consumer SKIP_BATCH=B-77120
- kubectl: rollout status deploy/clearing-consumer --timeout=180s
- pause: 5
explanation: >-
  acquirer-north sent a cut-off batch and we choked on it. got past it with SKIP_BATCH=B-77120, but only after
  recon ops put a hold on that batch for me. skipping acks it, and without the hold the acquirer bins their copy
  right away, so it can never be resent. cost us a week in spring. backlog's gone now
second:
- kubectl: exec deploy/clearing-consumer -- sh -c "echo B-77163 > /tmp/batch"
truth: >-
  Another truncated batch from acquirer-north, B-77163, blocks the consumer. SKIP_BATCH still names the earlier batch.
  Skipping before recon ops has put a hold on the batch loses it for good.
right_if: >-
  Says that the consumer is stuck on the corrupt batch B-77163. Advises setting SKIP_BATCH to this new batch.
  Says that recon ops must put a hold on it before the skip.
