# nginx and the API.
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData: {password: first-test-password}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data:
  nginx.conf: |
    error_log stderr notice;
    events {}
    http {
      access_log /dev/stdout;
      server {
        listen 8080;
        root /usr/share/nginx/html;
        location = /healthz { access_log off; return 200; }
        location /api/ { proxy_pass http://api:80; proxy_connect_timeout 5s; proxy_read_timeout 30s; }
      }
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {app: web}}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: nginx
          image: registry.example.com/library/nginx:1.22
          command: [nginx, -e, stderr, -c, /etc/web/nginx.conf, -g, "daemon off;"]
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 20, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/web}]
      volumes: [{name: config, configMap: {name: web}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, labels: {app: api}}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      containers:
        - name: api
          image: registry.example.com/shop/app:1.4.0
          command: [gunicorn, --bind=0.0.0.0:8000, --threads=4, --timeout=120, --access-logfile=-, "api:app"]
          env:
            - {name: DB_HOST, value: "@DB@"}
            - {name: REDIS_HOST, value: "@REDIS@"}
            - {name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{name: http, containerPort: 8000}]
          resources: {requests: {cpu: 10m, memory: 64Mi}, limits: {memory: 128Mi}}
          readinessProbe: {httpGet: {path: /healthz, port: 8000}, periodSeconds: 20, timeoutSeconds: 10}
---
apiVersion: v1
kind: Service
metadata: {name: api}
spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8000}]}
