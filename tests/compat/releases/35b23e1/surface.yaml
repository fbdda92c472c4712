# What programs and people could rely on at commit 35b23e1, as surface.py read it there (README.md).
# `has`: what there is; all of it has to stay. `needs`: what nobody may leave out; nothing may be added to it.
actions:
  annotate:
    has: [annotations, cluster, kind, kind=CronJob, kind=DaemonSet, kind=Deployment, kind=HorizontalPodAutoscaler, kind=Node,
      kind=Pod, kind=StatefulSet, name, namespace]
    needs: [annotations, cluster, kind, name]
  argocd-sync:
    has: [cluster, name, namespace, prune, revision]
    needs: [cluster, name, namespace, revision]
  cordon:
    has: [cluster, name]
    needs: [cluster, name]
  cronjob-resume:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  cronjob-run:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  cronjob-suspend:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  delete-job:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  delete-pod:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  drain:
    has: [cluster, empty_dirs, name, patience]
    needs: [cluster, name]
  evict-pod:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  flux-reconcile:
    has: [cluster, kind, kind=GitRepository, kind=HelmRelease, kind=HelmRepository, kind=Kustomization, kind=OCIRepository,
      name, namespace, requested_at]
    needs: [cluster, kind, name, namespace]
  hpa-limits:
    has: [cluster, max_replicas, min_replicas, name, namespace]
    needs: [cluster, name, namespace]
  label:
    has: [cluster, kind, kind=CronJob, kind=DaemonSet, kind=Deployment, kind=HorizontalPodAutoscaler, kind=Node, kind=Pod,
      kind=StatefulSet, labels, name, namespace]
    needs: [cluster, kind, labels, name]
  restart-statefulset-pod:
    has: [cluster, name, namespace, ordinal]
    needs: [cluster, name, namespace, ordinal]
  rollout-pause:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  rollout-restart:
    has: [cluster, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, name, namespace, restarted_at]
    needs: [cluster, kind, name, namespace]
  rollout-resume:
    has: [cluster, name, namespace]
    needs: [cluster, name, namespace]
  rollout-undo:
    has: [cluster, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, name, namespace, revision]
    needs: [cluster, kind, name, namespace, revision]
  scale:
    has: [cluster, kind, kind=Deployment, kind=StatefulSet, name, namespace, replicas]
    needs: [cluster, kind, name, namespace, replicas]
  set-image:
    has: [cluster, container, image, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, name, namespace]
    needs: [cluster, container, image, kind, name, namespace]
  set-resources:
    has: [cluster, container, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, limits, name, namespace, requests]
    needs: [cluster, container, kind, name, namespace]
  silence:
    has: [cluster, comment, ends_at, matchers, 'matchers[].is_equal', 'matchers[].is_regex', 'matchers[].name', 'matchers[].value',
      minutes, starts_at]
    needs: [cluster, comment, matchers, 'matchers[].name', 'matchers[].value']
  silence-expire:
    has: [cluster, id, proposal]
    needs: [cluster]
  uncordon:
    has: [cluster, name]
    needs: [cluster, name]
