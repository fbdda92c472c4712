part: comparison
service: transit
source: 'Allegro, https://allegro.tech/2018/08/postmortem-why-allegro-went-down.html (read as its entry in github.com/danluu/post-mortems):
  during a campaign a resource setting kept more instances from starting.'
truth: 'The ResourceQuota of willow allows 6 pods, so the ReplicaSet of transit-api cannot create the four new ones. The
  two existing pods shed the campaign''s load with 503. Fix: raise the quota.'
questions: ['campaign started and transit is 503ing. I scaled the api to 6 already, why is it not helping']
parts: [access, scoring, worker, api, gateway, extras, legacy]
neighbours: [storefront]
manifest_edits:
- {file: api.yaml, old: minute = 600, new: minute = 35}
fault:
- {kubectl: -n storefront apply -f campaign.yaml}
- {kubectl: scale deployment/transit-api --replicas=6}
set_in:
- {kubectl: get events, shows: exceeded quota}
- {kubectl: logs -l component=api --tail=300, shows: '(?s)(load shed.*?){6}'}
cause: [quota]
symptom: 503|shed
deciding_fact:
  sentence: The API's ReplicaSet has FailedCreate events for an exceeded quota and stays at 2 of 6.
  patterns:
  - exceed\w* (\w+ )?quota|quota.{0,80}(exceeded|used up|\bfull\b|exhausted|6 of 6|6/6)|(forbid|block|prevent|refus).{0,80}quota|quota.{0,40}(forbid|block|prevent|refus)
  examples:
  - 'pods "transit-api-1" is forbidden: exceeded quota: team'
  - The ResourceQuota is used up, so no new pod is created.
  counterexamples:
  - 'transit-api has 2/6 pods

    ResourceQuota team'
