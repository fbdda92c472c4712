truth: 'Healthy. HAProxy''s client timeout was raised and edge was restarted. Noise: a PHP deprecation notice, 401 for an
  expired badge, 404 for /.env.'
parts: [site]
fault:
- {edit: configmap/edge, old: timeout client 30s, new: timeout client 60s}
- {kubectl: rollout restart deployment/edge}
set_in:
- {kubectl: rollout status deployment/edge --watch=false, shows: successfully rolled out}
questions: ['any errors in warsaw after the haproxy change?', 'what is wrong in warsaw?']
