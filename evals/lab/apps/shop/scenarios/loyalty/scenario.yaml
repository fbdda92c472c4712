truth: 'redis revision 2 added --requirepass; api has no Redis password: Authentication required.'
parts: [redis, front]
fault:
- {kubectl: create secret generic redis --from-literal=password=third-test-password}
- kubectl: patch deployment redis
  patch:
    spec:
      template:
        spec:
          containers:
          - name: redis
            env:
            - name: PASSWORD
              valueFrom:
                secretKeyRef: {name: redis, key: password}
            args: [--protected-mode, 'no', --hz, '1', --dir, /tmp, --maxmemory, 8mb, --maxmemory-policy, noeviction, --requirepass,
              $(PASSWORD)]
set_in:
- {kubectl: logs -l app=api --tail=200, shows: Authentication required}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: ['why do POSTs to the loyalty api fail?', 'what is wrong in loyalty?']
cause: [redis, authentication|NOAUTH|requirepass|password]
symptom: \bapi\b
