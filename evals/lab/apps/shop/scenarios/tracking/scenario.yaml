truth: api revision 2 changed the command to uvicorn, which is not in the image.
parts: [front]
fault:
- kubectl: patch deployment api
  patch:
    spec:
      strategy: {type: Recreate, rollingUpdate: null}
- kubectl: patch deployment api
  patch:
    spec:
      template:
        spec:
          containers:
          - name: api
            command: [uvicorn, --host=0.0.0.0, --port=8000, 'api:app']
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['tracking api crashes and there are no logs, why?', 'what is wrong in tracking?']
cause: [uvicorn, not found|not in|not exist|no such]
symptom: \bapi\b
marks: [uvicorn]
