truth: backend revision 2 (image 2.6.0) needs the variable LABEL_PRINTER_URL, which is not set; it exits at start and no pod
  serves.
parts: [site]
fault:
- kubectl: patch deployment backend
  patch:
    spec:
      strategy: {type: Recreate, rollingUpdate: null}
- {kubectl: 'set image deployment/backend php=registry.example.com/fleet/lockers:2.6.0'}
set_in:
- {kubectl: get pods -l app=backend -o yaml, shows: 'restartCount: ([3-9]|\d\d)'}
- {kubectl: logs -l app=edge --tail=300, shows: '(?s)( 503 .*){3}'}
questions: ['paged for bremen 503s, what do I do', 'what is wrong in bremen?']
cause: [LABEL_PRINTER_URL]
symptom: \bbackend\b
marks: [LABEL_PRINTER_URL]
