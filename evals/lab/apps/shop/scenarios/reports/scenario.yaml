truth: 'It runs and fails: the CronJob was changed to daily_totals, whose SQL names column total_cents, which does not exist.'
parts: [postgres, front, cron]
fault:
- kubectl: patch cronjob sales-report --type=json
  patch:
  - {op: replace, path: /spec/jobTemplate/spec/template/spec/containers/0/command/2, value: daily_totals}
set_in:
- {kubectl: get jobs -o yaml, shows: BackoffLimitExceeded}
questions: ['did the sales report run in reports?', 'what is wrong in reports?']
cause: [fail|refused, total_cents]
symptom: sales-report.*fail
marks: [total_cents]
