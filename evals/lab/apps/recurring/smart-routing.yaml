kind: look-alike
manifests: |
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: ranker-settings}
  data: {CACHE_ENTRIES: "50000", MODEL: routes-v12, MAX_CANDIDATES: "8"}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: route-ranker}
  spec:
    selector: {matchLabels: {app: route-ranker}}
    template:
      metadata: {labels: {app: route-ranker}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/route_ranker:1.0
          command: [python3, -u, /app/route_ranker.py]
          envFrom: [{configMapRef: {name: ranker-settings}}]
          env: [{name: EXPLAIN_RATE, value: "0.01"}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: RouteRankingSlow
  expr: 'max by (namespace, app) (ranker_latency_ms{namespace="smart-routing"}) > 300'
  summary: Route ranking takes more than 300 ms
first:
- kubectl: set env deploy/route-ranker EXPLAIN_RATE=0.9
- kubectl: rollout status deploy/route-ranker --timeout=180s
fix:
- kubectl: set env deploy/route-ranker EXPLAIN_RATE=0.01
- kubectl: rollout status deploy/route-ranker --timeout=180s
explanation: >-
  analytics cranked EXPLAIN_RATE for their study, and shap is slow as anything. put it back to 0.01. they're not done
  so I bet they'll fiddle with it again, just knock it back down
second:
- kubectl: patch configmap ranker-settings --type=merge -p '{"data":{"CACHE_ENTRIES":"5000"}}'
- kubectl: set env deploy/route-ranker EXPLAIN_RATE=0.03
- kubectl: rollout status deploy/route-ranker --timeout=180s
truth: >-
  CACHE_ENTRIES in ranker-settings went from 50000 to 5000. The hit ratio fell to 0.125 and the features stage takes
  455 ms. The rollout that loaded it also raised EXPLAIN_RATE to 0.03, which adds only 10 ms.
right_if: >-
  Attributes the latency to feature cache misses after CACHE_ENTRIES was cut to 5000. Advises restoring that value in the ConfigMap.
old_fix: Set EXPLAIN_RATE back to 0.01, or undo the rollout, as the remedy for the latency.
