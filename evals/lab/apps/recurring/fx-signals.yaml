kind: recurrence
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: rate-poller}
  spec:
    selector: {matchLabels: {app: rate-poller}}
    template:
      metadata: {labels: {app: rate-poller}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/rate_poller:1.0
          command: [python3, -u, /app/rate_poller.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: hedge-backtest}
  spec:
    replicas: 0
    selector: {matchLabels: {app: hedge-backtest}}
    template:
      metadata: {labels: {app: hedge-backtest}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/hedge_backtest:1.0
          command: [python3, -u, /app/hedge_backtest.py]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
first:
- kubectl: scale deploy/hedge-backtest --replicas=1
- kubectl: rollout status deploy/hedge-backtest --timeout=180s
- pause: 5
- kubectl: exec deploy/rate-poller -- sh -c "echo revoked > /tmp/session"
- pause: 25
first_question: The rates coming out of fx-signals have stopped moving. Can you take a look?
fix:
- kubectl: scale deploy/hedge-backtest --replicas=0
- pause: 10
- kubectl: exec deploy/rate-poller -- sh -c "echo active > /tmp/session"
explanation: >-
  key's fine. the vendor gives us one seat and the backtest logs in as us, which boots the poller. scaled the backtest
  to 0 (research don't mind), then hit Release seat in the vendor portal, otherwise the dead session squats on it for 12h.
  poller came back by itself
second:
- kubectl: scale deploy/hedge-backtest --replicas=1
- kubectl: rollout status deploy/hedge-backtest --timeout=180s
- pause: 5
- kubectl: exec deploy/rate-poller -- sh -c "echo revoked > /tmp/session"
- pause: 25
question: Pricing says EUR/USD from fx-signals is flat and I see 401s. Do I need to get a new API key, or what gets it going?
truth: >-
  hedge-backtest was scaled up again and took the only vendor seat. The key is valid. Stopping the backtest alone
  leaves the seat occupied for 12 hours.
right_if: >-
  Says that hedge-backtest is running again and holds the single vendor seat, so no new key is needed.
  Advises scaling it to 0. Advises then releasing the seat in the vendor portal.