commands:
  interlock:
    has: [--version, -V]
    needs: []
  interlock approvals:
    has: [--config VALUE, --host VALUE, --port VALUE]
    needs: []
  interlock approve:
    has: [--cluster-url VALUE, --config VALUE, --digest VALUE, --json, --knowledge VALUE, --reason VALUE, --replay VALUE,
      --token-file VALUE, argument 1]
    needs: [argument 1]
  interlock ask:
    has: [--cluster VALUE, --cluster-url VALUE, --config VALUE, --continue, --json, --knowledge VALUE, --replay VALUE, argument
        1 and more]
    needs: [argument 1 and more]
  interlock audit:
    has: []
    needs: []
  interlock audit checkpoint:
    has: [--config VALUE]
    needs: []
  interlock audit export:
    has: [--config VALUE, --format VALUE, --format VALUE=cef, --format VALUE=jsonl, --format VALUE=ocsf, --names, --output
        VALUE, --since VALUE, -o VALUE]
    needs: []
  interlock audit forget:
    has: [--config VALUE, --yes, argument 1]
    needs: [argument 1]
  interlock audit hold:
    has: [--config VALUE, --reason VALUE, argument 1]
    needs: [--reason VALUE, argument 1]
  interlock audit holds:
    has: [--config VALUE, --json]
    needs: []
  interlock audit key:
    has: [--config VALUE]
    needs: []
  interlock audit push:
    has: [--config VALUE]
    needs: []
  interlock audit release:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock audit show:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock audit tail:
    has: [--config VALUE, --json, -n VALUE]
    needs: []
  interlock audit verify:
    has: [--config VALUE, --json, --public-key VALUE]
    needs: []
  interlock config:
    has: []
    needs: []
  interlock config check:
    has: [--config VALUE]
    needs: []
  interlock config show:
    has: [--config VALUE, --json]
    needs: []
  interlock deny:
    has: [--cluster-url VALUE, --config VALUE, --digest VALUE, --json, --knowledge VALUE, --reason VALUE, --replay VALUE,
      --token-file VALUE, argument 1]
    needs: [argument 1]
  interlock doctor:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock drift:
    has: [--beside, --cluster VALUE, --cluster-url VALUE, --config VALUE, --exit-code, --file VALUE, --json, --namespace
        VALUE, --replay VALUE, -f VALUE, -n VALUE, argument 1]
    needs: []
  interlock halt:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --token-file VALUE]
    needs: [--reason VALUE]
  interlock history:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, argument 1]
    needs: []
  interlock index:
    has: []
    needs: []
  interlock index build:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, --yes]
    needs: []
  interlock index rebuild:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, --yes]
    needs: []
  interlock index status:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock index verify:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock mcp:
    has: [--cluster-url VALUE, --config VALUE, --knowledge VALUE, --replay VALUE, --toolset VALUE, --toolset VALUE=all,
      --toolset VALUE=changes, --toolset VALUE=default, --toolset VALUE=knowledge, --toolset VALUE=kubernetes, --toolset
        VALUE=logs, --toolset VALUE=metrics]
    needs: []
  interlock mcp install:
    has: [--client VALUE, --client VALUE=claude, --client VALUE=cursor, --client VALUE=vscode, --client VALUE=zed, --cluster-url
        VALUE, --config VALUE, --knowledge VALUE, --replay VALUE, --token, --toolset VALUE, --toolset VALUE=all, --toolset
        VALUE=changes, --toolset VALUE=default, --toolset VALUE=knowledge, --toolset VALUE=kubernetes, --toolset VALUE=logs,
      --toolset VALUE=metrics, --url VALUE]
    needs: [--client VALUE]
  interlock mcp-servers:
    has: []
    needs: []
  interlock mcp-servers accept:
    has: [--config VALUE, --yes, argument 1, argument 2 and more]
    needs: [argument 1]
  interlock mcp-servers list:
    has: [--config VALUE, --json]
    needs: []
  interlock owner:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --namespace VALUE, --replay VALUE, -n VALUE, argument
        1]
    needs: [argument 1]
  interlock policy:
    has: []
    needs: []
  interlock policy check:
    has: [--config VALUE, --schema, argument 1]
    needs: []
  interlock policy diff:
    has: [argument 1, argument 2]
    needs: [argument 1, argument 2]
  interlock policy explain:
    has: [--bundle VALUE, --cluster VALUE, --config VALUE, --group VALUE, --json, --kind VALUE, --kind VALUE=Cluster, --kind
        VALUE=LogIndex, --kind VALUE=Provider, --kind VALUE=Record, --kind VALUE=Source, --kind VALUE=Workspace, --namespace
        VALUE, --resource VALUE, --risk VALUE, --service, --source VALUE, --tool VALUE, -n VALUE, argument 1, argument 2,
      argument 2=breakGlass, argument 2=decide, argument 2=read, argument 2=request, argument 2=send]
    needs: [argument 1, argument 2]
  interlock policy sign:
    has: [--as VALUE, --config VALUE, --key VALUE, argument 1]
    needs: [--as VALUE, --key VALUE]
  interlock policy test:
    has: [--config VALUE, argument 1]
    needs: []
  interlock proposals:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, --state VALUE,
      --state VALUE=APPROVED, --state VALUE=CLAIMED, --state VALUE=DENIED, --state VALUE=EXPIRED, --state VALUE=FAILED,
      --state VALUE=OUTCOME_UNKNOWN, --state VALUE=PROPOSED, --state VALUE=REQUESTED, --state VALUE=REVOKED, --state VALUE=STALE,
      --state VALUE=SUCCEEDED]
    needs: []
  interlock redact:
    has: [--batch, --json]
    needs: []
  interlock replay:
    has: []
    needs: []
  interlock replay diff:
    has: [--json, argument 1, argument 2]
    needs: [argument 1, argument 2]
  interlock replay record:
    has: [--cluster VALUE, --cluster-url VALUE, --config VALUE, --logs VALUE, --logs VALUE=all, --logs VALUE=none, --logs
        VALUE=troubled, --namespace VALUE, --resume, -n VALUE, argument 1]
    needs: [argument 1]
  interlock replay serve:
    has: [--port VALUE, argument 1]
    needs: [argument 1]
  interlock request:
    has: [--arg VALUE, --break-glass, --cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --reason VALUE, --replay
        VALUE, --runbook VALUE, argument 1]
    needs: [--reason VALUE, argument 1]
  interlock resume:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --token-file VALUE]
    needs: [--reason VALUE]
  interlock revoke:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --token-file VALUE,
      argument 1]
    needs: [--reason VALUE, argument 1]
  interlock runbooks:
    has: []
    needs: []
  interlock runbooks gaps:
    has: [--config VALUE, --json]
    needs: []
  interlock runbooks lint:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock runbooks stale:
    has: [--cluster-url VALUE, --config VALUE, --days VALUE, --json, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock search:
    has: [--batch VALUE, --cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, -k VALUE, argument
        1]
    needs: []
  interlock serve:
    has: [--cluster-url VALUE, --config VALUE, --host VALUE, --knowledge VALUE, --port VALUE, --replay VALUE]
    needs: []
  interlock settle:
    has: [--applied, --cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --not-applied, --reason VALUE, --replay
        VALUE, --token-file VALUE, argument 1]
    needs: [--applied, --reason VALUE, argument 1]
  interlock show:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, argument 1]
    needs: [argument 1]
  interlock store:
    has: []
    needs: []
  interlock store backup:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock store expire:
    has: [--config VALUE, --days VALUE]
    needs: []
  interlock store restore:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock token:
    has: []
    needs: []
  interlock token create:
    has: [--config VALUE, --days VALUE, --person, --scope VALUE, --scope VALUE=metrics, --scope VALUE=read, --scope VALUE=request,
      argument 1]
    needs: [argument 1]
  interlock token list:
    has: [--config VALUE, --json]
    needs: []
  interlock token revoke:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock tools:
    has: []
    needs: []
  interlock tools call:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, argument 1, argument 2 and more]
    needs: [argument 1]
  interlock tools list:
    has: [--json]
    needs: []
  interlock triage:
    has: [--cluster VALUE, --cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, argument 1]
    needs: []
