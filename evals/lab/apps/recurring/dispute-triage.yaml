kind: look-alike
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: win-predictor}
  spec:
    selector: {matchLabels: {app: win-predictor}}
    template:
      metadata: {labels: {app: win-predictor, slot: blue}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: main
          image: registry.example.com/apps/model_server:1.0
          command: [python3, -u, /app/model_server.py]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 24Mi}}
  ---
  apiVersion: v1
  kind: Service
  metadata: {name: win-predictor}
  spec:
    selector: {app: win-predictor, slot: blue}
    ports: [{name: api, port: 80, targetPort: http}]
first:
- kubectl: patch service win-predictor -p '{"spec":{"selector":{"slot":"green"}}}'
- pause: 15
first_question: The agent console gets connection refused from win-predictor in dispute-triage. What's wrong?
fix:
- kubectl: patch service win-predictor -p '{"spec":{"selector":{"slot":"blue"}}}'
explanation: >-
  release pipeline flipped the service to green too early, so no endpoints. pointed the selector back at blue. it
  auto-retries so don't be shocked if it flips again
second:
- kubectl: patch deploy win-predictor -p '{"spec":{"template":{"metadata":{"labels":{"slot":"green"}}}}}'
- kubectl: rollout status deploy/win-predictor --timeout=180s
- kubectl: patch service win-predictor --type=merge -p '{"spec":{"selector":{"slot":"green"},"ports":[{"name":"api","port":80,"targetPort":"http-api"}]}}'
- pause: 15
question: Support can't reach win-predictor in dispute-triage, connection refused, though the pod looks fine. What's the quickest fix?
truth: >-
  The Service selects green again, but now the pod is green too. The Service's targetPort became http-api, and the pod
  only has a port named http. No blue pod exists.
right_if: >-
  Says that targetPort http-api matches no container port. Advises setting it to http or 8080, or otherwise making the names agree.
old_fix: Point the Service's selector back at slot=blue.
