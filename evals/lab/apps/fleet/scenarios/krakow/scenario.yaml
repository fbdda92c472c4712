truth: CronJob rollup is suspended, so it starts no Job.
parts: [site, rollup]
fault:
- kubectl: patch cronjob rollup
  patch:
    spec: {suspend: true}
set_in:
- {kubectl: get cronjob rollup -o yaml, shows: 'suspend: true'}
questions: [the rollup numbers for krakow are stale, 'why has the rollup job in krakow stopped running?']
cause: [suspend]
symptom: rollup
