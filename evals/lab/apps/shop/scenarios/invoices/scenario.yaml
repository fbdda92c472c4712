truth: 'api revision 2 (image 1.5.0) imports reportlab, which is not in the image: ModuleNotFoundError.'
parts: [front]
fault:
- kubectl: patch deployment api
  patch:
    spec:
      strategy: {type: Recreate, rollingUpdate: null}
- {kubectl: 'set image deployment/api api=registry.example.com/shop/app:1.5.0'}
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['invoices is down after the deploy, what happened?', 'what is wrong in invoices?']
cause: [reportlab]
symptom: \bapi\b
marks: [reportlab, init_process]
