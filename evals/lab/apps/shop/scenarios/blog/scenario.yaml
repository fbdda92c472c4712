truth: Healthy. api went from 1.4.0 to 1.4.1 and the rollout is complete.
parts: [front]
fault:
- {kubectl: 'set image deployment/api api=registry.example.com/shop/app:1.4.1'}
set_in:
- {kubectl: rollout status deployment/api --watch=false, shows: successfully rolled out}
questions: ['did the blog deploy go ok?', 'what is wrong in blog?']
