truth: Job backfill holds an exclusive lock on table orders; statements of api wait and are cancelled by the statement timeout.
parts: [postgres, front]
fault:
- {kubectl: apply -f backfill.yaml}
set_in:
- {kubectl: logs -l app=api --tail=200, shows: statement timeout}
- {kubectl: logs -l app=web --tail=200, shows: '(?s)(" 500 .*){3}'}
questions: [wishlist is super slow and then errors out, 'what is wrong in wishlist?']
cause: [\block]
symptom: \bapi\b|timeout
marks: [backfill]
