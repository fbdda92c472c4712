truth: 'Healthy. ingest restarted once some minutes ago and has handled events since. Noise: a PHP deprecation notice, 401
  for an expired badge, 404 for /.env.'
parts: [site, ingest]
fault:
- {kubectl: exec deployment/ingest -- sh -c "kill $(pidof mosquitto_sub)"}
set_in:
- {kubectl: get pods -l app=ingest -o yaml, shows: 'restartCount: 1'}
- {kubectl: logs -l app=ingest --tail=300, shows: '(?s)(closed.*){8}'}
questions: ['is bologna healthy right now?', 'what is wrong in bologna?']
