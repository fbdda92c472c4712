truth: Revision 2 of worker cut its memory limit from 192Mi to 48Mi; it loads 60 MB at start and is OOM-killed.
parts: [front, worker]
fault:
- {kubectl: set resources deployment/worker --limits=memory=48Mi}
set_in:
- {kubectl: get pods -l app=worker -o yaml, shows: OOMKilled}
- {kubectl: get pods -l app=worker -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['orders are not being processed, the worker in orders keeps restarting. why?', 'what is wrong in orders?']
cause: [memory|OOM, 48Mi]
symptom: worker
