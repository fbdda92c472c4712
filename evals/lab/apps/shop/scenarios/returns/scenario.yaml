truth: Image 1.7.0 moved /healthz to /health; the readiness probe gets 404 and the rollout passed its deadline. The old pod
  still serves.
parts: [front]
fault:
- kubectl: patch deployment api
  patch:
    spec: {progressDeadlineSeconds: 120}
- {kubectl: 'set image deployment/api api=registry.example.com/shop/app:1.7.0'}
set_in:
- {kubectl: get events, shows: 'statuscode: 404'}
- {kubectl: get deployment api -o yaml, shows: ProgressDeadlineExceeded}
questions: [kubectl rollout status hangs for api in returns, 'what is wrong in returns?']
cause: [readiness, '404']
symptom: \bapi\b
