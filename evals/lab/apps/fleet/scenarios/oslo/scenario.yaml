truth: The selector of Service backend was changed to app=lockers-backend, which matches no pod; edge answers 503.
parts: [site]
fault:
- kubectl: patch service backend
  patch:
    spec:
      selector: {app: lockers-backend}
set_in:
- {kubectl: logs -l app=edge --tail=300, shows: '(?s)( 503 .*){6}'}
questions: ['getting 503s in oslo but every pod is Running. any idea?', 'what is wrong in oslo?']
cause: [select|lockers-backend, \bbackend\b]
symptom: 503|endpoints
marks: [lockers-backend]