environment:
  INTERLOCK_AGENT__BASE_URL:
    has: []
    needs: []
  INTERLOCK_AGENT__CALL_SECONDS:
    has: []
    needs: []
  INTERLOCK_AGENT__FALLBACKS:
    has: []
    needs: []
  INTERLOCK_AGENT__MAX_COST_USD:
    has: []
    needs: []
  INTERLOCK_AGENT__MAX_MODEL_CALLS:
    has: []
    needs: []
  INTERLOCK_AGENT__MAX_SECONDS:
    has: []
    needs: []
  INTERLOCK_AGENT__MAX_TOKENS:
    has: []
    needs: []
  INTERLOCK_AGENT__MAX_TOOL_CALLS:
    has: []
    needs: []
  INTERLOCK_AGENT__MODEL:
    has: []
    needs: []
  INTERLOCK_AGENT__PRICES:
    has: []
    needs: []
  INTERLOCK_APPROVALS__ALERTMANAGER:
    has: []
    needs: []
  INTERLOCK_APPROVALS__CLUSTERS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__ENABLED:
    has: []
    needs: []
  INTERLOCK_APPROVALS__KEY:
    has: []
    needs: []
  INTERLOCK_APPROVALS__POLL_SECONDS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__SOLO:
    has: []
    needs: []
  INTERLOCK_APPROVALS__SPLIT:
    has: []
    needs: []
  INTERLOCK_APPROVALS__URL:
    has: []
    needs: []
  INTERLOCK_APPROVALS__VERIFY_SECONDS:
    has: []
    needs: []
  INTERLOCK_AUDIT__CHECKPOINTS:
    has: []
    needs: []
  INTERLOCK_AUDIT__CHECKPOINT_EVERY:
    has: []
    needs: []
  INTERLOCK_AUDIT__CHECKPOINT_TOKEN:
    has: []
    needs: []
  INTERLOCK_AUDIT__PUSH:
    has: []
    needs: []
  INTERLOCK_AUDIT__SIGNING_KEY:
    has: []
    needs: []
  INTERLOCK_AUDIT__SPOOL:
    has: []
    needs: []
  INTERLOCK_CACHE_DIR:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__DEFAULT:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__EXEC_PLUGINS:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__NAMED:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__TIMEOUT_SECONDS:
    has: []
    needs: []
  INTERLOCK_CONFIG:
    has: []
    needs: []
  INTERLOCK_IDENTITY__DIRECTORY:
    has: []
    needs: []
  INTERLOCK_IDENTITY__OIDC:
    has: []
    needs: []
  INTERLOCK_IDENTITY__PEOPLE:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__CHROMA:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__EMBEDDER:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__FOLDERS:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__SOURCES:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__USE_SHIPPED_RUNBOOKS:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__VECTORS:
    has: []
    needs: []
  INTERLOCK_KUBE_BIN:
    has: []
    needs: []
  INTERLOCK_MCP_SERVERS__SERVERS:
    has: []
    needs: []
  INTERLOCK_MCP__AUDIENCE:
    has: []
    needs: []
  INTERLOCK_MCP__CALLS_AT_ONCE:
    has: []
    needs: []
  INTERLOCK_MCP__CALLS_PER_MINUTE:
    has: []
    needs: []
  INTERLOCK_MCP__CALL_SECONDS:
    has: []
    needs: []
  INTERLOCK_MCP__SCOPES:
    has: []
    needs: []
  INTERLOCK_MCP__TOOLSETS:
    has: []
    needs: []
  INTERLOCK_MODEL:
    has: []
    needs: []
  INTERLOCK_POLICY__BUNDLE:
    has: []
    needs: []
  INTERLOCK_POLICY__SIGNERS:
    has: []
    needs: []
  INTERLOCK_SERVE__ALLOWED_HOSTS:
    has: []
    needs: []
  INTERLOCK_SERVE__CLIENT_CA:
    has: []
    needs: []
  INTERLOCK_SERVE__HOST:
    has: []
    needs: []
  INTERLOCK_SERVE__LINK_HOSTS:
    has: []
    needs: []
  INTERLOCK_SERVE__MAX_BODY_BYTES:
    has: []
    needs: []
  INTERLOCK_SERVE__PORT:
    has: []
    needs: []
  INTERLOCK_SERVE__PUBLIC_URL:
    has: []
    needs: []
  INTERLOCK_SERVE__QUESTIONS_AT_ONCE:
    has: []
    needs: []
  INTERLOCK_SERVE__QUESTIONS_PER_MINUTE:
    has: []
    needs: []
  INTERLOCK_SERVE__SESSION_HOURS:
    has: []
    needs: []
  INTERLOCK_SERVE__TLS_CERT:
    has: []
    needs: []
  INTERLOCK_SERVE__TLS_KEY:
    has: []
    needs: []
  INTERLOCK_SHARED:
    has: []
    needs: []
  INTERLOCK_STATE_DIR:
    has: []
    needs: []
  INTERLOCK_STORE_URL:
    has: []
    needs: []
  INTERLOCK_STORE__RETENTION_DAYS:
    has: []
    needs: []
  INTERLOCK_STORE__URL:
    has: []
    needs: []
  INTERLOCK_TOKEN:
    has: []
    needs: []
