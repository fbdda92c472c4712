apiVersion: apps/v1
kind: Deployment
metadata: {name: queue, labels: {app: queue}}
spec:
  selector: {matchLabels: {app: queue}}
  template:
    metadata: {labels: {app: queue}}
    spec:
      terminationGracePeriodSeconds: 3
      enableServiceLinks: false
      containers:
        - name: queue
          image: registry.example.com/library/redis:7.0
          command: [redis-server, --save, "", --protected-mode, "no"]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
          ports: [{name: redis, containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, initialDelaySeconds: 4, periodSeconds: 5, timeoutSeconds: 5}
---
apiVersion: v1
kind: Service
metadata: {name: queue, labels: {app: queue}}
spec: {selector: {app: queue}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: fraud-check, labels: {app: fraud-check}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: fraud-check}}
  template:
    metadata: {labels: {app: fraud-check}}
    spec:
      terminationGracePeriodSeconds: 3
      enableServiceLinks: false
      containers:
        - name: fraud-check
          image: registry.example.com/payments/fraud-check:1.8.2
          command: [python3, fraud.py]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 192Mi}}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 4, periodSeconds: 5, timeoutSeconds: 5}
---
apiVersion: v1
kind: Service
metadata: {name: fraud-check, labels: {app: fraud-check}}
spec: {selector: {app: fraud-check}, ports: [{port: 8080}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: payments-api, labels: {app: payments-api}}
data: {fraud_timeout_ms: "800"}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: payments-api, labels: {app: payments-api}}
spec:
  replicas: 2
  selector: {matchLabels: {app: payments-api}}
  template:
    metadata: {labels: {app: payments-api}}
    spec:
      terminationGracePeriodSeconds: 3
      enableServiceLinks: false
      containers:
        - name: payments-api
          image: registry.example.com/payments/payments-api:2.14.0
          command: [python3, api.py]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
          env: [{name: QUEUE_URL, value: "redis://queue:6379"}, {name: FRAUD_URL, value: "http://fraud-check:8080/score"}]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 4, periodSeconds: 5, timeoutSeconds: 5}
          volumeMounts: [{name: config, mountPath: /config}]
      volumes: [{name: config, configMap: {name: payments-api}}]
---
apiVersion: v1
kind: Service
metadata: {name: payments-api, labels: {app: payments-api}}
spec: {selector: {app: payments-api}, ports: [{port: 8080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ledger-worker, labels: {app: ledger-worker}}
spec:
  selector: {matchLabels: {app: ledger-worker}}
  template:
    metadata: {labels: {app: ledger-worker}}
    spec:
      terminationGracePeriodSeconds: 3
      enableServiceLinks: false
      containers:
        - name: ledger-worker
          image: registry.example.com/payments/ledger-worker:3.2.1
          command: [python3, ledger.py]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
          env: [{name: QUEUE_URL, value: "redis://queue:6379"}]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {tcpSocket: {port: 8080}, initialDelaySeconds: 4, periodSeconds: 5, timeoutSeconds: 5}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: storefront, labels: {app: storefront}}
spec:
  selector: {matchLabels: {app: storefront}}
  template:
    metadata: {labels: {app: storefront}}
    spec:
      terminationGracePeriodSeconds: 3
      enableServiceLinks: false
      containers:
        - name: storefront
          image: registry.example.com/payments/storefront:5.0.3
          command: [python3, storefront.py]
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
          env: [{name: PAYMENTS_URL, value: "http://payments-api:8080"}, {name: ENVIRONMENT, value: "@ENVIRONMENT@"}]
