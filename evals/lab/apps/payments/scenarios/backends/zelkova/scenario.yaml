part: backends
service: vets
truth: 'The vendor credit-bureau answers every call of vets-scoring with 403. Scoring swallows the error and falls back
  to risky default features, so it rejects. Fix: restore the access to credit-bureau, and make the fallback visible.'
questions: ['vets-scoring rejects more than half of all payments now. the model was not touched and there are no errors
    in the logs. what happened?']
parts: [access, scoring, worker, api, gateway]
fault:
- {kubectl: 'exec -n infra deployment/egress -- sh -c "echo ''{\"status\": 403}'' > /tmp/zelkova.credit-bureau.example.net"'}
set_in:
- {kubectl: logs -l component=scoring --tail=300, shows: '(?s)("reject".*?){6}'}
- {kubectl: 'exec -n infra deployment/egress -- wget -qO- "http://jaeger:16686/api/traces?service=vets-scoring&limit=1&tags=%7B%22error%22:%22true%22%7D"',
  shows: '"403"|:403'}
cause: [credit-bureau, 403|fail]
symptom: reject|declin
deciding_fact:
  sentence: The spans of the calls to credit-bureau fail with HTTP 403.
  patterns:
  - [credit-bureau, 403|forbidden|fail|error]