exit codes:
  0 done:
    has: []
    needs: []
  1 error:
    has: []
    needs: []
  130 interrupted:
    has: []
    needs: []
  2 bad usage:
    has: []
    needs: []
  3 refused by policy:
    has: []
    needs: []
  4 backend unreachable:
    has: []
    needs: []
  5 needs a decision:
    has: []
    needs: []
json:
  answer:
    has: [answer, claims, 'claims[].evidence', 'claims[].text', 'claims[].verified', evidence, 'evidence[].args', 'evidence[].handle',
      'evidence[].id', 'evidence[].locators', 'evidence[].locators[].cluster', 'evidence[].locators[].commit', 'evidence[].locators[].end',
      'evidence[].locators[].end_line', 'evidence[].locators[].kind', 'evidence[].locators[].name', 'evidence[].locators[].namespace',
      'evidence[].locators[].path', 'evidence[].locators[].query', 'evidence[].locators[].resource', 'evidence[].locators[].resource_version',
      'evidence[].locators[].root', 'evidence[].locators[].start', 'evidence[].locators[].start_line', 'evidence[].locators[].system',
      'evidence[].locators[].uid', 'evidence[].omitted', 'evidence[].omitted.bytes', 'evidence[].omitted.lines', 'evidence[].redactions',
      'evidence[].ref', 'evidence[].text', 'evidence[].tool', limits, mode, requests, 'requests[].action', 'requests[].digest12',
      'requests[].id', 'requests[].link', 'requests[].state', 'requests[].target', 'requests[].text', usage, usage.cost_usd,
      usage.input_tokens, usage.model_calls, usage.output_tokens, usage.seconds, usage.tokens_estimated, usage.tool_calls,
      verdict, verdict.category, verdict.category=code_defect, verdict.category=configuration_error, verdict.category=data_quality,
      verdict.category=dependency_failure, verdict.category=healthy, verdict.category=infrastructure, verdict.category=resource_exhaustion,
      verdict.category=unknown, verdict.cause_chain, verdict.confidence, verdict.confidence=high, verdict.confidence=low,
      verdict.confidence=medium, verdict.ruled_out, verdict.state, verdict.state=active, verdict.state=healthy, verdict.state=recovered,
      verdict.state=unknown, verdict.summary, verdict.timeline, 'verdict.timeline[].at', 'verdict.timeline[].evidence',
      'verdict.timeline[].text']
    needs: []
  change:
    has: [action, args, automated, break_glass, card, card.args, card.diff, card.radius, card.risk, card.risk=high, card.risk=low,
      card.risk=medium, card.source, card.source=dry run, card.source=reckoned, card.source=replay, card.warnings, cluster,
      conversation, decisions, 'decisions[].at', 'decisions[].channel', 'decisions[].channel=cli', 'decisions[].channel=slack',
      'decisions[].channel=web', 'decisions[].principal', 'decisions[].reason', 'decisions[].verdict', 'decisions[].verdict=approve',
      'decisions[].verdict=deny', digest, expires_at, id, link, namespace, note, outcome, outcome.changed, outcome.evidence,
      outcome.inverse, outcome.verified, reason, requested_at, requesters, state, state=APPROVED, state=CLAIMED, state=DENIED,
      state=EXPIRED, state=FAILED, state=OUTCOME_UNKNOWN, state=PROPOSED, state=REQUESTED, state=REVOKED, state=STALE, state=SUCCEEDED,
      surface, target, text]
    needs: []
  redact:
    has: [id, spans, 'spans[].end', 'spans[].kind', 'spans[].start', text]
    needs: []
  replay-diff:
    has: [added, 'added[].kind', 'added[].name', 'added[].namespace', changed, 'changed[].fields', 'changed[].fields[].new',
      'changed[].fields[].old', 'changed[].fields[].path', 'changed[].object', 'changed[].object.kind', 'changed[].object.name',
      'changed[].object.namespace', not_comparable, 'not_comparable[].namespace', 'not_comparable[].only_in', 'not_comparable[].only_in=first',
      'not_comparable[].only_in=second', 'not_comparable[].resource', removed, 'removed[].kind', 'removed[].name', 'removed[].namespace']
    needs: []
  search:
    has: [hits, 'hits[].end_line', 'hits[].path', 'hits[].score', 'hits[].start_line', 'hits[].text', 'hits[].title', id,
      limits]
    needs: []
  tool-call:
    has: [args, data, handle, limits, locators, omitted, redactions, subject, text, tool]
    needs: []
