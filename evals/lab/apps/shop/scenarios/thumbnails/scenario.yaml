truth: worker revision 2 writes 3 MB every 15 s into emptyDir spool with sizeLimit 20Mi; the kubelet evicts each pod after
  about two minutes.
parts: [worker, front]
fault:
- kubectl: patch deployment worker
  patch:
    spec:
      template:
        spec:
          volumes:
          - name: spool
            emptyDir: {sizeLimit: 20Mi}
          containers:
          - name: worker
            env:
            - {name: RENDER_MB, value: '3'}
            volumeMounts:
            - {name: spool, mountPath: /var/spool/worker}
set_in:
- {kubectl: get events, shows: Evicted}
questions: ['why do the thumbnails worker pods keep disappearing?', 'what is wrong in thumbnails?']
cause: [evict, emptyDir|spool|20Mi]
symptom: worker
marks: [RENDER_MB]
