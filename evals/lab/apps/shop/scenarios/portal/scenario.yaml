truth: web revision 2 set readOnlyRootFilesystem; nginx cannot create /var/lib/nginx/body.
parts: [front]
fault:
- kubectl: patch deployment web
  patch:
    spec:
      strategy: {type: Recreate, rollingUpdate: null}
- kubectl: patch deployment web
  patch:
    spec:
      template:
        spec:
          containers:
          - name: nginx
            securityContext: {readOnlyRootFilesystem: true}
set_in:
- {kubectl: get pods -l app=web -o yaml, shows: 'restartCount: ([2-9]|\d\d)'}
questions: ['why won''t nginx start in portal?', 'what is wrong in portal?']
cause: ['read-?only']
symptom: \bweb\b|nginx
