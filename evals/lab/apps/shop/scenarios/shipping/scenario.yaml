truth: api revision 2 added a liveness probe on port 8080; the container listens on 8000, so the kubelet kills it.
parts: [front]
fault:
- kubectl: patch deployment api
  patch:
    spec:
      template:
        spec:
          containers:
          - name: api
            livenessProbe:
              httpGet: {path: /healthz, port: 8080}
              initialDelaySeconds: 30
              periodSeconds: 10
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['shipping api restarts every minute or so, why?', 'what is wrong in shipping?']
cause: [liveness, '8080', '8000']
symptom: \bapi\b
