component: api
program: /app/api.py
replicas: 2
image:
  tag: 3.4.0
env:
  - {name: DB_HOST, value: pgbouncer.platform}
  - {name: PGUSER, value: payments}
  - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: database, key: password}}}
  - {name: AMQP_HOST, value: rabbitmq.platform}
  - {name: REDIS_HOST, value: redis.platform}
  - {name: SCORING_URL, value: 'http://arcades-scoring/v1/score'}
  - {name: ACQUIRER_URL, value: 'http://acquirer/v1/authorize'}
  - {name: ACQUIRER_KEY_ID, value: live-01}
  - {name: TOKENS_URL, value: 'http://token-vault/v1/tokens'}
volumes:
  - {name: tls, emptyDir: {}}
volumeMounts:
  - {name: tls, mountPath: /etc/tls}
settings: |
  pod_requests_per_minute = 600
  merchant_cache_seconds = 45
  timeout_ms = 2000
  attempts = 2
  backoff_ms = 200
  blocked_bins = ["601100"]
  network_token_schemes = []
  event_routing_key = "payment.captured"
  tariffs = {"EUR": {"basis_points": 140, "fixed": 25}, "GBP": {"basis_points": 150, "fixed": 20}, "SEK": {"basis_points": 140, "fixed": 180}}
