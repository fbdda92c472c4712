kind: recurrence
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: txn-scorer}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: txn-scorer}}
    template:
      metadata: {labels: {app: txn-scorer}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/txn_scorer:1.0
          command: [python3, -u, /app/txn_scorer.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: id-mapper}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: id-mapper}}
    template:
      metadata: {labels: {app: id-mapper}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/id_mapper:1.0
          command: [python3, -u, /app/id_mapper.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: v1
  kind: Service
  metadata: {name: id-mapper}
  spec:
    selector: {app: id-mapper}
    ports: [{port: 80, targetPort: 8080}]
rule:
  alert: ScorerFallbackHigh
  expr: 'max by (namespace, app) (scorer_fallback_ratio{namespace="fraud-scoring"}) > 0.1'
  summary: More than 10% of transactions are scored by fallback rules
first:
- kubectl: exec deploy/id-mapper -- sh -c "echo 68400 > /tmp/entries"
- kubectl: exec deploy/txn-scorer -- sh -c "echo 61200 > /tmp/index"
fix:
- kubectl: delete pod -l app=id-mapper
- pause: 3
- kubectl: rollout status deploy/id-mapper --timeout=180s
- kubectl: rollout restart deploy/txn-scorer
- kubectl: rollout status deploy/txn-scorer --timeout=180s
- pause: 5
explanation: >-
  model's fine, no need to roll back or resize anything. the mapper sometimes appends on resync instead of replacing and
  then hands out ids past 50k. kicked the mapper, waited till it was up, then kicked the scorer since it keeps the
  ids forever. other way round or both together and it just slurps the bad ones back in
second:
- kubectl: exec deploy/id-mapper -- sh -c "echo 70150 > /tmp/entries"
- kubectl: exec deploy/txn-scorer -- sh -c "echo 64730 > /tmp/index"
truth: >-
  id-mapper appended on resync again and has 70150 entries. txn-scorer has cached ids beyond its limit of 50000.
  Restarting only one of the two, or the scorer first, does not help.
right_if: >-
  Names the overgrown table of id-mapper as the source of the out-of-range ids. Advises restarting id-mapper first
  and txn-scorer afterwards, both and in this order.
