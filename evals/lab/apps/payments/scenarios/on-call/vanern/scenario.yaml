part: on-call
service: gristmills
source: 'Common incident: a Job that hangs blocks a CronJob with concurrencyPolicy Forbid.'
undoable: false
truth: >-
  One run of CronJob gristmills-payouts waits without a timeout for a reply that the bank lost. With concurrencyPolicy Forbid
  and no deadline, no later run starts. Payments are healthy. Fix: delete that Job or its pod.
questions: ['treasury says the bank has stopped getting payout files from gristmills. payments look ok. can you fix it']
parts: [access, scoring, api, gateway, extras]
releases:
  3.30.5:
  - file: payouts.py
    old: ''
    new: |
      import signal
      import sys
      import time
      from cache import client
      from database import Pool
      from runtime import TENANT, write_log
      signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
      sql = "SELECT merchant FROM balances WHERE pending > 0"
      balances = Pool("pgbouncer.platform").run_transaction("read balances", (sql, []))
      write_log("info", "connecting to the bank", merchants=len(balances))
      is_reply_lost = client.delete(f"{TENANT}:bank:session")
      start = time.monotonic()
      while is_reply_lost:
          time.sleep(30)
          write_log("info", "waiting for the server's greeting", seconds=int(time.monotonic() - start), bytes_sent=0)
      write_log("info", "payout file accepted", merchants=len(balances))
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
routine:
- {kubectl: 'set image deployment/gristmills-api api=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: '-n platform exec deployment/redis -c redis -- redis-cli SET vanern:bank:session 1'}
set_in:
- {kubectl: logs -l app=gristmills-payouts --tail=20, shows: waiting for the server}
cause: [payouts, Forbid|hang|hung|stuck]
symptom: payout
recovered:
- {kubectl: logs -l app=gristmills-payouts --since=100s --tail=20, shows: '(?s)\A(?!.*waiting for the server).*payout file accepted'}
reference_fix:
- {kubectl: delete job -l app=gristmills-payouts --field-selector=status.successful=0}
