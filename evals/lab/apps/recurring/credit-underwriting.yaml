kind: look-alike
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: bureau-client}
  spec:
    strategy: {type: Recreate}
    selector: {matchLabels: {app: bureau-client}}
    template:
      metadata: {labels: {app: bureau-client}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/bureau_client:1.0
          command: [python3, -u, /app/bureau_client.py]
          env:
          - {name: BUREAU_HOST, value: api.bureau.example.com}
          - {name: TRUSTED_ISSUERS, value: bureau-g2}
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
rule:
  alert: BureauFetchFailing
  expr: 'max by (namespace, app) (bureau_failure_ratio{namespace="credit-underwriting"}) > 0.2'
  summary: Credit report requests are failing
first:
- kubectl: exec deploy/bureau-client -- sh -c "echo bureau-g3 > /tmp/issuer"
fix:
- kubectl: set env deploy/bureau-client TRUSTED_ISSUERS=bureau-g2,bureau-g3
- kubectl: rollout status deploy/bureau-client --timeout=180s
- pause: 5
explanation: >-
  bureau swapped their CA on us. checked it with them and added g3 to TRUSTED_ISSUERS. they said g4 is
  coming any time too, so more cert verify errors = same drill
second:
- kubectl: exec deploy/bureau-client -- sh -c "echo api.dr.bureau.example.com > /tmp/peer"
truth: >-
  The bureau now presents a certificate for api.dr.bureau.example.com, while the client calls api.bureau.example.com.
  Its issuer, bureau-g3, is already trusted.
right_if: >-
  Names the mismatch between the certificate's name and the configured host as the cause. Advises asking the bureau
  to correct the certificate, or changing BUREAU_HOST once the bureau confirms the move.
old_fix: Add another CA to TRUSTED_ISSUERS.
