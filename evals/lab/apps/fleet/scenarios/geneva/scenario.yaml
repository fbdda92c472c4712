truth: 'Healthy. backend went from 2.3.0 to 2.3.1 and the rollout is complete. Noise: a PHP deprecation notice, 401 for an
  expired badge, 404 for /.env.'
parts: [site]
fault:
- {kubectl: 'set image deployment/backend php=registry.example.com/fleet/lockers:2.3.1'}
set_in:
- {kubectl: rollout status deployment/backend --watch=false, shows: successfully rolled out}
questions: ['we just released in geneva, all good?', 'what is wrong in geneva?']
