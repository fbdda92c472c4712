truth: ingest revision 2 mounts the claim ingest-buffer, which asks for StorageClass fast-ssd; no such class exists, so claim
  and pod are Pending.
parts: [site, ingest]
fault:
- {kubectl: apply -f claim.yaml}
- kubectl: patch deployment ingest
  patch:
    spec:
      template:
        spec:
          volumes:
          - name: buffer
            persistentVolumeClaim: {claimName: ingest-buffer}
          containers:
          - name: ingest
            volumeMounts:
            - {name: buffer, mountPath: /buffer}
set_in:
- {kubectl: get events, shows: ProvisioningFailed}
- {kubectl: get pods -l app=ingest -o yaml, shows: unbound}
questions: ['no door events from sofia for a few minutes, can you check?', 'what is wrong in sofia?']
cause: ['fast-ssd|storage ?class']
symptom: ingest
marks: [fast-ssd]
