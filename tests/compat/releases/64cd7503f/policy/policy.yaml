version: 1
name: shop
environments:
  prod: {clusters: [shop-eu]}
  dev: {clusters: [shop-dev]}
groups:
  ops: ["person:ana", "person:bo", "person:cy"]
  contractors: ["person:dee", "local:dee"]
budgets:
  - {group: contractors, questions_per_day: 30, model_tokens_per_day: 200000}
changes:
  defaults:
    low: {quorum: 1, max_age: 1d}
    medium: {quorum: 1, max_age: 1d}
  rules:
    - {name: vault, namespaces: [vault], quorum: 2, groups: [ops]}
    - {name: nodes, actions: [drain, cordon], login_within: 5m, channels: [web]}
  freezes:
    - name: weekend
      environments: [dev]
      break_glass: true
      weekly:
        - {days: [sat, sun], start: "00:00", end: "24:00", zone: Europe/Berlin}
    - name: year-end
      environments: [dev]
      risks: [medium, high]
      dated:
        - {since: 2026-12-24, until: 2027-01-03, zone: Europe/Berlin}
  caps:
    - {name: slowly, environments: [prod], executions_per_hour: 1, pods: 20}
  gitops_owned: [dev]
