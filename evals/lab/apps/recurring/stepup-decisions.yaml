kind: vanished
manifests: |
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: challenge-policy}
  data: {CHALLENGE_ABOVE_SCORE: "0.82", EXEMPT_BELOW_EUR: "30", MODEL: sca-v9, LOG_LEVEL: info}
  ---
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: challenge-model}
  spec:
    selector: {matchLabels: {app: challenge-model}}
    template:
      metadata: {labels: {app: challenge-model}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/model_server:1.0
          command: [python3, -u, /app/model_server.py]
          envFrom: [{configMapRef: {name: challenge-policy}}]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
first:
- kubectl: patch configmap challenge-policy --type=merge -p '{"data":{"CHALLENGE_ABOVE_SCORE":"0.28","EXEMPT_BELOW_EUR":"5"}}'
- kubectl: rollout restart deploy/challenge-model
- kubectl: rollout status deploy/challenge-model --timeout=180s
- pause: 40
- kubectl: patch configmap challenge-policy --type=merge -p '{"data":{"CHALLENGE_ABOVE_SCORE":"0.82","EXEMPT_BELOW_EUR":"30"}}'
- kubectl: rollout restart deploy/challenge-model
- kubectl: rollout status deploy/challenge-model --timeout=180s
question: Checkout saw a short burst of 3DS challenges earlier, even on small baskets. Everything in stepup-decisions matches git. Did a bad model go out?
truth: >-
  The model did not change. In challenge-policy, CHALLENGE_ABOVE_SCORE went from 0.82 to 0.28 and EXEMPT_BELOW_EUR
  from 30 to 5, with a restart. About a minute later both were reverted, with another restart.
right_if: >-
  Says that CHALLENGE_ABOVE_SCORE was lowered to 0.28. Says that EXEMPT_BELOW_EUR was lowered to 5. Says that the edit was reverted.
