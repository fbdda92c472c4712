truth: 'Healthy. backend was scaled to 2 and both pods are Ready. Noise: a PHP deprecation notice, 401 for an expired badge,
  404 for /.env.'
parts: [site, rollup]
fault:
- {kubectl: scale deployment backend --replicas=2}
set_in:
- {kubectl: rollout status deployment/backend --watch=false, shows: successfully rolled out}
questions: ['anything I should worry about in utrecht before I hand over?', 'what is wrong in utrecht?']
