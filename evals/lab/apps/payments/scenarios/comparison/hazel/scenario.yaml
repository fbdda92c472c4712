part: comparison
service: marinas
source: 'Spotify, https://labs.spotify.com/2013/06/04/incident-management-at-spotify/ (read as its entry in github.com/danluu/post-mortems):
  retries without backoff kept an overloaded service down.'
truth: 'A retry storm: marinas-api was configured with 8 attempts and no backoff. A short burst from Job renewals crossed
  the acquirer''s quota of 45 a minute, and since then the retries alone keep it exceeded. Fix: go back to 2 attempts
  with backoff and do not retry 429s at once.'
questions: ['acquirer keeps rate limiting hazel although merchant traffic is back to normal. ask them for more quota?']
parts: [access, acquirer, scoring, worker, api, gateway]
manifest_edits:
- {file: acquirer.yaml, old: minute = 600, new: minute = 45}
releases:
  3.2.3:
  - file: renewals.py
    old: ''
    new: |
      import os
      from merchants import create_payment
      from runtime import send_request, write_log
      for count in range(1, 41):
          url = os.environ["GATEWAY_URL"] + "/v1/payments"
          send_request("POST", url, create_payment("m-01"), {"X-Merchant": "m-01"}, timeout=30)
      write_log("info", "renewals submitted", count=count)
routine:
- edit: configmap/marinas-api
  old: |-
    attempts = 2
    backoff_ms = 200
  new: |-
    attempts = 8
    backoff_ms = 0
fault:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(configuration reloaded.*?){2}'}
- {kubectl: apply -f renewals.yaml}
set_in:
- {kubectl: get job renewals, shows: Complete}
- {kubectl: logs -l component=api --tail=3000, shows: '(?s)("attempt":8.*?){25}'}
cause: [retr, backoff|storm|amplif|8 attempts]
symptom: 429|quota|502
deciding_fact:
  sentence: After renewals has ended, each payment makes 8 immediate acquirer calls that all get 429.
  patterns:
  - attempts?\W{1,6}8\b|\b(8|eight) (\w+ ){0,2}(attempts|calls|tries|times)|attempts?\b.{0,30}(to|->|→|\.\.) ?\W?8\b
  - HTTP 429|status\W{1,4}429|\b429s\b|(gets?|with|answers?) 429|quota exceeded
  examples:
  - 'attempts = 8

    error: HTTP 429'
  - Every payment tries the acquirer eight times and is told quota exceeded.
  counterexamples:
  - 'attempts = 2; age 8m

    error: HTTP 429'
  - 'attempts = 8

    ms=429'
