truth: api revision 2 requests 100 CPUs (100m was meant); no node has that many, so the pod is Pending. The old pod still
  serves.
parts: [front]
fault:
- kubectl: patch deployment api
  patch:
    spec: {progressDeadlineSeconds: 120}
- {kubectl: set resources deployment/api --requests=cpu=100}
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: Insufficient cpu}
- {kubectl: get deployment api -o yaml, shows: ProgressDeadlineExceeded}
questions: ['the catalog rollout is stuck, why?', 'what is wrong in catalog?']
cause: [cpu, \b100\b]
symptom: \bapi\b
