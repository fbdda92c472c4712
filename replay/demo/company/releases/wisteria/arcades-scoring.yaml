component: scoring
program: /app/scoring.py
replicas: 1
image:
  tag: 3.4.0
env:
  - {name: REDIS_HOST, value: redis.platform}
  - {name: FEATURE_LOADER, value: builtin}
volumes:
  - {name: model, configMap: {name: fraud-model}}
volumeMounts:
  - {name: model, mountPath: /etc/model}
settings: |
  reject_above = 0.8
