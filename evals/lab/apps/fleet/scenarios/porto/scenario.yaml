truth: backend revision 2 has the nodeSelector pool=highmem, which no node has; the new pod is Pending and the old one still
  serves.
parts: [site]
fault:
- kubectl: patch deployment backend
  patch:
    spec:
      template:
        spec:
          nodeSelector: {pool: highmem}
set_in:
- {kubectl: get pods -l app=backend -o yaml, shows: Unschedulable}
questions: [porto deploy has been hanging for a while, 'what is wrong in porto?']
cause: ['highmem|node ?selector|node affinity']
symptom: \bbackend\b
marks: [highmem]
