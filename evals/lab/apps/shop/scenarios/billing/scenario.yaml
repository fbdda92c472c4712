truth: 'The password in Secret db was changed and api restarted; PostgreSQL still has the old one: password authentication
  failed for user shop.'
parts: [postgres, front]
fault:
- kubectl: patch secret db
  patch:
    stringData: {password: second-test-password}
- {kubectl: rollout restart deployment/api}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: password authentication failed}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: ['billing api returns 500 since the restart, why?', 'what is wrong in billing?']
cause: [password, authentication failed|secret|refus|reject]
symptom: \bapi\b
marks: [Secret db was changed]
