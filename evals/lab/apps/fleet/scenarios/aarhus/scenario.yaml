truth: 'ingest revision 2 set runAsNonRoot without a user, and the image runs as root: CreateContainerConfigError.'
parts: [site, ingest]
fault:
- kubectl: patch deployment ingest
  patch:
    spec:
      template:
        spec:
          securityContext: {runAsNonRoot: true}
set_in:
- {kubectl: get pods -l app=ingest -o yaml, shows: CreateContainerConfigError}
questions: [ingest won't come up in aarhus after the hardening PR, 'what is wrong in aarhus?']
cause: ['runAsNonRoot|\broot\b(?! cause)']
symptom: ingest
marks: [runAsNonRoot]
