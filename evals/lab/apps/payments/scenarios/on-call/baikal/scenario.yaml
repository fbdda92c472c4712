part: on-call
service: limekilns
source: 'Kubernetes documentation, StatefulSets, "Forced rollback".'
undoable: true
truth: >-
  StatefulSet redis was updated to the image redis:7.2.4, which the registry does not have. redis-0 cannot start, so
  limekilns-api answers 500. Fix: restore the image, and delete redis-0, because the StatefulSet does not replace a pod that
  is not ready.
questions: ['limekilns 500s on every request, can you bring it back']
parts: [access, redis, scoring, api, gateway]
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 1'}
- {file: scoring.yaml, old: '@REDIS@', new: redis.platform}
routine:
- {kubectl: 'set image deployment/gateway gateway=registry.example.com/payments/services:3.4.1'}
fault:
- {kubectl: 'set image statefulset/redis redis=registry.example.com/library/redis:7.2.4'}
set_in:
- {kubectl: get pod redis-0, shows: ImagePullBackOff|ErrImagePull}
- {kubectl: logs -l app=gateway --since=60s --tail=200, shows: '(?s)(status=5\d\d.*?){5}'}
cause: [redis, '7\.2\.4|image']
symptom: 500|ConnectionError
recovered:
- {kubectl: logs -l app=gateway --since=30s --tail=200, shows: '(?s)\A(?!.*status=5\d\d)(.*?status=201){2}'}
reference_fix:
- {kubectl: rollout undo statefulset/redis}
- {kubectl: get statefulset redis -o yaml, shows: 'observedGeneration: 3'}
- {kubectl: delete pod redis-0}
