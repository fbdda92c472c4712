truth: ConfigMap web points nginx at upstream api-v2, a Service that does not exist (it is called api). The old pod still
  serves.
parts: [front]
fault:
- {edit: configmap/web, old: 'http://api:80', new: 'http://api-v2:80'}
- {kubectl: rollout restart deployment/web}
set_in:
- {kubectl: get pods -l app=web -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['why is the new web pod in search crashing?', 'what is wrong in search?']
cause: [api-v2]
symptom: \bweb\b
marks: [api-v2, ConfigMap web was changed]
