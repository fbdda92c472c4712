truth: Service api has targetPort 8080; its pods listen on 8000.
parts: [front]
fault:
- kubectl: patch service api --type=json
  patch:
  - {op: replace, path: /spec/ports/0/targetPort, value: 8080}
set_in:
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 502 .*){3}'}
questions: [pricing gives 502 bad gateway but all pods are green, 'what is wrong in pricing?']
cause: ['8080', '8000']
symptom: \bapi\b|502
