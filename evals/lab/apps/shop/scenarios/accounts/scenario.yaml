truth: 'Init container migrate fails: 0007_add_region adds a NOT NULL column to a table with rows (column region contains
  null values). The old pod still serves.'
parts: [postgres, front]
fault:
- kubectl: patch deployment api
  patch:
    spec:
      template:
        spec:
          initContainers:
          - name: migrate
            image: registry.example.com/shop/app:1.4.1
            command: [python3, sql.py, 0007_add_region]
            env:
            - {name: DB_HOST, value: postgres}
            - name: DB_PASSWORD
              valueFrom:
                secretKeyRef: {name: db, key: password}
          containers:
          - {name: api, image: 'registry.example.com/shop/app:1.4.1'}
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['why isn''t the new api version coming up in accounts?', 'what is wrong in accounts?']
cause: [migrate, 'null']
symptom: \bapi\b|migrate
marks: [0007_add_region]
