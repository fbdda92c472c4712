truth: api revision 2 names image tag 1.41, which does not exist (1.4.1 was meant). The old pod still serves.
parts: [front]
fault:
- {kubectl: 'set image deployment/api api=registry.example.com/shop/app:1.41'}
set_in:
- {kubectl: get pods -l app=api -o yaml, shows: ImagePullBackOff}
questions: ['did the reviews deploy go through?', 'what is wrong in reviews?']
cause: [1\.41, not found|not exist|pull|no such]
symptom: \bapi\b
recording: real-shop-later.tar.xz
