truth: The memory limit of StatefulSet mariadb was cut from 384Mi to 24Mi; it is OOMKilled at start, and backend cannot connect.
parts: [mariadb, site]
fault:
- {kubectl: set resources statefulset/mariadb --limits=memory=24Mi}
set_in:
- {kubectl: get pods -l app=mariadb -o yaml, shows: OOMKilled}
- {kubectl: get pods -l app=mariadb -o yaml, shows: 'restartCount: ([3-9]|\d\d)'}
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(status=500.*){3}'}
questions: ['zagreb backend keeps logging connection refused, is it the network?', 'what is wrong in zagreb?']
cause: [mariadb, memory|OOM]
symptom: \bbackend\b
marks: [24Mi]
