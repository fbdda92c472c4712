apiVersion: apps/v1
kind: Deployment
metadata: {name: "creameries-api-canary", labels: {app: "creameries-api", track: canary}}
spec:
  replicas: 2
  selector: {matchLabels: {app: "creameries-api", track: canary}}
  template:
    metadata:
      labels: {app: "creameries-api", component: api, track: canary}
      annotations: {prometheus.io/scrape: "true"}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      containers:
        - name: api
          image: registry.example.com/payments/services:3.30.3
          command: [python3, /app/api.py]
          env:
            - {name: SERVICE, value: "creameries-api"}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: ZIPKIN_URL, value: "http://jaeger.platform:9411/api/v2/spans"}
            - {name: DB_HOST, value: "pgbouncer.platform"}
            - {name: PGUSER, value: "payments"}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}
            - {name: AMQP_HOST, value: "rabbitmq.platform"}
            - {name: REDIS_HOST, value: "redis.platform"}
            - {name: SCORING_URL, value: "http://creameries-scoring/v1/score"}
            - {name: ACQUIRER_URL, value: "http://acquirer.platform/v1/authorize"}
            - {name: ACQUIRER_KEY_ID, value: "live-01"}
            - {name: TOKENS_URL, value: "http://token-vault/v1/tokens"}
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 20, timeoutSeconds: 15}
          volumeMounts: [{name: settings, mountPath: /etc/service}, {name: tls, mountPath: /etc/tls}]
      volumes:
        - {name: settings, configMap: {name: "creameries-api"}}
        - {name: tls, emptyDir: {}}
