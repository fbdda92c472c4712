truth: StatefulSet postgres was scaled to 0; its Service has no endpoints and api's connections are refused.
parts: [postgres, front]
fault:
- {kubectl: scale statefulset postgres --replicas=0}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: Connection refused}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: ['why does the stock api fail?', 'what is wrong in stock?']
cause: [postgres, scaled|0 replicas|no (pods|replicas)|zero]
symptom: \bapi\b
