part: comparison
service: opticians
source: 'Grafana Labs, https://grafana.com/blog/2022/08/31/how-adding-kubernetes-label-selectors-caused-an-outage-in-grafana-cloud-logs-and-how-we-resolved-it/
  (read its opening): an added selector sent all load to a few pods.'
truth: 'Service opticians-api got the extra selector ring=gossip, which only the one pod of opticians-api-next has. All
  traffic goes to that pod, which sheds load above its limit, while three pods idle. Fix: remove the selector, or label
  all pods.'
questions: [opticians-api returns 503 overloaded but traffic is normal and we have 4 pods]
parts: [access, scoring, worker, api, gateway, extras]
manifest_edits:
- {file: api.yaml, old: 'replicas: 2', new: 'replicas: 3'}
- {file: api.yaml, old: minute = 600, new: minute = 18}
routine:
- {kubectl: 'set image deployment/opticians-scoring scoring=registry.example.com/payments/services:3.4.1'}
fault:
- kubectl: patch service opticians-api
  patch:
    spec:
      selector: {ring: gossip}
set_in:
- {kubectl: 'logs -l app=opticians-api,ring=gossip --tail=300', shows: '(?s)(load shed.*?){6}'}
cause: [selector, ring|gossip|one pod|single]
symptom: 503|shed|overload
deciding_fact:
  sentence: The Service has one endpoint of four pods, because only that pod has ring=gossip.
  patterns:
  - - gossip
    - select|endpoint|only .{0,20}\bpod\b
  - \b(1|one|single) (ready )?(endpoint|pod of|pod gets|pod takes)|\b(1|one) of (the |its )?(4|four)\b|only (one|1|that|the)(
    \S+)? pod|api-next.{0,400}(shed|\b503\b|\ball\b)|(shed|\b503\b).{0,400}api-next
  examples:
  - 'Service opticians-api: spec.selector.ring: (not set) -> gossip

    opticians-api-next-7c9-x2: status 503 in 56 of 60 requests'
  - The selector now needs ring=gossip, so 1 of 4 pods gets every request.
  counterexamples:
  - 'Pod opticians-api-next-7c9-x2 has ring=gossip

    only one node is ready'
  - 'Service opticians-api edited by kubectl-patch: spec.selector

    opticians-api logged load shed'
