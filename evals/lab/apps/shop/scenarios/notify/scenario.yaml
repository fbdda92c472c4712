truth: api revision 2 set DB_HOST=postgress.data, a typo of postgres.data; the name does not resolve. The database is healthy.
parts: [front]
fault:
- {kubectl: set env deployment/api DB_HOST=postgress.data}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: could not translate host name}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: ['notify api is erroring, is the database down?', 'what is wrong in notify?']
cause: [postgress]
symptom: \bapi\b
marks: [postgress]
