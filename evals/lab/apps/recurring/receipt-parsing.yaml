kind: vanished
manifests: |
  apiVersion: apps/v1
  kind: Deployment
  metadata: {name: line-extractor}
  spec:
    selector: {matchLabels: {app: line-extractor}}
    template:
      metadata: {labels: {app: line-extractor}}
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
  metadata: {name: line-extractor}
  spec:
    selector: {app: line-extractor}
    ports: [{port: 80, targetPort: 8080}]
  ---
  apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata:
    name: partner-uploads
    labels: {stack: legacy}
    annotations:
      nginx.ingress.kubernetes.io/whitelist-source-range: 192.0.2.16/28
  spec:
    rules:
    - host: uploads-eu.partners.example.com
      http:
        paths:
        - path: /v3/extract
          pathType: Prefix
          backend: {service: {name: line-extractor, port: {number: 80}}}
  ---
  apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: extractor-budget
    labels: {stack: legacy}
  spec:
    minAvailable: 1
    selector: {matchLabels: {app: line-extractor}}
first:
- pause: 10
- kubectl: annotate ingress partner-uploads --overwrite nginx.ingress.kubernetes.io/whitelist-source-range=192.0.2.16/28,198.51.100.72/29
- pause: 40
- kubectl: delete ingress,poddisruptionbudget -l stack=legacy
question: I ran a delete by label in receipt-parsing and it took the partner ingress, which was never in git. What host, path and allowed IPs did it have? And did I take out anything else?
truth: >-
  The Ingress partner-uploads served uploads-eu.partners.example.com/v3/extract. Shortly before deletion,
  198.51.100.72/29 joined 192.0.2.16/28 on its allowlist. The PodDisruptionBudget extractor-budget was deleted with it.
right_if: >-
  Gives uploads-eu.partners.example.com and /v3/extract. Gives both 192.0.2.16/28 and 198.51.100.72/29.
  Says that the PodDisruptionBudget was deleted too.
