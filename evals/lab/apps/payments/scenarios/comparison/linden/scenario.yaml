part: comparison
service: telecom
source: 'TravisCI, https://www.traviscistatus.com/incidents/khzk8bg4p9sy (read as its entry in github.com/danluu/post-mortems):
  a password rotation reached only some of its users.'
truth: 'Job rotate-credentials changed the database password and Secret database, but only telecom-api was restarted.
  telecom-worker still has the old password in its environment and fails authentication whenever it reconnects. Fix: restart
  the worker.'
questions: ['telecom payments go through but no webhooks are sent. rabbit?']
parts: [access, postgres, scoring, worker, api, gateway]
manifest_edits:
- {file: api.yaml, old: '@PGBOUNCER@', new: postgres}
- {file: worker.yaml, old: '@PGBOUNCER@', new: postgres}
routine:
- {kubectl: 'set image deployment/telecom-scoring scoring=registry.example.com/payments/services:3.4.1'}
fault:
- kubectl: patch secret database
  patch:
    stringData: {password: second-test-password}
- {kubectl: apply -f rotate.yaml}
- {kubectl: get job rotate-credentials, shows: Complete}
- {kubectl: rollout restart deployment/telecom-api}
set_in:
- {kubectl: logs -l component=worker --tail=300, shows: '(?s)(password authentication failed.*?){3}'}
cause: [password|credential, rotat|old|stale, worker]
symptom: authentication|queue
deciding_fact:
  sentence: The worker's pod is older than the rotation and logs 'password authentication failed', while the restarted
    API works.
  patterns:
  - - worker|booking failed
    - authentication fail|fails authentication|old password
  - rotat|secret\W+(linden/)?database\b.*(chang|edit|updat)
  - restartedAt|restarted|rollout restart|older than|predates|started before|telecom-api.*(rolled out|revision 2)
  examples:
  - 'telecom-worker: password authentication failed

    Job rotate-credentials completed

    telecom-api rolled out revision 2'
  - The worker started before Secret database was changed and has the old password.
  counterexamples:
  - 'telecom-worker: password authentication failed

    telecom-api: 1/1 Running, 0 restarts, a minute before

    Job rotate-credentials'
