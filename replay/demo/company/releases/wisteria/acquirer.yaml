component: acquirer
program: /app/partner.py
replicas: 1
image:
  tag: 3.4.0
volumes:
  - {name: tls, emptyDir: {}}
volumeMounts:
  - {name: tls, mountPath: /etc/tls}
ports:
  - {name: http, port: 80, targetPort: http}
  - {name: https, port: 443, targetPort: 8443}
settings: |
  environment = "live"
  latency_ms = [40, 140]
  tenant_requests_per_minute = 600
