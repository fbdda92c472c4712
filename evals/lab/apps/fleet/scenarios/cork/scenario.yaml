truth: Service memcached was deleted, so it does not exist; its pod runs, but backend cannot resolve the name and GET /v1/lockers
  answers 500.
parts: [memcached, site]
fault:
- {kubectl: delete service memcached}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(could not open the session store.*){3}'}
questions: [session errors in cork since the cleanup, 'what is wrong in cork?']
cause: [memcached, 'deleted|not exist|no (such )?Service|missing|not found|resol|getaddrinfo|only in']
symptom: \bbackend\b
