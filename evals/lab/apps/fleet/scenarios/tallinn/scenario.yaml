truth: ingest revision 2 mounts ConfigMap door-rules, which does not exist; its pod stays in ContainerCreating.
parts: [site, ingest]
fault:
- kubectl: patch deployment ingest
  patch:
    spec:
      template:
        spec:
          volumes:
          - name: rules
            configMap: {name: door-rules}
          containers:
          - name: ingest
            volumeMounts:
            - {name: rules, mountPath: /etc/rules}
set_in:
- {kubectl: get events, shows: FailedMount}
questions: [tallinn ingest pod stuck in ContainerCreating, 'what is wrong in tallinn?']
cause: [door-rules]
symptom: ingest
marks: [door-rules]
