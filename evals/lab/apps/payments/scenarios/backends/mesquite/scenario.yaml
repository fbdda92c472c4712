part: backends
service: plumbers
truth: 'audit-tap (namespace compliance) is a second consumer of the queue mesquite.ledger, with no prefetch limit, and
  never acknowledges. RabbitMQ hands it every other message, and these stay unacknowledged; none is lost. Fix: stop audit-tap,
  which requeues them, and give it a queue of its own.'
questions: ['only about half of the payments in mesquite get booked and get their webhook. plumbers-worker logs no errors.
    where do the rest go?']
parts: [access, scoring, worker, api, gateway, extras]
neighbours: [compliance]
fault:
- {kubectl: exec -n compliance deployment/audit-tap -- sh -c 'echo consume_without_ack mesquite > /tmp/task'}
set_in:
- {kubectl: 'exec -n infra deployment/egress -- wget -qO- "http://guest:guest@rabbitmq:15672/api/queues/%2F/mesquite.ledger?columns=messages_ready,messages_unacknowledged,consumers"',
  shows: '"messages_unacknowledged":([3-9]|\d\d)'}
cause: [audit-tap|second consumer, ack]
symptom: queue|half
deciding_fact:
  sentence: mesquite.ledger has two consumers and a growing number of unacknowledged messages.
  patterns: [unack|never ack|not ack, \b(2|two|second|another|other) consumer|consumers\W+2]
