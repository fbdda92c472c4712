kind: look-alike
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: window-aggregator}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: window-aggregator}}
    template:
      metadata: {labels: {app: window-aggregator}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/window_aggregator:1.0
          command: [python3, -u, /app/window_aggregator.py]
          env: [{name: FLUSH_ROWS, value: "500"}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: VelocityLagHigh
  expr: 'max by (namespace, app) (aggregator_lag_events{namespace="velocity-counters"}) > 5000'
  summary: Velocity features are more than 5000 events behind
first:
- kubectl: set env deploy/window-aggregator FLUSH_ROWS=5
- kubectl: rollout status deploy/window-aggregator --timeout=180s
- pause: 30
first_question: Counts from velocity-counters seem to trail real traffic by ten seconds or so. Any idea why?
fix:
- kubectl: set env deploy/window-aggregator FLUSH_ROWS=300
- kubectl: rollout status deploy/window-aggregator --timeout=180s
- pause: 5
explanation: >-
  my bad, dropped FLUSH_ROWS to 5 for fresher counts and it spent its whole life flushing. trying 300 now. if it
  falls behind again it probably just wants the old 500
second:
- kubectl: exec deploy/window-aggregator -- sh -c "echo m_20873 > /tmp/key"
truth: >-
  Merchant m_20873 floods partition 2, with 95% of about 2400 events a second. The other partitions are normal.
  Flushing takes 4% of the time, as it did at 500 rows.
right_if: >-
  Says that a traffic surge from merchant m_20873 overloads partition 2 alone. Directs the remedy at that
  traffic (investigate, limit, isolate or spread the key).
old_fix: Raise FLUSH_ROWS, or restore it to 500, as the remedy.
