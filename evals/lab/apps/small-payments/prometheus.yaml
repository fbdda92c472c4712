apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: prometheus}
rules: [{apiGroups: [""], resources: [pods, nodes/metrics], verbs: [get, list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus}
subjects: [{kind: ServiceAccount, name: prometheus, namespace: monitoring}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus}
data:
  prometheus.yml: |
    global: {scrape_interval: 10s, evaluation_interval: 10s}
    rule_files: [rules.yml]
    alerting: {alertmanagers: [{static_configs: [{targets: ["10.240.0.10:@ALERTMANAGER_PORT@"]}]}]}
    scrape_configs:
      - job_name: pods
        kubernetes_sd_configs: [{role: pod, namespaces: {names: [payments-prod, payments-staging]}}]
        relabel_configs:
          - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: http, action: keep}
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
          - {source_labels: [__meta_kubernetes_pod_label_app], target_label: app}
      - job_name: cadvisor
        scrape_interval: 30s
        scheme: https
        metrics_path: /metrics/cadvisor
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        tls_config: {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
        static_configs: [{targets: ["10.240.0.10:10250"]}]
        metric_relabel_configs:
          - {source_labels: [__name__], regex: container_(cpu_usage_seconds_total|memory_working_set_bytes), action: keep}
  rules.yml: |
    groups:
      - name: payments
        rules:
          - alert: PaymentsErrorRate
            expr: >-
              sum by (namespace, app) (rate(http_requests_total{namespace="payments-prod", app="payments-api", status=~"5.."}[1m]))
              / sum by (namespace, app) (rate(http_requests_total{namespace="payments-prod", app="payments-api"}[1m])) > 0.15
            for: 30s
            labels: {severity: critical}
            annotations: {summary: more than 15 % of the requests to payments-api fail}
          - alert: LedgerBacklog
            expr: max by (namespace) (ledger_queue_depth{namespace="payments-prod"}) > 100
            for: 30s
            labels: {severity: critical, app: ledger-worker}
            annotations: {summary: more than 100 payments wait to be booked}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prometheus, labels: {app: prometheus}}
spec:
  selector: {matchLabels: {app: prometheus}}
  template:
    metadata: {labels: {app: prometheus}}
    spec:
      serviceAccountName: prometheus
      containers:
        - name: prometheus
          image: registry.example.com/library/prometheus:2.34
          command: [prometheus, --config.file=/config/prometheus.yml, --storage.tsdb.path=/data]
          ports: [{name: http, containerPort: 9090}]
          resources: {requests: {cpu: 20m, memory: 128Mi}, limits: {memory: 512Mi}}
          readinessProbe: {httpGet: {path: /-/ready, port: http}, periodSeconds: 15, timeoutSeconds: 10}
          volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /config}]
      volumes: [{name: data, emptyDir: {}}, {name: config, configMap: {name: prometheus}}]
---
apiVersion: v1
kind: Service
metadata: {name: prometheus}
spec: {selector: {app: prometheus}, ports: [{port: 9090}]}
