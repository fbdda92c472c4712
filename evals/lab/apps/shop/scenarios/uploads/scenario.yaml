truth: 'worker revision 2 runs as user 1000, who may not create /var/spool/worker: Permission denied.'
parts: [worker, front]
fault:
- kubectl: patch deployment worker
  patch:
    spec:
      template:
        spec:
          securityContext: {runAsNonRoot: true, runAsUser: 1000}
set_in:
- {kubectl: get pods -l app=worker -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['uploads worker is in CrashLoopBackOff, why?', 'what is wrong in uploads?']
cause: [permission denied|may not write, /var/spool|1000|runAs]
symptom: worker
