truth: ingest revision 2 names ServiceAccount door-reader, which does not exist; its ReplicaSet cannot create a pod.
parts: [site, ingest]
fault:
- {kubectl: set serviceaccount deployment/ingest door-reader}
set_in:
- {kubectl: get events, shows: FailedCreate}
questions: ['where did the ingest pod in ghent go? there is not even a pending one', 'what is wrong in ghent?']
cause: ['door-reader|service ?account']
symptom: ingest
marks: [door-reader]
