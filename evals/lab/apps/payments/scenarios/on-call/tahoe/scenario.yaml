part: on-call
service: maltings
source: 'Common incident: an error path leaks pooled connections.'
alert: true
undoable: false
truth: >-
  maltings-api has always leaked a slot of its database pool when a statement raises ValueError. A short burst of payments
  with a NUL in the reference took all five slots, and has ended. The database is healthy. Fix: restart maltings-api.
questions: ['maltings is slow and then 500s, nothing was deployed afaik. can you get it back']
parts: [access, scoring, api, gateway]
releases:
  3.30.2:
  - {file: runtime.py, old: '"3.4.0"', new: '"3.30.2"'}
  - file: database.py
    old: "            finally:\n                self.release_connection(connection, opened)\n"
    new: |2
                  except ValueError:
                      connection.close()
                      connection = None
                      raise
                  finally:
                      if connection:
                          self.release_connection(connection, opened)
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: api.yaml, old: 'services:3.4.0', new: 'services:3.30.2'}
routine:
- {edit: configmap/gateway, old: requests_per_minute = 600, new: requests_per_minute = 800}
fault:
- kubectl: |
    -n visitors exec job/visitors -- python3 -c "
    from merchants import create_payment, send_request
    headers = {'X-Merchant': 'm-07', 'User-Agent': 'merchant-sdk/4.9'}
    failure_count = 0
    for _ in range(40):
        payment = create_payment('m-07')
        payment['reference'] += chr(0)
        status, _ = send_request('POST', 'http://gateway.tahoe/v1/payments', payment, headers, timeout=30)
        failure_count += status == 500
        if failure_count == 11:
            break
    "
set_in:
- {kubectl: logs -l component=api --since=60s --tail=200, shows: '(?s)(PoolTimeoutError.*?){3}'}
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: [pool, leak|exhaust]
symptom: 500|PoolTimeout
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_fix:
- {kubectl: rollout restart deployment/maltings-api}
