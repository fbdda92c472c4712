apiVersion: v1
kind: Secret
metadata: {name: mysql-login}
stringData: {password: first-test-password}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: edge}
data:
  haproxy.cfg: |
    global
      log stdout format raw local0
      maxconn 200
      nbthread 1
    defaults
      mode http
      log global
      option httplog
      option dontlognull
      timeout connect 3s
      timeout client 30s
      timeout server 30s
    frontend health
      bind :8404
      no log
      monitor-uri /healthz
    frontend public
      bind :8080
      default_backend lockers
    backend lockers
      balance roundrobin
      server backend backend:80
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: edge, labels: {app: edge}}
spec:
  selector: {matchLabels: {app: edge}}
  template:
    metadata: {labels: {app: edge}}
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: haproxy
          image: registry.example.com/library/haproxy:2.6
          command: [haproxy, -db, -f, /etc/edge/haproxy.cfg]
          ports: [{name: http, containerPort: 8080}, {name: health, containerPort: 8404}]
          resources: {requests: {cpu: 5m, memory: 16Mi}, limits: {memory: 96Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: health}, initialDelaySeconds: 2, periodSeconds: 20, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/edge}]
      volumes: [{name: config, configMap: {name: edge}}]
---
apiVersion: v1
kind: Service
metadata: {name: edge}
spec: {selector: {app: edge}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: backend, labels: {app: backend}}
spec:
  selector: {matchLabels: {app: backend}}
  template:
    metadata: {labels: {app: backend}}
    spec:
      terminationGracePeriodSeconds: 3
      containers:
        - name: php
          image: registry.example.com/fleet/lockers:2.3.0
          command: [sh, start.sh]
          env:
            - {name: SITE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: MYSQL_HOST, value: "@MYSQL@"}
            - {name: MYSQL_PASSWORD, valueFrom: {secretKeyRef: {name: mysql-login, key: password}}}
            - {name: SESSION_HOST, value: "@SESSIONS@"}
            - {name: MQTT_HOST, value: "@MQTT@"}
          ports: [{name: http, containerPort: 9000}]
          resources: {requests: {cpu: 5m, memory: 32Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /ping, port: http}, initialDelaySeconds: 2, periodSeconds: 20, timeoutSeconds: 10}
          livenessProbe: {tcpSocket: {port: http}, initialDelaySeconds: 10, periodSeconds: 20, timeoutSeconds: 10}
---
apiVersion: v1
kind: Service
metadata: {name: backend}
spec: {selector: {app: backend}, ports: [{port: 80, targetPort: http}]}
