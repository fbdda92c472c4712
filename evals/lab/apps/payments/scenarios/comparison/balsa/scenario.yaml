part: comparison
service: laundry
source: 'incident.io, https://incident.io/blog/intermittent-downtime (read as its entry in github.com/danluu/post-mortems):
  one bad event in a work queue failed again and again.'
truth: 'One poison message blocks the queue: Job manual-adjustment published payment 770001 with the amount ''12,50''.
  laundry-worker fails to parse it and requeues it forever with a prefetch of 1. Fix: remove or dead-letter that message,
  and limit redeliveries.'
questions: ['queue in balsa keeps growing, worker is Running. postgres slow?']
parts: [access, scoring, worker, api, gateway]
releases:
  3.2.2:
  - file: manual_adjustment.py
    old: ''
    new: |
      import os
      from broker import Publisher
      from runtime import write_log
      number, merchant, amount = os.environ["ROW"].split(";")
      Publisher().publish_event("payment.captured", {"id": int(number), "merchant": merchant, "amount": amount})
      write_log("info", "adjustment submitted", payment_id=number)
routine:
- {kubectl: 'set image deployment/laundry-worker worker=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: apply -f adjust.yaml}
set_in:
- {kubectl: logs -l component=worker --tail=300, shows: '(?s)(ValueError.*?){6}'}
cause: ['poison|malformed|770001|12,50', requeu|redeliver|retr|block]
symptom: queue|backlog
deciding_fact:
  sentence: The worker fails on the same redelivered payment 770001 with a ValueError for '12,50', and books nothing else.
  patterns:
  - 770001|12,50
  - - 770001|12,50|booking failed|ValueError
    - redeliver|requeue|\bsame\b|\bagain\b|repeat|\b\d{2,} (times|lines|of \d)|\b\d{2,} ?(×|x\b)|×\s?\d{2,}
  examples:
  - msg="booking failed" payment_id=770001 redelivered=True
  - The worker retries payment 770001 again and again.
  counterexamples:
  - 'Job manual-adjustment: ROW=770001;m-02;12,50

    ready=40 against 0 before'
