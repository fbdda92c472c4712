truth: ConfigMap edge cut HAProxy's timeout server from 30s to 300ms; GET /v1/statement takes about a second and gets 504.
parts: [site]
fault:
- {edit: configmap/edge, old: timeout server 30s, new: timeout server 300ms}
- {kubectl: rollout restart deployment/edge}
set_in:
- {kubectl: logs -l app=edge --tail=300, shows: '(?s)( 504 .*){3}'}
questions: ['504s on statements in leeds, backend logs say 200', 'what is wrong in leeds?']
cause: ['timeout server|300 ?ms|ConfigMap (leeds/)?edge|(edge|haproxy)\S* (\w+ )?timeout']
symptom: 504|\bedge\b
marks: [300ms]
