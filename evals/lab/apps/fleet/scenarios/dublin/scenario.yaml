truth: 'backend revision 2 (image 2.4.0) calls the undefined function mb_strtoupper: the image lacks mbstring. GET /v1/lockers
  answers 500.'
parts: [site]
fault:
- {kubectl: 'set image deployment/backend php=registry.example.com/fleet/lockers:2.4.0'}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(undefined function.*){3}'}
questions: ['locker list broke in dublin after we shipped, what happened', 'what is wrong in dublin?']
cause: [mb_strtoupper|undefined function|mbstring]
symptom: \bbackend\b
marks: [mb_strtoupper]
