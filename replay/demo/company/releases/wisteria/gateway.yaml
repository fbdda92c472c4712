component: gateway
program: /app/gateway.py
serviceName: arcades-gateway
replicas: 1
image:
  tag: 3.4.0
env:
  - {name: LOG_FORMAT, value: logfmt}
  - {name: API_URL, value: 'http://arcades-api'}
settings: |
  requests_per_minute = 600
  upstream_timeout_ms = 10000
  upstream_attempts = 2
  filter_rules = {"script-tag": "<script", "traversal": "[.][.]/"}
