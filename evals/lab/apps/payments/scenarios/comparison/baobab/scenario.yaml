part: comparison
service: dining
source: 'Grafana Labs, https://grafana.com/blog/2022/08/31/how-adding-kubernetes-label-selectors-caused-an-outage-in-grafana-cloud-logs-and-how-we-resolved-it/
  (read its opening): labels decided that the wrong set of pods got the traffic.'
truth: 'A stray pod, repro-4821, carries the label app=dining-api and so is a third endpoint of the Service. It uses the
  test acquirer key, gets 401 and answers 502. Fix: delete the pod or remove its label.'
questions: ['one in three payments in baobab fails with 502, deployment is 2/2 and its logs look clean']
parts: [access, scoring, worker, api, gateway]
routine:
- {kubectl: 'set image deployment/dining-api api=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: apply -f pod.yaml}
set_in:
- {kubectl: logs repro-4821, shows: '(?s)(HTTP 401.*?){4}'}
cause: [repro-4821|stray, label|selector|endpoint|Service]
symptom: 502|401
deciding_fact:
  sentence: The Service has three endpoints for two replicas, and the 502s are in the log of repro-4821.
  patterns:
  - - repro-4821
    - endpoint|select|label|behind|\bservice (baobab/)?dining-api|the service\b
  - - repro-4821
    - \b(502|401)s?\b|test-07|fail|error|unavailable
  examples:
  - Among the pods behind Service dining-api, repro-4821 has status 502 in 20 of 21 requests.
  - 'repro-4821 has the label of the API.

    Only repro-4821 fails.'
  counterexamples:
  - 'baobab/repro-4821: 1/1 Running, 0 restarts, services:3.4.0

    Service dining-api has 3 endpoints

    gateway logged status=502'
