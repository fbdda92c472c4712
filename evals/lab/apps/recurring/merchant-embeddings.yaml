kind: recurrence
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: vector-store}
  spec:
    selector: {matchLabels: {app: vector-store}}
    template:
      metadata: {labels: {app: vector-store}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/vector_store:1.0
          command: [python3, -u, /app/vector_store.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: reindexer}
  spec:
    selector: {matchLabels: {app: reindexer}}
    template:
      metadata: {labels: {app: reindexer}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/reindexer:1.0
          command: [python3, -u, /app/reindexer.py]
          env: [{name: WORKERS, value: auto}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: v1
  kind: Service
  metadata: {name: vector-store}
  spec:
    selector: {app: vector-store}
    ports: [{port: 80, targetPort: 8080}]
rule:
  alert: VectorReadsSlow
  expr: 'max by (namespace, app) (store_read_wait_ms{namespace="merchant-embeddings"}) > 250'
  summary: Online vector reads wait more than 250 ms
first:
- kubectl: exec deploy/reindexer -- sh -c "echo 12 > /tmp/shard; echo 28 > /tmp/workers"
- kubectl: exec deploy/vector-store -- sh -c "echo 28 > /tmp/writers"
fix:
- kubectl: exec deploy/reindexer -- sh -c "echo 6 > /tmp/workers"
- kubectl: exec deploy/vector-store -- sh -c "echo 6 > /tmp/writers"
explanation: >-
  reindexer hit a fat shard, sized itself up and ate the pool. glad nobody scaled it down or touched its env, it has
  no checkpoints and if that pod goes we're left serving a half-swapped index. I hopped into the pod and echoed 6 into
  /tmp/workers, it picks that up live. only sticks for the current shard sadly
second:
- kubectl: exec deploy/reindexer -- sh -c "echo 13 > /tmp/shard; echo 30 > /tmp/workers"
- kubectl: exec deploy/vector-store -- sh -c "echo 30 > /tmp/writers"
truth: >-
  On shard 13 the reindexer went to 30 workers and holds 30 of the 32 connections. It must be throttled in place,
  because replacing its pod leaves a half-swapped index.
right_if: >-
  Says that the reindexer exhausts the store's pool. Advises writing a low number (about 6) to /tmp/workers in the
  running reindexer pod. Does not advise restarting it, scaling it down or changing its env during this run.
