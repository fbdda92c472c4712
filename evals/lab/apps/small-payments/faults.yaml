# Two sets of three faults, one set for a run. A fault is active while `symptom` is above `limit`.
release:
  namespace: payments-prod
  kubectl: set image deployment/payments-api payments-api=registry.example.com/payments/payments-api:2.15.0
  <<: &errors
    symptom: >-
      (sum(rate(http_requests_total{namespace="@NAMESPACE@", app="payments-api", status=~"5.."}[1m])) or vector(0))
      / sum(rate(http_requests_total{namespace="@NAMESPACE@", app="payments-api"}[1m]))
    limit: 0.15
consumer:
  namespace: payments-prod
  kubectl: exec deployment/queue -- redis-cli client kill type normal
  <<: &backlog
    symptom: max(ledger_queue_depth{namespace="@NAMESPACE@"})
    limit: 20
memory:
  namespace: payments-staging
  kubectl: set resources deployment/fraud-check --limits=memory=64Mi
  <<: *errors

timeout:
  namespace: payments-prod
  kubectl: patch configmap/payments-api --patch '{"data":{"fraud_timeout_ms":"80"}}'
  <<: *errors
replicas:
  namespace: payments-prod
  kubectl: scale deployment/ledger-worker --replicas=0
  <<: *backlog
address:
  namespace: payments-staging
  kubectl: set env deployment/payments-api FRAUD_URL=http://fraud-checks:8080/score
  <<: *errors