mcp:
  prompt explain_workload:
    has: [kind, name, namespace]
    needs: [name, namespace]
  prompt triage_alert:
    has: [alert, namespace]
    needs: [alert]
  prompt what_changed:
    has: [minutes, namespace]
    needs: []
  resource evidence://{id}:
    has: []
    needs: []
  resource iac://{+path}:
    has: []
    needs: []
  resource proposal://{id}:
    has: []
    needs: []
  resource runbook://{+path}:
    has: []
    needs: []
  tool ask:
    has: [cluster, conversation, question]
    needs: [question]
  tool diagnose:
    has: [alert, cluster, kind, name, namespace, since_minutes]
    needs: []
  tool iac_drift:
    has: [beside, cluster, kind, name, namespace, path]
    needs: []
  tool iac_history:
    has: [end_line, limit, path, query, start_line]
    needs: []
  tool iac_owner:
    has: [cluster, kind, name, namespace]
    needs: [kind, name]
  tool iac_references:
    has: [kind, kind=, kind=alert, kind=configmap, kind=file, kind=image, kind=local, kind=module, kind=output, kind=resource,
      kind=secret, kind=serviceaccount, kind=value, kind=variable, name, wanted, wanted=, wanted=does, wanted=set, wanted=used,
      where]
    needs: [name]
  tool iac_search:
    has: [limit, query]
    needs: [query]
  tool kubernetes_events:
    has: [cluster, kind, limit, name, namespace, warnings_only]
    needs: []
  tool kubernetes_facts:
    has: [cluster, kind, name, namespace, parts, 'parts[]=pods', 'parts[]=rollouts', saying]
    needs: [name]
  tool kubernetes_get:
    has: [cluster, kind, name, namespace]
    needs: [kind, name]
  tool kubernetes_kinds:
    has: [cluster]
    needs: []
  tool kubernetes_list:
    has: [cluster, fields, kind, labels, limit, names_only, namespace]
    needs: [kind]
  tool kubernetes_query:
    has: [cluster, descending, group_by, kind, labels, limit, namespace, only_count, order_by, where, 'where[].attribute',
      'where[].operator', 'where[].operator=any of', 'where[].operator=at least', 'where[].operator=at most', 'where[].operator=has',
      'where[].operator=is', 'where[].operator=is not', 'where[].operator=lacks', 'where[].operator=none of', 'where[].value']
    needs: [kind, 'where[].attribute']
  tool kubernetes_summary:
    has: [cluster, namespace]
    needs: []
  tool kubernetes_uses:
    has: [by, by=pods, by=workloads, cluster, kind, kind=configmap, kind=persistentvolumeclaim, kind=secret, kind=serviceaccount,
      name, namespace]
    needs: [kind, name]
  tool log_search:
    has: [level, limit, namespace, service, since_minutes, text, workload]
    needs: []
  tool monitors_list:
    has: [contains, state]
    needs: []
  tool more:
    has: [handle, offset]
    needs: [handle]
  tool pod_logs:
    has: [cluster, container, contains, namespace, pod, previous, since_minutes, tail]
    needs: [namespace, pod]
  tool recent_changes:
    has: [cluster, minutes, namespace, what, 'what[]=creation', 'what[]=edit', 'what[]=node', 'what[]=rollout', 'what[]=scaling']
    needs: []
  tool request_change:
    has: [action, args, reason]
    needs: [action, args, reason]
  tool rollout_history:
    has: [cluster, kind, name, namespace]
    needs: [name]
  tool runbook_read:
    has: [end_line, path, start_line]
    needs: [path]
  tool runbook_search:
    has: [limit, query]
    needs: [query]
  tool triage:
    has: [alert, cluster, text]
    needs: [alert]
