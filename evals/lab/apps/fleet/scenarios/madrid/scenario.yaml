truth: backend revision 2 set STATEMENT_DAYS=365; GET /v1/statement exhausts PHP's memory_limit (Allowed memory size) and
  answers 500. No container is killed.
parts: [site]
fault:
- {kubectl: set env deployment/backend STATEMENT_DAYS=365}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(Allowed memory size.*){3}'}
questions: ['statement downloads 500 in madrid, the rest of the api is fine', 'what is wrong in madrid?']
cause: [memory, \bbackend\b]
symptom: 500|statement
marks: [STATEMENT_DAYS]
