truth: backend revision 2 set dnsPolicy Default, so it asks the node's resolver and no Service name resolves.
parts: [site]
fault:
- kubectl: patch deployment backend
  patch:
    spec:
      template:
        spec: {dnsPolicy: Default}
set_in:
- {kubectl: logs -l app=backend --tail=300, shows: '(?s)(getaddrinfo.*){4}'}
questions: ['all requests fail in malmo, other cities are ok', 'what is wrong in malmo?']
cause: ['dns ?Policy']
symptom: \bbackend\b|resol
marks: [dnsPolicy]
