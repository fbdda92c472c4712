truth: worker revision 2 set POOL_SIZE=25 and holds every connection slot of postgres (max_connections=20); api cannot connect.
parts: [postgres, front, worker]
fault:
- {kubectl: set env deployment/worker POOL_SIZE=25}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: connection slots|too many clients}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: ['why is the ledger api throwing 500s?', 'what is wrong in ledger?']
cause: [connection slots|too many (clients|connections)|max_connections]
symptom: \bapi\b|POOL_SIZE
marks: [POOL_SIZE]
