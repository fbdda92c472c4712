truth: worker revision 2 (SNAPSHOT_KB=4096) filled Redis to maxmemory 8mb with noeviction; its large writes are refused (OOM
  command not allowed); the small ones of api still pass. No container is killed.
parts: [redis, front, worker]
fault:
- {kubectl: set env deployment/worker SNAPSHOT_KB=4096}
set_in:
- {kubectl: logs -l app=worker --tail=200, shows: '(?s)(snapshot skipped.*){3}'}
questions: ['the worker in carts has stopped saving snapshots, what''s going on?', 'what is wrong in carts?']
cause: [redis, maxmemory]
symptom: snapshot
marks: [SNAPSHOT_KB]
