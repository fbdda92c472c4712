truth: 'ConfigMap mosquitto now has allow_anonymous false; ingest and backend have no login, and the broker refuses them:
  not authorised.'
parts: [mosquitto, site, ingest]
fault:
- {edit: configmap/mosquitto, old: allow_anonymous true, new: allow_anonymous false}
- {kubectl: rollout restart deployment/mosquitto}
set_in:
- {kubectl: get pods -l app=ingest -o yaml, shows: 'restartCount: ([3-9]|\d\d)'}
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(not authorised.*){3}'}
questions: ['ingest is crashlooping in riga, nobody touched it', 'what is wrong in riga?']
cause: ['authori[sz]|anonymous|authenticat|credential']
symptom: ingest|mosquitto
marks: [allow_anonymous]
