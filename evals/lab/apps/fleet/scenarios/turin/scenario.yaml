truth: backend revision 2 set LISTEN=127.0.0.1:9000; PHP listens on loopback only, so the probes are refused and the new pod
  is restarted. The old pod still serves.
parts: [site]
fault:
- {kubectl: 'set env deployment/backend LISTEN=127.0.0.1:9000'}
set_in:
- {kubectl: get pods -l app=backend -o yaml, shows: 'restartCount: [1-9]'}
- {kubectl: get events, shows: connection refused}
questions: [new backend pod in turin never goes ready although the log says the server started, 'what is wrong in turin?']
cause: ['127\.0\.0\.1|loopback|localhost|(?-i:LISTEN)']
symptom: \bbackend\b