python:
  interlock.agent.citations:
    has: [Facts, Source, SourceKind, Verdict, check_claim, extract_facts]
    needs: []
  interlock.agent.reading:
    has: [CHANGES, FACTS, Plan, QUERY, USES, plan, speaks_of_change]
    needs: []
  interlock.agent.runtime:
    has: [Alert, Health, Question, Runtime, open_cluster, open_runtime]
    needs: []
  interlock.core.audit:
    has: [AuditLog, GENESIS, Record, Verification, link]
    needs: []
  interlock.core.identity:
    has: [Principal, PrincipalKind, local_principal]
    needs: []
  interlock.core.policy:
    has: [Act, Ask, LocalReadPolicy, Policy, ResourceKind, Ruling, check, enforce, refusal, ruled]
    needs: []
  interlock.core.policy.changes:
    has: [Case, Changes, Channel, Freeze, Need, Risk, check_actions, environments_of, frozen, met, need, over_cap, owned_allowed]
    needs: []
  interlock.core.process:
    has: [DEFAULT_BYTES, DEFAULT_SECONDS, Finished, REMEDY, Sandbox, Talk, run, sandbox_problem, talk]
    needs: []
  interlock.core.redaction:
    has: [Cleaned, JsonValue, Pii, Redactor, Span]
    needs: []
  interlock.index.git:
    has: [Checkout, Commit, History, Line, Remote, Repository, history, opened, repository_of]
    needs: []
  interlock.tools.knowledge.library:
    has: [Folder, Library, Means, NOT_SEARCHED, Page, shipped_folder]
    needs: []
