part: backends
service: printers
truth: 'A half-finished migration bound the new queue persimmon.ledger.v2 to the exchange and unbound persimmon.ledger.
  Events pile up in the new queue, which has no consumer, while printers-worker waits on the empty old one. Fix: consume
  persimmon.ledger.v2, or bind the old queue again and move the messages.'
questions: ['printers-worker has not booked anything for a while. payments succeed, the pod is Running and has no errors.
    is it stuck?']
parts: [access, scoring, worker, api, gateway]
fault:
- {kubectl: 'exec deployment/printers-worker -- python3 -c "from broker import *; channel = open_channel(); channel.queue_declare(QUEUE
    + ''.v2'', durable=True); channel.queue_bind(QUEUE + ''.v2'', EXCHANGE, ''payment.captured''); channel.queue_unbind(QUEUE,
    EXCHANGE, ''payment.captured''); channel.connection.close()"'}
set_in:
- {kubectl: 'exec -n infra deployment/egress -- wget -qO- "http://guest:guest@rabbitmq:15672/api/queues/%2F/persimmon.ledger.v2?columns=messages_ready,messages_unacknowledged,consumers"',
  shows: '"messages_ready":([3-9]|\d\d)'}
cause: [ledger\.v2, consumer]
symptom: queue|book
deciding_fact:
  sentence: Messages pile up in the queue persimmon.ledger.v2, which has no consumer.
  patterns: [ledger\.v2, '\b(no|0|zero|without( a)?) consumer|consumers\W+0|nobody (consumes|reads)']
