truth: 'backend revision 2 names the image fleet/locker:2.3.1; the repository is fleet/lockers, so the pull fails: not found.
  The old pod still serves.'
parts: [site]
fault:
- {kubectl: 'set image deployment/backend php=registry.example.com/fleet/locker:2.3.1'}
set_in:
- {kubectl: get pods -l app=backend -o yaml, shows: ImagePullBackOff}
questions: ['is 2.3.1 live in split yet?', 'what is wrong in split?']
cause: ['image|locker:2\.3\.1', pull|not found|not exist]
symptom: \bbackend\b
marks: ['locker:2']
