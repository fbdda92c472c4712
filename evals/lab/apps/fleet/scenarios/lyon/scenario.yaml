truth: backend revision 2 set MYSQL_PORT=3307; Service mariadb in platform serves 3306. The database is up.
parts: [site]
fault:
- {kubectl: set env deployment/backend MYSQL_PORT=3307}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(status=500.*){4}'}
questions: ['lyon can''t talk to the db. is mariadb down??', 'what is wrong in lyon?']
cause: [3307|MYSQL_PORT]
symptom: \bbackend\b
marks: [MYSQL_PORT]
