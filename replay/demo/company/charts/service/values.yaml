replicas: 1
image:
  repository: registry.example.com/payments/services
  tag: 3.4.0
resources:
  requests: {cpu: 5m, memory: 32Mi}
  limits: {memory: 128Mi}
env: []
volumes: []
volumeMounts: []
ports:
  - {name: http, port: 80, targetPort: http}
