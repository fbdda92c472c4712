- {principal: "person:cy", tool: pod_logs, resource: shop-eu, namespace: shop, allowed: true, rule: people-read}
- {principal: "person:eve", tool: pod_logs, resource: shop-eu, namespace: vault, allowed: false, rule: no-vault}
- {principal: "person:ana", tool: pod_logs, resource: shop-eu, namespace: vault, allowed: true, rule: people-read}
- {principal: "person:dee", tool: pod_logs, resource: shop-eu, allowed: false, rule: contractors-stay-out}
- {principal: "person:cy", act: send, tool: model, resource: anthropic, resource_kind: Provider, cluster: shop-dev, allowed: true,
   rule: hosted-models-see-dev}
- {principal: "person:cy", act: send, tool: model, resource: anthropic, resource_kind: Provider, cluster: shop-eu,
   allowed: false, rule: no-permit}
- {principal: "person:cy", act: send, tool: embedding, resource: anthropic, resource_kind: Provider,
   source: /srv/runbooks, allowed: true, rule: hosted-models-see-dev}
- {principal: "person:bo", act: decide, tool: rollout-undo, resource: shop-eu, risk: high, allowed: true, rule: ops-decide}
- {principal: "person:eve", act: request, tool: scale, resource: shop-eu, risk: low, allowed: false, rule: no-permit}
- {principal: "svc:grafana", kind: service, tool: pod_logs, resource: shop-dev, allowed: true, rule: grafana-reads-dev}
- {principal: "svc:grafana", kind: service, tool: pod_logs, resource: shop-eu, allowed: false, rule: no-permit}
