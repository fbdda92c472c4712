truth: backend revision 2 added the init container wait-for-db, which waits for mariadb-primary, a Service that does not exist.
  The old pod still serves.
parts: [site]
fault:
- kubectl: patch deployment backend
  patch:
    spec:
      template:
        spec:
          initContainers:
          - name: wait-for-db
            image: registry.example.com/fleet/lockers:2.3.0
            command: [sh, -c, until nc -w 2 mariadb-primary 3306 < /dev/null; do echo waiting for the database; sleep 10;
                done]
set_in:
- {kubectl: logs -l app=backend --all-containers --ignore-errors --tail=100, shows: '(?s)(bad address.*){10}'}
questions: ['nantes pod sits at Init:0/1', 'what is wrong in nantes?']
cause: [mariadb-primary]
symptom: \bbackend\b|wait-for-db
marks: [mariadb-primary]
