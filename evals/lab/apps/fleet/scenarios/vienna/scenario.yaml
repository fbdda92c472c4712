truth: 'backend revision 2 (image 2.5.0) selects the column size_class, which no migration added: Unknown column. GET /v1/lockers
  answers 500.'
parts: [site]
fault:
- {kubectl: 'set image deployment/backend php=registry.example.com/fleet/lockers:2.5.0'}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(Unknown column.*){3}'}
questions: ['why is vienna throwing 500s on /v1/lockers?', 'what is wrong in vienna?']
cause: [size_class|unknown column|column not found]
symptom: \bbackend\b
marks: [size_class]
