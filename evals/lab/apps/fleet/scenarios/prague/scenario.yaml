truth: StatefulSet mariadb was restarted with --read-only; each INSERT of backend is refused, reads work.
parts: [mariadb, site]
fault:
- kubectl: patch statefulset mariadb
  patch:
    spec:
      template:
        spec:
          containers:
          - name: mariadb
            args: [--read-only]
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(read-only option.*){3}'}
questions: [couriers in prague can see lockers but can't drop off parcels, 'what is wrong in prague?']
cause: ['read.?only']
symptom: \bbackend\b|mariadb