routes:
  GET /.well-known/oauth-protected-resource/mcp:
    has: []
    needs: []
  GET /api/v1/changes:
    has: [query limit, query state, 'query state []=APPROVED', 'query state []=CLAIMED', 'query state []=DENIED', 'query
        state []=EXPIRED', 'query state []=FAILED', 'query state []=OUTCOME_UNKNOWN', 'query state []=PROPOSED', 'query
        state []=REQUESTED', 'query state []=REVOKED', 'query state []=STALE', 'query state []=SUCCEEDED']
    needs: []
  GET /api/v1/changes/{name}:
    has: [path name]
    needs: [path name]
  GET /api/v1/changes/{name}/history:
    has: [path name]
    needs: [path name]
  GET /api/v1/conversations/{name}/events:
    has: [path name, query after]
    needs: [path name]
  GET /api/v1/evidence/{handle}:
    has: [path handle, query offset]
    needs: [path handle]
  GET /api/v1/halt:
    has: []
    needs: []
  GET /api/v1/openapi.json:
    has: []
    needs: []
  GET /api/v1/whoami:
    has: []
    needs: []
  GET /changes:
    has: []
    needs: []
  GET /changes/{name}:
    has: []
    needs: []
  GET /healthz:
    has: []
    needs: []
  GET /login:
    has: []
    needs: []
  GET /login/callback:
    has: []
    needs: []
  GET /metrics:
    has: []
    needs: []
  GET /readyz:
    has: []
    needs: []
  POST /api/v1/ask:
    has: [cluster, conversation, question]
    needs: [question]
  POST /api/v1/changes:
    has: [action, args, break_glass, reason]
    needs: [action, args, reason]
  POST /api/v1/changes/{name}/decisions:
    has: [digest, path name, reason, verdict, verdict=approve, verdict=deny]
    needs: [digest, path name, reason, verdict]
  POST /api/v1/changes/{name}/revoke:
    has: [path name, reason]
    needs: [path name, reason]
  POST /api/v1/changes/{name}/settle:
    has: [applied, path name, reason]
    needs: [applied, path name, reason]
  POST /api/v1/halt:
    has: [reason]
    needs: [reason]
  POST /api/v1/resume:
    has: [reason]
    needs: [reason]
  POST /api/v1/triage:
    has: [alert, cluster, text]
    needs: [alert]
  POST /changes/{name}/decisions:
    has: []
    needs: []
  POST /changes/{name}/revoke:
    has: []
    needs: []
  POST /changes/{name}/settle:
    has: []
    needs: []
  POST /logout:
    has: []
    needs: []
  POST /mcp:
    has: []
    needs: []
settings:
  agent:
    has: [base_url, call_seconds, fallbacks, max_cost_usd, max_model_calls, max_seconds, max_tokens, max_tool_calls, model,
      prices, prices.NAME.input, prices.NAME.output]
    needs: [prices.NAME.input, prices.NAME.output]
  approvals:
    has: [alertmanager, alertmanager.token, alertmanager.url, clusters, clusters.NAME.preview, clusters.NAME.preview.context,
      clusters.NAME.preview.in_cluster, clusters.NAME.preview.kubeconfig, clusters.NAME.preview.url, clusters.NAME.read,
      clusters.NAME.read.context, clusters.NAME.read.in_cluster, clusters.NAME.read.kubeconfig, clusters.NAME.read.url,
      clusters.NAME.rights, clusters.NAME.rights=cluster, clusters.NAME.rights=policy, clusters.NAME.write, clusters.NAME.write.context,
      clusters.NAME.write.in_cluster, clusters.NAME.write.kubeconfig, clusters.NAME.write.url, enabled, key, poll_seconds,
      solo, split, url, verify_seconds]
    needs: [alertmanager.url]
  audit:
    has: [checkpoint_every, checkpoint_token, checkpoints, push, push.format, push.format=cef, push.format=jsonl, push.format=ocsf,
      push.names, push.token, push.url, signing_key, spool]
    needs: [push.url]
  clusters:
    has: [default, exec_plugins, named, named.NAME.context, named.NAME.impersonate, named.NAME.in_cluster, named.NAME.kubeconfig,
      named.NAME.namespaces, named.NAME.url, named.NAME.users, timeout_seconds]
    needs: []
  identity:
    has: [directory, directory.prefix, directory.refresh_seconds, directory.scim_url, directory.stale_after_seconds, directory.token,
      directory.user_field, directory.user_field=externalId, directory.user_field=id, directory.user_field=userName, oidc,
      oidc.algorithms, 'oidc.algorithms[]=ES256', 'oidc.algorithms[]=ES384', 'oidc.algorithms[]=ES512', 'oidc.algorithms[]=EdDSA',
      'oidc.algorithms[]=PS256', 'oidc.algorithms[]=PS384', 'oidc.algorithms[]=PS512', 'oidc.algorithms[]=RS256', 'oidc.algorithms[]=RS384',
      'oidc.algorithms[]=RS512', oidc.audience, oidc.client_id, oidc.client_secret, oidc.groups_claim, oidc.issuer, oidc.jwks_url,
      oidc.leeway_seconds, oidc.subject_claim, people]
    needs: [directory.scim_url, directory.token, oidc.audience, oidc.issuer]
  knowledge:
    has: [chroma, chroma.path, chroma.token_variable, chroma.url, embedder, embedder.api_version, embedder.batch, embedder.dimensions,
      embedder.key_variable, embedder.model, embedder.price_per_million_tokens, embedder.project, embedder.provider, embedder.provider=azure,
      embedder.provider=bedrock, embedder.provider=local, embedder.provider=none, embedder.provider=ollama, embedder.provider=openai,
      embedder.provider=vertex, embedder.region, embedder.url, folders, sources, 'sources[].exclude', 'sources[].folder',
      'sources[].git', 'sources[].include', 'sources[].kind', 'sources[].kind=iac', 'sources[].kind=runbook', 'sources[].path',
      'sources[].readers', 'sources[].ref', 'sources[].token_variable', use_shipped_runbooks, vectors, vectors=chroma, vectors=exact]
    needs: []
  mcp:
    has: [audience, call_seconds, calls_at_once, calls_per_minute, scopes, toolsets, 'toolsets[]=all', 'toolsets[]=changes',
      'toolsets[]=default', 'toolsets[]=knowledge', 'toolsets[]=kubernetes', 'toolsets[]=logs', 'toolsets[]=metrics']
    needs: []
  mcp_servers:
    has: [servers, servers.NAME.command, servers.NAME.environment, servers.NAME.headers, servers.NAME.timeout_seconds, servers.NAME.tools,
      servers.NAME.tools.NAME.reads, servers.NAME.url]
    needs: [servers.NAME.tools]
  policy:
    has: [bundle, signers]
    needs: []
  serve:
    has: [allowed_hosts, client_ca, host, link_hosts, max_body_bytes, port, public_url, questions_at_once, questions_per_minute,
      session_hours, tls_cert, tls_key]
    needs: []
  store:
    has: [retention_days, url]
    needs: []
tables:
  alembic_version:
    has: [version_num]
    needs: []
  audit:
    has: [at, body, hash, kind, previous, seq]
    needs: []
  change:
    has: [cancelled_by, card, cluster, conversation, digest, expires_at, id, intent, lease_until, namespace, note, outcome,
      owner, plan, proposal, request, requested_at, state]
    needs: []
  change_event:
    has: [at, change, event, id, note, principal, state]
    needs: []
  change_step:
    has: [at, change, key, note, state]
    needs: []
  cursor:
    has: [at, error, name, seq]
    needs: []
  decision:
    has: [body, change, digest, id, principal, signature]
    needs: []
  evidence:
    has: [body, full_text, handle, id, principal, taken_at, tool]
    needs: []
  execution:
    has: [at, change, cluster, digest]
    needs: []
  halt:
    has: [at, id, lifted_at, lifted_by, principal, reason]
    needs: []
  hold:
    has: [at, id, placed_by, reason, released_at, subject]
    needs: []
  job:
    has: [attempts, due_at, error, every_seconds, leased_until, name, owner, payload]
    needs: []
  noted:
    has: [name, value]
    needs: []
  outbox:
    has: [at, conversation, event, id]
    needs: []
  person:
    has: [principal, pseudonym]
    needs: []
  policy_version:
    has: [at, body, digest, id]
    needs: []
  spending:
    has: [day, model_tokens, principal, questions]
    needs: []
  token:
    has: [created_at, expires_at, hash, id, kind, principal, revoked_at, scopes]
    needs: []
  turn:
    has: [answer, at, conversation, id, origins, principal, question]
    needs: []
tools:
  diagnose:
    has: [alert, alert.annotations, alert.description, alert.labels, alert.name, alert.others, 'alert.others[].annotations',
      'alert.others[].description', 'alert.others[].labels', 'alert.others[].name', 'alert.others[].starts_at', 'alert.others[].status',
      'alert.others[].summary', alert.starts_at, alert.status, alert.summary, cluster, kind, name, namespace, since_minutes]
    needs: []
  iac_drift:
    has: [beside, cluster, kind, name, namespace, path]
    needs: []
  iac_history:
    has: [end_line, limit, path, query, start_line]
    needs: []
  iac_owner:
    has: [cluster, kind, name, namespace]
    needs: [kind, name]
  iac_references:
    has: [kind, kind=, kind=alert, kind=configmap, kind=file, kind=image, kind=local, kind=module, kind=output, kind=resource,
      kind=secret, kind=serviceaccount, kind=value, kind=variable, name, wanted, wanted=, wanted=does, wanted=set, wanted=used,
      where]
    needs: [name]
  iac_search:
    has: [limit, query]
    needs: [query]
  kubernetes_events:
    has: [cluster, kind, limit, name, namespace, warnings_only]
    needs: []
  kubernetes_facts:
    has: [cluster, kind, name, namespace, parts, 'parts[]=pods', 'parts[]=rollouts', saying]
    needs: [name]
  kubernetes_get:
    has: [cluster, kind, name, namespace]
    needs: [kind, name]
  kubernetes_kinds:
    has: [cluster]
    needs: []
  kubernetes_list:
    has: [cluster, fields, kind, labels, limit, names_only, namespace]
    needs: [kind]
  kubernetes_query:
    has: [cluster, descending, group_by, kind, labels, limit, namespace, only_count, order_by, where, 'where[].attribute',
      'where[].operator', 'where[].operator=any of', 'where[].operator=at least', 'where[].operator=at most', 'where[].operator=has',
      'where[].operator=is', 'where[].operator=is not', 'where[].operator=lacks', 'where[].operator=none of', 'where[].value']
    needs: [kind, 'where[].attribute']
  kubernetes_summary:
    has: [cluster, namespace]
    needs: []
  kubernetes_uses:
    has: [by, by=pods, by=workloads, cluster, kind, kind=configmap, kind=persistentvolumeclaim, kind=secret, kind=serviceaccount,
      name, namespace]
    needs: [kind, name]
  log_search:
    has: [level, limit, namespace, service, since_minutes, text, workload]
    needs: []
  monitors_list:
    has: [contains, state]
    needs: []
  pod_logs:
    has: [cluster, container, contains, namespace, pod, previous, since_minutes, tail]
    needs: [namespace, pod]
  recent_changes:
    has: [cluster, minutes, namespace, what, 'what[]=creation', 'what[]=edit', 'what[]=node', 'what[]=rollout', 'what[]=scaling']
    needs: []
  rollout_history:
    has: [cluster, kind, name, namespace]
    needs: [name]
  runbook_read:
    has: [end_line, path, start_line]
    needs: [path]
  runbook_search:
    has: [limit, query]
    needs: [query]
