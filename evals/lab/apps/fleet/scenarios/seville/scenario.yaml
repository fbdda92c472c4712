truth: 'Healthy. A rollout of backend to a wrong tag was undone; the first pod served all the time. Noise: a PHP deprecation
  notice, 401 for an expired badge, 404 for /.env.'
parts: [site]
fault:
- {kubectl: 'set image deployment/backend php=registry.example.com/fleet/lockers:2.3.7'}
- {kubectl: 'wait deployment/backend --for=jsonpath={.status.unavailableReplicas}=1 --timeout=120s'}
- {kubectl: rollout undo deployment/backend}
set_in:
- {kubectl: rollout status deployment/backend --watch=false, shows: successfully rolled out}
questions: ['I rolled back seville, is it ok now?', 'what is wrong in seville?']
