# What `init --team` should find: Prometheus, a gateway to Loki, and an ingress class that is not the default.
apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus}
data:
  prometheus.yml: |
    scrape_configs: [{job_name: prometheus, scrape_interval: 15s, static_configs: [{targets: ["localhost:9090"]}]}]
---
apiVersion: v1
kind: Pod
metadata: {name: stores, labels: {app: stores}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: prometheus
      image: registry.example.com/library/prometheus:2.34
      command: [prometheus, --config.file=/config/prometheus.yml, --storage.tsdb.path=/data]
      readinessProbe: {httpGet: {path: /-/ready, port: 9090}, periodSeconds: 3, timeoutSeconds: 10}
      volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
    - name: loki-gateway
      image: registry.example.com/library/redis:7.0
      command: [nc, -ll, -p, "8080", -e, nc, "@NODE_IP@", "@LOKI_PORT@"]
  volumes: [{name: data, emptyDir: {}}, {name: config, configMap: {name: prometheus}}]
---
apiVersion: v1
kind: Service
metadata: {name: prometheus-server}
spec: {selector: {app: stores}, ports: [{port: 80, targetPort: 9090}]}
---
apiVersion: v1
kind: Service
metadata: {name: loki-gateway}
spec: {selector: {app: stores}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: traefik}
spec: {controller: traefik.io/ingress-controller}
