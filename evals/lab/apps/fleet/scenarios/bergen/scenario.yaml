truth: ResourceQuota team allows 3 pods; backend was scaled to 4 and only 2 of them can be created.
parts: [site]
fault:
- {kubectl: create quota team --hard=pods=3}
- {kubectl: 'wait resourcequota/team --for=jsonpath={.status.used.pods}=2 --timeout=120s'}
- {kubectl: scale deployment backend --replicas=4}
set_in:
- {kubectl: get events, shows: exceeded quota}
questions: ['scaled backend to 4 in bergen and only see 2 pods, why', 'what is wrong in bergen?']
cause: [quota]
symptom: \bbackend\b
