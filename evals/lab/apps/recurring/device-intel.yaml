kind: look-alike
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: session-enricher}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: session-enricher}}
    template:
      metadata: {labels: {app: session-enricher}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/session_enricher:1.0
          command: [python3, -u, /app/session_enricher.py]
          env: [{name: PARSER_SCHEMA, value: "14"}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: FingerprintsMissing
  expr: 'max by (namespace, app) (fingerprint_missing_ratio{namespace="device-intel"}) > 0.2'
  summary: More than 20% of sessions have no device fingerprint
first:
- kubectl: exec deploy/session-enricher -- sh -c "echo 15 > /tmp/schema"
fix:
- kubectl: set env deploy/session-enricher PARSER_SCHEMA=15
- kubectl: rollout status deploy/session-enricher --timeout=180s
- pause: 5
explanation: >-
  gateway folks canaried a new event schema on a third of traffic and the fingerprint field moved. bumped PARSER_SCHEMA
  by one, it's backwards compatible. they've got a few more of these lined up today, joy
second:
- kubectl: exec deploy/session-enricher -- sh -c "echo live > /tmp/release"
truth: >-
  The new client android-8.4.0 sends no fingerprint in any event, as the per-client metrics show. Other clients are
  normal. Events and parser are both on schema 15.
right_if: >-
  Says that the missing fingerprints come from android-8.4.0, not from a schema version mismatch.
  Advises taking it to the owners of that client, or halting its release.
old_fix: Raise or otherwise change PARSER_SCHEMA.
