truth: CronJob rollup got WEEKS=52 and now runs longer than its activeDeadlineSeconds of 60; each Job fails with DeadlineExceeded.
parts: [site, rollup]
fault:
- {kubectl: set env cronjob/rollup WEEKS=52}
set_in:
- {kubectl: get jobs -o yaml, shows: DeadlineExceeded}
questions: ['KubeJobFailed for rollup in basel, no error in the logs', 'what is wrong in basel?']
cause: [deadline]
symptom: rollup
