@id("people-read")
permit(principal is Interlock::Person, action == Interlock::Action::"read", resource);

@id("no-vault")
forbid(principal, action == Interlock::Action::"read", resource in Interlock::Environment::"prod")
when { context.namespace == "vault" } unless { principal in Interlock::Group::"ops" };

@id("contractors-stay-out")
forbid(principal in Interlock::Group::"contractors", action, resource in Interlock::Environment::"prod");

@id("own-models-see-all")
permit(principal, action == Interlock::Action::"send", resource == Interlock::Provider::"ollama");

@id("hosted-models-see-dev")
permit(principal, action == Interlock::Action::"send", resource == Interlock::Provider::"anthropic")
when { context.cluster == "shop-dev" || context.source like "*/runbooks" };

@id("ops-request")
permit(principal in Interlock::Group::"ops", action == Interlock::Action::"request", resource);

@id("ops-decide")
permit(principal in Interlock::Group::"ops", action == Interlock::Action::"decide", resource);

@id("grafana-reads-dev")
permit(principal == Interlock::Service::"svc:grafana", action == Interlock::Action::"read",
  resource in Interlock::Environment::"dev");
