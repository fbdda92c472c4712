part: comparison
service: clinics
source: 'Google, https://googleblog.blogspot.com/2009/01/this-site-may-harm-your-computer-on.html (read as its entry in
  github.com/danluu/post-mortems): one entry that matched everything was added to a blocklist.'
truth: 'The blocked_bins list in ConfigMap clinics-api gained an empty string. As a prefix it matches every card, so all
  payments are blocked before scoring is asked. Fix: remove the empty entry, and validate the list.'
questions: ['every card is refused in birch with 402. fraud model gone mad?']
parts: [access, scoring, worker, api, gateway]
routine:
- {kubectl: 'set image deployment/clinics-scoring scoring=registry.example.com/payments/services:3.4.1'}
fault:
- {edit: configmap/clinics-api, old: '["601100"]', new: '["601100", "400012", "535310", "", "492181"]'}
set_in:
- {kubectl: logs -l component=api --tail=300, shows: '(?s)("blocked".*?){10}'}
cause: ['blocked_bins|block ?list', empty|""|blank]
symptom: 402|blocked
deciding_fact:
  sentence: All payments have outcome=blocked since the reload of a blocked_bins list that holds an empty string.
  patterns:
  - - blocked_bins|block ?list|535310
    - \"\\*\"|''|empty|blank
  - - outcome|payment|card|\b402
    - \bblocked\b
  examples:
  - 'blocked_bins = ["601100", "535310", "", "492181"]

    outcome=blocked: 60 of 60 against 2 of 200'
  - The blocklist has a blank prefix, so every card is blocked.
  counterexamples:
  - 'blocked_bins = ["601100"]

    "outcome":"blocked"

    emptyDir'
  - blocked_bins = ["535310", ""]
