truth: api revision 2 reads key db-password of Secret db, which only has the key password.
parts: [front]
fault:
- kubectl: patch deployment api
  patch:
    spec:
      strategy: {type: Recreate, rollingUpdate: null}
- kubectl: patch deployment api
  patch:
    spec:
      template:
        spec:
          containers:
          - name: api
            env:
            - name: DB_PASSWORD
              valueFrom:
                secretKeyRef: {name: db, key: db-password}
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: CreateContainerConfigError}
questions: [coupons api won't start, 'what is wrong in coupons?']
cause: [db-password]
symptom: \bapi\b
marks: [db-password]
