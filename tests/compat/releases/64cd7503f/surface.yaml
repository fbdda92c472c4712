actions:
  annotate:
    has: [annotations, bound_to, cluster, kind, kind=CronJob, kind=DaemonSet, kind=Deployment, kind=HorizontalPodAutoscaler,
      kind=Node, kind=Pod, kind=StatefulSet, name, namespace, until]
    needs: [annotations, cluster, kind, name]
  argocd-sync:
    has: [bound_to, cluster, name, namespace, prune, revision, revisions, until]
    needs: [cluster, name, namespace]
  cordon:
    has: [bound_to, cluster, name, until]
    needs: [cluster, name]
  create-object:
    has: [bound_to, cluster, fields, kind, name, namespace, until, version]
    needs: [cluster, kind, name, namespace]
  cronjob-resume:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  cronjob-run:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  cronjob-suspend:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  delete-job:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  delete-object:
    has: [bound_to, cluster, kind, name, namespace, until]
    needs: [cluster, kind, name, namespace]
  delete-pod:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  drain:
    has: [bound_to, cluster, empty_dirs, name, patience, until]
    needs: [cluster, name]
  end-change:
    has: [bound_to, change, cluster, namespaces, until]
    needs: [change, cluster]
  evict-pod:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  flux-reconcile:
    has: [bound_to, cluster, kind, kind=GitRepository, kind=HelmRelease, kind=HelmRepository, kind=Kustomization, kind=OCIRepository,
      name, namespace, requested_at, until]
    needs: [cluster, kind, name, namespace]
  gitops-pause:
    has: [bound_to, cluster, kind, kind=Application, kind=HelmRelease, kind=Kustomization, name, namespace, until]
    needs: [cluster, kind, name, namespace]
  gitops-resume:
    has: [automated, bound_to, cluster, kind, kind=Application, kind=HelmRelease, kind=Kustomization, name, namespace, until]
    needs: [cluster, kind, name, namespace]
  hpa-limits:
    has: [bound_to, cluster, max_replicas, min_replicas, name, namespace, until]
    needs: [cluster, name, namespace]
  keep-change:
    has: [bound_to, change, cluster, namespaces, until]
    needs: [change, cluster]
  label:
    has: [bound_to, cluster, kind, kind=CronJob, kind=DaemonSet, kind=Deployment, kind=HorizontalPodAutoscaler, kind=Node,
      kind=Pod, kind=StatefulSet, labels, name, namespace, until]
    needs: [cluster, kind, labels, name]
  patch-object:
    has: [bound_to, cluster, fields, kind, name, namespace, replace_text, 'replace_text[].field', 'replace_text[].new',
      'replace_text[].old', until]
    needs: [cluster, kind, name, namespace, 'replace_text[].field', 'replace_text[].new', 'replace_text[].old']
  pull-request:
    has: [arguments, bound_to, cause, change, change=hpa-limits, change=rollout-undo, change=scale, change=set-image, change=set-resources,
      cluster, evidence, 'evidence[].origin', 'evidence[].text', until]
    needs: [arguments, change, cluster, 'evidence[].origin', 'evidence[].text']
  pull-request-draft:
    has: [bound_to, cluster, draft, draft.base_commit, draft.files, 'draft.files[].after_sha256', 'draft.files[].before_sha256',
      'draft.files[].hunks', 'draft.files[].hunks[].end', 'draft.files[].hunks[].start', 'draft.files[].hunks[].text', 'draft.files[].mode',
      'draft.files[].mode=100644', 'draft.files[].mode=100755', 'draft.files[].path', draft.repository, draft.reverts, draft.reverts.base,
      draft.reverts.head, environments, namespace, origins, replaces, source_files, 'source_files[].clone', 'source_files[].exclude',
      'source_files[].folder', 'source_files[].include', title, until]
    needs: [cluster, draft, draft.files, 'draft.files[].hunks[].end', 'draft.files[].hunks[].start', 'draft.files[].hunks[].text',
      'draft.files[].path', draft.repository, draft.reverts.base, draft.reverts.head, title]
  pull-request-page:
    has: [bound_to, cluster, kind, kind=postmortem, kind=runbook, name, text, until]
    needs: [cluster, kind, name, text]
  pull-request-undo:
    has: [arguments, base, bound_to, cause, change, change=hpa-limits, change=rollout-undo, change=scale, change=set-image,
      change=set-resources, cluster, evidence, 'evidence[].origin', 'evidence[].text', proposal, repository, until]
    needs: [arguments, base, change, cluster, 'evidence[].origin', 'evidence[].text', proposal, repository]
  rerun-job:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  restart-statefulset-pod:
    has: [bound_to, cluster, name, namespace, ordinal, until]
    needs: [cluster, name, namespace, ordinal]
  restore-version:
    has: [bound_to, cluster, content, keys, kind, kind=ConfigMap, kind=CronJob, kind=DaemonSet, kind=Deployment, kind=Service,
      kind=StatefulSet, name, namespace, until, version]
    needs: [cluster, kind, name, namespace, version]
  rollout-pause:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  rollout-restart:
    has: [bound_to, cluster, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, name, namespace, restarted_at, until]
    needs: [cluster, kind, name, namespace]
  rollout-resume:
    has: [bound_to, cluster, name, namespace, until]
    needs: [cluster, name, namespace]
  rollout-undo:
    has: [bound_to, cluster, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, name, namespace, revision, until]
    needs: [cluster, kind, name, namespace, revision]
  run-task:
    has: [bound_to, cluster, namespace, parameters, seen_at, seen_target, seen_target.declaration, seen_target.field_digest,
      seen_target.field_digest.digest, seen_target.field_digest.has_shared_key, seen_target.field_digest.secret_key, seen_target.fields,
      seen_target.source_address, task, until]
    needs: [cluster, namespace, seen_target.declaration, seen_target.field_digest.digest, seen_target.field_digest.has_shared_key,
      seen_target.field_digest.secret_key, seen_target.fields, task]
  scale:
    has: [bound_to, cluster, kind, kind=Deployment, kind=StatefulSet, name, namespace, replicas, until]
    needs: [cluster, kind, name, namespace, replicas]
  set-image:
    has: [bound_to, cluster, container, image, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, name, namespace,
      until]
    needs: [cluster, container, image, kind, name, namespace]
  set-resources:
    has: [bound_to, cluster, container, kind, kind=DaemonSet, kind=Deployment, kind=StatefulSet, limits, name, namespace,
      requests, until]
    needs: [cluster, container, kind, name, namespace]
  silence:
    has: [bound_to, cluster, comment, ends_at, matchers, 'matchers[].is_equal', 'matchers[].is_regex', 'matchers[].name',
      'matchers[].value', minutes, starts_at, until]
    needs: [cluster, comment, matchers, 'matchers[].name', 'matchers[].value']
  silence-expire:
    has: [bound_to, cluster, id, proposal, until]
    needs: [cluster]
  steps:
    has: [bound_to, cluster, steps, 'steps[].action', 'steps[].args', until]
    needs: [cluster, steps, 'steps[].action', 'steps[].args']
  uncordon:
    has: [bound_to, cluster, name, until]
    needs: [cluster, name]
commands:
  interlock:
    has: [--version, -V]
    needs: []
  interlock approvals:
    has: [--config VALUE, --host VALUE, --port VALUE]
    needs: []
  interlock approve:
    has: [--as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo, --digest VALUE,
      --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE, argument 1]
    needs: [argument 1]
  interlock ask:
    has: [--chart, --cluster VALUE, --cluster-url VALUE, --config VALUE, --continue, --csv VALUE, --demo, --full, --input
        VALUE, --json, --knowledge VALUE, --model VALUE, --no-chart, --patch, --replay VALUE, --reset-demo, argument 1 and
        more]
    needs: []
  interlock audit:
    has: []
    needs: []
  interlock audit checkpoint:
    has: [--config VALUE, --demo, --reset-demo]
    needs: []
  interlock audit export:
    has: [--config VALUE, --demo, --format VALUE, --format VALUE=cef, --format VALUE=jsonl, --format VALUE=ocsf, --names,
      --output VALUE, --reset-demo, --since VALUE, -o VALUE]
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
    has: [--config VALUE, --demo, --reset-demo, argument 1]
    needs: [argument 1]
  interlock audit tail:
    has: [--config VALUE, --demo, --json, --reset-demo, -n VALUE]
    needs: []
  interlock audit verify:
    has: [--config VALUE, --demo, --json, --public-key VALUE, --reset-demo, argument 1]
    needs: []
  interlock changes:
    has: [--all, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --namespace VALUE, --replay VALUE,
      --reset-demo, --since VALUE, -n VALUE, argument 1]
    needs: []
  interlock chat:
    has: [--cluster VALUE, --cluster-url VALUE, --config VALUE, --continue, --demo, --knowledge VALUE, --model VALUE, --replay
        VALUE, --reset-demo]
    needs: []
  interlock compare:
    has: [--at VALUE, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --namespace VALUE, --replay
        VALUE, --reset-demo, --since VALUE, -n VALUE, argument 1]
    needs: []
  interlock completion:
    has: [argument 1, argument 1=bash, argument 1=fish, argument 1=zsh]
    needs: [argument 1]
  interlock config:
    has: []
    needs: []
  interlock config add:
    has: [--config VALUE, argument 1, argument 2 and more]
    needs: [argument 1, argument 2 and more]
  interlock config check:
    has: [--config VALUE]
    needs: []
  interlock config show:
    has: [--config VALUE, --json]
    needs: []
  interlock config trust:
    has: [--revoke, argument 1]
    needs: []
  interlock demo:
    has: [--full, --model VALUE]
    needs: []
  interlock deny:
    has: [--as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo, --digest VALUE,
      --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE, argument 1]
    needs: [argument 1]
  interlock dependencies:
    has: [--at VALUE, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --namespace VALUE, --replay
        VALUE, --reset-demo, --since VALUE, -n VALUE, argument 1]
    needs: []
  interlock doctor:
    has: [--cluster-url VALUE, --config VALUE, --dismiss-notes, --investigate, --json, --knowledge VALUE, --replay VALUE,
      --report VALUE, --since VALUE, --test-alert]
    needs: []
  interlock drift:
    has: [--beside, --cluster VALUE, --cluster-url VALUE, --config VALUE, --exit-code, --file VALUE, --json, --namespace
        VALUE, --release VALUE, --replay VALUE, --values VALUE, -f VALUE, -n VALUE, argument 1]
    needs: []
  interlock feedback:
    has: []
    needs: []
  interlock feedback case:
    has: [--cluster-url VALUE, --config VALUE, --knowledge VALUE, --namespace VALUE, --need VALUE, --replay VALUE, -n VALUE,
      argument 1, argument 2]
    needs: [argument 1, argument 2]
  interlock feedback down:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, argument 1 and more]
    needs: []
  interlock feedback list:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --limit VALUE, --rating VALUE, --rating VALUE=down,
      --rating VALUE=up, --replay VALUE]
    needs: []
  interlock feedback up:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, argument 1 and more]
    needs: []
  interlock halt:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo,
      --token-file VALUE]
    needs: [--reason VALUE]
  interlock help:
    has: [--all, -a, argument 1 and more]
    needs: []
  interlock history:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, --reset-demo,
      argument 1]
    needs: []
  interlock incidents:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, --reset-demo,
      --state VALUE, --state VALUE=firing, --state VALUE=resolved]
    needs: []
  interlock incidents fixed:
    has: [--cluster-url VALUE, --config VALUE, --demo, --knowledge VALUE, --replay VALUE, --reset-demo, argument 1, argument
        2]
    needs: [argument 1, argument 2]
  interlock incidents show:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --replay VALUE, --reset-demo, argument
        1]
    needs: [argument 1]
  interlock index:
    has: []
    needs: []
  interlock index build:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE, --yes]
    needs: []
  interlock index fetch-model:
    has: [--cache-dir VALUE, --folder VALUE]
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
  interlock init:
    has: [--account VALUE, --alert-audience VALUE, --alert-channel VALUE, --alert-channel-public, --approvers VALUE, --askers
        VALUE, --build, --ca VALUE, --cert-manager VALUE, --edits, --follow-merges VALUE, --force, --forge VALUE, --forge
        VALUE=gitea, --forge VALUE=github, --forge VALUE=gitlab, --gitops-pause, --helm-rollback VALUE, --image VALUE, --image-prefix
        VALUE, --issuer VALUE, --knowledge VALUE, --login VALUE, --loki VALUE, --mirror VALUE, --model VALUE, --model-url
        VALUE, --namespace VALUE, --not-production VALUE, --output VALUE, --pilot VALUE, --postgres VALUE, --postgres-admin
        VALUE, --registry VALUE, --rerun-jobs, --slack, --tasks VALUE, --team VALUE, --tenant VALUE, --terraform, --tls-secret
        VALUE, --workspaces VALUE, --yes, -n VALUE, -y]
    needs: []
  interlock logs:
    has: [--cluster-url VALUE, --config VALUE, --demo, --end VALUE, --follow, --grep VALUE, --json, --knowledge VALUE, --label
        VALUE, --level VALUE, --limit VALUE, --namespace VALUE, --patterns, --query VALUE, --replay VALUE, --reset-demo,
      --since VALUE, --source VALUE, --timestamps, -f, -l VALUE, -n VALUE, -t, argument 1, argument 2 and more]
    needs: []
  interlock manual:
    has: [argument 1]
    needs: []
  interlock mcp:
    has: [--cluster-url VALUE, --config VALUE, --demo, --knowledge VALUE, --model VALUE, --replay VALUE, --require-trust,
      --reset-demo, --toolset VALUE, --toolset VALUE=all, --toolset VALUE=changes, --toolset VALUE=default, --toolset VALUE=feedback,
      --toolset VALUE=knowledge, --toolset VALUE=kubernetes, --toolset VALUE=logs, --toolset VALUE=metrics, --toolset VALUE=platforms,
      --toolset VALUE=team, --toolset VALUE=telemetry]
    needs: []
  interlock mcp install:
    has: [--client VALUE, --client VALUE=claude, --client VALUE=codex, --client VALUE=cursor, --client VALUE=gemini, --client
        VALUE=vscode, --client VALUE=zed, --client-id VALUE, --cluster-url VALUE, --config VALUE, --demo, --knowledge VALUE,
      --model VALUE, --plugin VALUE, --replay VALUE, --reset-demo, --token, --toolset VALUE, --toolset VALUE=all, --toolset
        VALUE=changes, --toolset VALUE=default, --toolset VALUE=feedback, --toolset VALUE=knowledge, --toolset VALUE=kubernetes,
      --toolset VALUE=logs, --toolset VALUE=metrics, --toolset VALUE=platforms, --toolset VALUE=team, --toolset VALUE=telemetry,
      --url VALUE, --wsl]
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
  interlock metrics:
    has: []
    needs: []
  interlock metrics alerts:
    has: [--cluster VALUE, --config VALUE, --contains VALUE, --json, --namespace VALUE, --replay VALUE, --source VALUE,
      -n VALUE]
    needs: []
  interlock metrics cost:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics cpu:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics disk:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics error-rate:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics find:
    has: [--cluster VALUE, --config VALUE, --json, --replay VALUE, --source VALUE, argument 1 and more]
    needs: []
  interlock metrics gpu:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics gpu-errors:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics gpu-memory:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics latency:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics memory:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics query:
    has: [--cluster VALUE, --config VALUE, --json, --replay VALUE, --since VALUE, --source VALUE, --step VALUE, --svg VALUE,
      argument 1]
    needs: [argument 1]
  interlock metrics queue:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics restarts:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics targets:
    has: [--all, --cluster VALUE, --config VALUE, --json, --replay VALUE, --source VALUE]
    needs: []
  interlock metrics throttling:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics tokens:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock metrics traffic:
    has: [--cluster VALUE, --config VALUE, --json, --namespace VALUE, --replay VALUE, --since VALUE, --source VALUE, --svg
        VALUE, -n VALUE, argument 1]
    needs: []
  interlock notes:
    has: []
    needs: []
  interlock notes add:
    has: [--cluster VALUE, --cluster-url VALUE, --config VALUE, --days VALUE, --demo, --knowledge VALUE, --replay VALUE,
      --reset-demo, --subject VALUE, argument 1 and more]
    needs: [argument 1 and more]
  interlock notes confirm:
    has: [--cluster-url VALUE, --config VALUE, --demo, --knowledge VALUE, --replay VALUE, --reset-demo, argument 1]
    needs: []
  interlock notes delete:
    has: [--cluster-url VALUE, --config VALUE, --demo, --knowledge VALUE, --replay VALUE, --reset-demo, argument 1]
    needs: [argument 1]
  interlock notes edit:
    has: [--cluster-url VALUE, --config VALUE, --days VALUE, --demo, --knowledge VALUE, --replay VALUE, --reset-demo, --subject
        VALUE, argument 1, argument 2 and more]
    needs: [argument 1]
  interlock notes list:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, --reset-demo,
      argument 1 and more]
    needs: []
  interlock owner:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --namespace VALUE, --replay VALUE, --reset-demo,
      -n VALUE, argument 1]
    needs: [argument 1]
  interlock planner:
    has: [--config VALUE, --host VALUE, --port VALUE]
    needs: []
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
      argument 2=breakGlass, argument 2=connect, argument 2=decide, argument 2=read, argument 2=request, argument 2=send]
    needs: [argument 1, argument 2]
  interlock policy from-access:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock policy sign:
    has: [--as VALUE, --config VALUE, --key VALUE, --replaces VALUE, argument 1]
    needs: [--as VALUE, --key VALUE]
  interlock policy test:
    has: [--config VALUE, argument 1]
    needs: []
  interlock postmortem:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --replay VALUE, --reset-demo, argument
        1]
    needs: [argument 1]
  interlock proposals:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, --reset-demo,
      --state VALUE, --state VALUE=APPROVED, --state VALUE=CLAIMED, --state VALUE=DENIED, --state VALUE=EXPIRED, --state
        VALUE=FAILED, --state VALUE=OUTCOME_UNKNOWN, --state VALUE=PROPOSED, --state VALUE=REQUESTED, --state VALUE=REVOKED,
      --state VALUE=STALE, --state VALUE=SUCCEEDED, --unreviewed]
    needs: []
  interlock proposals approve:
    has: [--as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo, --digest VALUE,
      --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE, argument 1]
    needs: [argument 1]
  interlock proposals cancel:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo,
      --token-file VALUE, argument 1]
    needs: [--reason VALUE, argument 1]
  interlock proposals deny:
    has: [--as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo, --digest VALUE,
      --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE, argument 1]
    needs: [argument 1]
  interlock proposals history:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --limit VALUE, --replay VALUE, --reset-demo,
      argument 1]
    needs: []
  interlock proposals review:
    has: [--agree, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --object, --reason VALUE, --replay
        VALUE, --reset-demo, --token-file VALUE, argument 1]
    needs: [--reason VALUE, argument 1]
  interlock proposals settle:
    has: [--applied, --as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo,
      --json, --knowledge VALUE, --not-applied, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE, argument
        1]
    needs: [--applied, --reason VALUE, argument 1]
  interlock proposals show:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --replay VALUE, --reset-demo, argument
        1]
    needs: [argument 1]
  interlock providers:
    has: [--config VALUE, --registry VALUE]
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
  interlock replay list:
    has: []
    needs: []
  interlock replay record:
    has: [--cluster VALUE, --cluster-url VALUE, --config VALUE, --logs VALUE, --logs VALUE=all, --logs VALUE=none, --logs
        VALUE=troubled, --logs VALUE=workloads, --namespace VALUE, --platforms, --resume, -n VALUE, argument 1]
    needs: [argument 1]
  interlock replay serve:
    has: [--port VALUE, argument 1]
    needs: [argument 1]
  interlock request:
    has: [--arg VALUE, --break-glass, --cause VALUE, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE,
      --pull-request, --reason VALUE, --replay VALUE, --reset-demo, --runbook VALUE, --token-file VALUE, argument 1]
    needs: [--reason VALUE, argument 1]
  interlock resume:
    has: [--as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge
        VALUE, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE]
    needs: [--reason VALUE]
  interlock review:
    has: [--accept VALUE, --advice, --advice-cache VALUE, --base VALUE, --cluster VALUE, --cluster-url VALUE, --code VALUE,
      --code-only, --config VALUE, --demo, --fail-on VALUE, --json, --knowledge VALUE, --markdown, --model VALUE, --pull-request
        VALUE, --rendered VALUE, --replay VALUE, --repository VALUE, --reset-demo, --rules VALUE, --work-tree, --workspace
        VALUE, argument 1]
    needs: []
  interlock revoke:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --reason VALUE, --replay VALUE, --reset-demo,
      --token-file VALUE, argument 1]
    needs: [--reason VALUE, argument 1]
  interlock runbooks:
    has: []
    needs: []
  interlock runbooks draft:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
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
    has: [--batch VALUE, --cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --replay VALUE, --reset-demo,
      -k VALUE, argument 1]
    needs: []
  interlock serve:
    has: [--cluster-url VALUE, --config VALUE, --demo, --host VALUE, --knowledge VALUE, --model VALUE, --new-token, --open,
      --port VALUE, --replay VALUE, --reset-demo]
    needs: []
  interlock settle:
    has: [--applied, --as VALUE, --as VALUE=approver, --as VALUE=requester, --cluster-url VALUE, --config VALUE, --demo,
      --json, --knowledge VALUE, --not-applied, --reason VALUE, --replay VALUE, --reset-demo, --token-file VALUE, argument
        1]
    needs: [--applied, --reason VALUE, argument 1]
  interlock show:
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --replay VALUE, --reset-demo, argument
        1]
    needs: [argument 1]
  interlock slack:
    has: [--cluster-url VALUE, --config VALUE, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock slack manifest:
    has: [--url VALUE]
    needs: []
  interlock sql:
    has: [--cluster-url VALUE, --config VALUE, --csv, --demo, --input VALUE, --json, --knowledge VALUE, --replay VALUE,
      --reset-demo, argument 1]
    needs: []
  interlock store:
    has: []
    needs: []
  interlock store backup:
    has: [--config VALUE, --keep VALUE, argument 1]
    needs: [argument 1]
  interlock store expire:
    has: [--config VALUE, --days VALUE]
    needs: []
  interlock store migrate:
    has: [--admin VALUE, --config VALUE, --roles, --wait VALUE]
    needs: []
  interlock store move:
    has: [--config VALUE]
    needs: []
  interlock store redact:
    has: [--config VALUE]
    needs: []
  interlock store restore:
    has: [--config VALUE, argument 1]
    needs: [argument 1]
  interlock tasks:
    has: []
    needs: []
  interlock tasks list:
    has: [--config VALUE]
    needs: []
  interlock tasks manifests:
    has: [--account VALUE, --cluster VALUE, --config VALUE, --namespace VALUE]
    needs: []
  interlock token:
    has: []
    needs: []
  interlock token create:
    has: [--config VALUE, --days VALUE, --person, --scope VALUE, --scope VALUE=alerts, --scope VALUE=metrics, --scope VALUE=plans,
      --scope VALUE=read, --scope VALUE=request, argument 1]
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
    has: [--cluster-url VALUE, --config VALUE, --demo, --json, --knowledge VALUE, --replay VALUE, --reset-demo, argument
        1, argument 2 and more]
    needs: [argument 1]
  interlock tools list:
    has: [--json]
    needs: []
  interlock triage:
    has: [--chart, --cluster VALUE, --cluster-url VALUE, --config VALUE, --demo, --full, --json, --knowledge VALUE, --model
        VALUE, --no-chart, --pick VALUE, --replay VALUE, --reset-demo, argument 1]
    needs: []
  interlock values:
    has: [--cluster-url VALUE, --config VALUE, --demo, --diff, --environment VALUE, --json, --knowledge VALUE, --live-cluster
        VALUE, --offset VALUE, --replay VALUE, --reset-demo, --where VALUE, -e VALUE, argument 1]
    needs: []
  interlock watch:
    has: []
    needs: []
  interlock watch list:
    has: [--cluster-url VALUE, --config VALUE, --json, --knowledge VALUE, --replay VALUE]
    needs: []
  interlock watch stop:
    has: [--cluster-url VALUE, --config VALUE, --knowledge VALUE, --replay VALUE, argument 1]
    needs: [argument 1]
  interlock watch until:
    has: [--cluster-url VALUE, --config VALUE, --every VALUE, --knowledge VALUE, --namespace VALUE, --replay VALUE, --timeout
        VALUE, -n VALUE, argument 1, argument 1=failing, argument 1=finished, argument 1=healthy, argument 1=restarted,
      argument 1=rolled-out, argument 2]
    needs: [argument 1, argument 2]
environment:
  INTERLOCK_AGENT__ADVICE:
    has: []
    needs: []
  INTERLOCK_AGENT__ALERT_RESERVE_SHARE:
    has: []
    needs: []
  INTERLOCK_AGENT__BASE_URL:
    has: []
    needs: []
  INTERLOCK_AGENT__CALL_SECONDS:
    has: []
    needs: []
  INTERLOCK_AGENT__CHECK_MODEL:
    has: []
    needs: []
  INTERLOCK_AGENT__CONTEXT_SECONDS:
    has: []
    needs: []
  INTERLOCK_AGENT__CONTEXT_TOKENS:
    has: []
    needs: []
  INTERLOCK_AGENT__DAILY_BUDGET_USD:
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
  INTERLOCK_AGENT__MODELS:
    has: []
    needs: []
  INTERLOCK_AGENT__PRICES:
    has: []
    needs: []
  INTERLOCK_AGENT__QUESTIONS_WAITING:
    has: []
    needs: []
  INTERLOCK_AGENT__READ_PICTURES:
    has: []
    needs: []
  INTERLOCK_AGENT__REPAIR:
    has: []
    needs: []
  INTERLOCK_AGENT__RETRIES:
    has: []
    needs: []
  INTERLOCK_AGENT__SOURCE_SECONDS:
    has: []
    needs: []
  INTERLOCK_ALERTS__AUDIENCES:
    has: []
    needs: []
  INTERLOCK_ALERTS__CHANNEL:
    has: []
    needs: []
  INTERLOCK_ALERTS__GROUP_BY:
    has: []
    needs: []
  INTERLOCK_ALERTS__GROUP_BY_CAUSE:
    has: []
    needs: []
  INTERLOCK_ALERTS__MAPPINGS:
    has: []
    needs: []
  INTERLOCK_ALERTS__PAGERDUTY:
    has: []
    needs: []
  INTERLOCK_ALERTS__PRINCIPAL:
    has: []
    needs: []
  INTERLOCK_ALERTS__RULES:
    has: []
    needs: []
  INTERLOCK_ALERTS__TRIAGES_PER_HOUR:
    has: []
    needs: []
  INTERLOCK_APPROVALS__ALERTMANAGER:
    has: []
    needs: []
  INTERLOCK_APPROVALS__CLUSTERS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__EDITS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__ENABLED:
    has: []
    needs: []
  INTERLOCK_APPROVALS__FORGES:
    has: []
    needs: []
  INTERLOCK_APPROVALS__KEY:
    has: []
    needs: []
  INTERLOCK_APPROVALS__POLL_SECONDS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__RELIEF_SECONDS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__SOLO:
    has: []
    needs: []
  INTERLOCK_APPROVALS__SPLIT:
    has: []
    needs: []
  INTERLOCK_APPROVALS__STABLE_SECONDS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__STEPS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__TASKS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__TASK_IMAGE:
    has: []
    needs: []
  INTERLOCK_APPROVALS__URL:
    has: []
    needs: []
  INTERLOCK_APPROVALS__VERIFY_SECONDS:
    has: []
    needs: []
  INTERLOCK_APPROVALS__WATCH_SECONDS:
    has: []
    needs: []
  INTERLOCK_AUDIT__CA_FILE:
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
  INTERLOCK_AUDIT__PROXY:
    has: []
    needs: []
  INTERLOCK_AUDIT__PUSH:
    has: []
    needs: []
  INTERLOCK_AUDIT__SHOW_QUESTIONS:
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
  INTERLOCK_CA_FILE:
    has: []
    needs: []
  INTERLOCK_CLOUD__SOURCES:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__CACHE:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__DEFAULT:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__EXEC_PLUGINS:
    has: []
    needs: []
  INTERLOCK_CLUSTERS__FLEET_SECONDS:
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
  INTERLOCK_CONNECTORS__SOURCES:
    has: []
    needs: []
  INTERLOCK_DATABASES__SOURCES:
    has: []
    needs: []
  INTERLOCK_GRAFANA__SOURCES:
    has: []
    needs: []
  INTERLOCK_HISTORY__CLUSTERS:
    has: []
    needs: []
  INTERLOCK_HISTORY__CUSTOM_RESOURCES:
    has: []
    needs: []
  INTERLOCK_HISTORY__ENABLED:
    has: []
    needs: []
  INTERLOCK_HISTORY__LOG_LINES:
    has: []
    needs: []
  INTERLOCK_HISTORY__LOG_SAMPLES_PER_MINUTE:
    has: []
    needs: []
  INTERLOCK_HISTORY__MAX_DAYS:
    has: []
    needs: []
  INTERLOCK_HISTORY__MAX_MEGABYTES:
    has: []
    needs: []
  INTERLOCK_HISTORY__NAMESPACES:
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
  INTERLOCK_IDENTITY__TOKENS:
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
  INTERLOCK_KNOWLEDGE__GIT_REFRESH_SECONDS:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__MODEL_DIR:
    has: []
    needs: []
  INTERLOCK_KNOWLEDGE__READER_REFRESH_SECONDS:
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
  INTERLOCK_LANDLOCK_MAX_VERSION:
    has: []
    needs: []
  INTERLOCK_LOGS__SOURCES:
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
  INTERLOCK_MCP__MAX_RESULT_BYTES:
    has: []
    needs: []
  INTERLOCK_MCP__SCOPES:
    has: []
    needs: []
  INTERLOCK_MCP__STATELESS:
    has: []
    needs: []
  INTERLOCK_MCP__TOOLSETS:
    has: []
    needs: []
  INTERLOCK_MCP__WORKSPACE:
    has: []
    needs: []
  INTERLOCK_METRICS__ALERTMANAGERS:
    has: []
    needs: []
  INTERLOCK_METRICS__SOURCES:
    has: []
    needs: []
  INTERLOCK_MODEL:
    has: []
    needs: []
  INTERLOCK_PLATFORMS__ALIAS_SECONDS:
    has: []
    needs: []
  INTERLOCK_PLATFORMS__SOURCES:
    has: []
    needs: []
  INTERLOCK_POLICY__ACCESS:
    has: []
    needs: []
  INTERLOCK_POLICY__BUNDLE:
    has: []
    needs: []
  INTERLOCK_POLICY__CHANGES:
    has: []
    needs: []
  INTERLOCK_POLICY__SIGNERS:
    has: []
    needs: []
  INTERLOCK_QUEUES__SOURCES:
    has: []
    needs: []
  INTERLOCK_REDACTION__UNREDACTED_SEARCH:
    has: []
    needs: []
  INTERLOCK_REDACTION__WORD_SEARCH:
    has: []
    needs: []
  INTERLOCK_REGISTRIES__SOURCES:
    has: []
    needs: []
  INTERLOCK_RENDERING__CLUSTERS:
    has: []
    needs: []
  INTERLOCK_RENDERING__DEPLOYED:
    has: []
    needs: []
  INTERLOCK_RENDERING__ENVIRONMENTS:
    has: []
    needs: []
  INTERLOCK_RENDERING__NOT_DEPLOYED:
    has: []
    needs: []
  INTERLOCK_RENDERING__RELEASES:
    has: []
    needs: []
  INTERLOCK_RENDERING__ROOTS:
    has: []
    needs: []
  INTERLOCK_RENDERING__VARIABLES:
    has: []
    needs: []
  INTERLOCK_RENDER_MEMORY_MB:
    has: []
    needs: []
  INTERLOCK_SERVE__ADVICE_URL:
    has: []
    needs: []
  INTERLOCK_SERVE__ALLOWED_HOSTS:
    has: []
    needs: []
  INTERLOCK_SERVE__CLIENT_CA:
    has: []
    needs: []
  INTERLOCK_SERVE__DRAIN_SECONDS:
    has: []
    needs: []
  INTERLOCK_SERVE__HOST:
    has: []
    needs: []
  INTERLOCK_SERVE__LINKS:
    has: []
    needs: []
  INTERLOCK_SERVE__LINK_HOSTS:
    has: []
    needs: []
  INTERLOCK_SERVE__LOG_FORMAT:
    has: []
    needs: []
  INTERLOCK_SERVE__LOG_LEVEL:
    has: []
    needs: []
  INTERLOCK_SERVE__MAX_BODY_BYTES:
    has: []
    needs: []
  INTERLOCK_SERVE__PLAIN_HTTP:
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
  INTERLOCK_SERVE__SESSION_KEY:
    has: []
    needs: []
  INTERLOCK_SERVE__TLS_CERT:
    has: []
    needs: []
  INTERLOCK_SERVE__TLS_KEY:
    has: []
    needs: []
  INTERLOCK_SERVE__TRACES:
    has: []
    needs: []
  INTERLOCK_SHARED:
    has: []
    needs: []
  INTERLOCK_SLACK__API_URL:
    has: []
    needs: []
  INTERLOCK_SLACK__APPROVERS_ASKED:
    has: []
    needs: []
  INTERLOCK_SLACK__APP_TOKEN:
    has: []
    needs: []
  INTERLOCK_SLACK__BOT_TOKEN:
    has: []
    needs: []
  INTERLOCK_SLACK__CHANNELS:
    has: []
    needs: []
  INTERLOCK_SLACK__HEAR_REPLIES:
    has: []
    needs: []
  INTERLOCK_SLACK__MERGE_WATCH_SECONDS:
    has: []
    needs: []
  INTERLOCK_SLACK__QUESTIONS_AT_ONCE:
    has: []
    needs: []
  INTERLOCK_SLACK__ROTATION:
    has: []
    needs: []
  INTERLOCK_SLACK__SIGNING_SECRET:
    has: []
    needs: []
  INTERLOCK_SLACK__WATCHES_PER_PERSON:
    has: []
    needs: []
  INTERLOCK_SLACK__WORKSPACES:
    has: []
    needs: []
  INTERLOCK_STATE_DIR:
    has: []
    needs: []
  INTERLOCK_STORE_URL:
    has: []
    needs: []
  INTERLOCK_STORE__APPROVALS_URL:
    has: []
    needs: []
  INTERLOCK_STORE__CHAT_URL:
    has: []
    needs: []
  INTERLOCK_STORE__PASSWORD:
    has: []
    needs: []
  INTERLOCK_STORE__RETENTION_DAYS:
    has: []
    needs: []
  INTERLOCK_STORE__URL:
    has: []
    needs: []
  INTERLOCK_STORE__WAIT_SECONDS:
    has: []
    needs: []
  INTERLOCK_TEAM__INSTRUCTIONS:
    has: []
    needs: []
  INTERLOCK_TEAM__LOG_CHECKS:
    has: []
    needs: []
  INTERLOCK_TEAM__NOTE_DAYS:
    has: []
    needs: []
  INTERLOCK_TEAM__REVIEWERS:
    has: []
    needs: []
  INTERLOCK_TEAM__SKILLS:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__BINARY:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__DISK_MB:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__MEMORY_MB:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__MIRROR:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__MODULE_SOURCES:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__OUTPUT_MB:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__PLANNER:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__PROVIDERS:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__READABLE:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__RULES:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__SECONDS:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__TERRAGRUNT:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__VALID_MINUTES:
    has: []
    needs: []
  INTERLOCK_TERRAFORM__WORKSPACES:
    has: []
    needs: []
  INTERLOCK_TOKEN:
    has: []
    needs: []
  INTERLOCK_TRACES__SOURCES:
    has: []
    needs: []
  INTERLOCK_UPSTREAM__ACCEPTED_DIGESTS:
    has: []
    needs: []
  INTERLOCK_UPSTREAM__MIRROR:
    has: []
    needs: []
  INTERLOCK_UPSTREAM__OFFLINE:
    has: []
    needs: []
  INTERLOCK_UPSTREAM__PREFIXES:
    has: []
    needs: []
  INTERLOCK_UPSTREAM__PROXY:
    has: []
    needs: []
  INTERLOCK_UPSTREAM__SECONDS:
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
  6 a search of logs was incomplete:
    has: []
    needs: []
json:
  answer:
    has: [about, answer, brief, charts, 'charts[].evidence', 'charts[].kind', 'charts[].kind=bars', 'charts[].kind=line',
      'charts[].marks', 'charts[].marks[].kind', 'charts[].marks[].kind=alert', 'charts[].marks[].kind=change', 'charts[].marks[].kind=onset',
      'charts[].marks[].kind=suspect', 'charts[].series', 'charts[].summary', claims, 'claims[].checked', 'claims[].evidence',
      'claims[].kind', 'claims[].kind=advice', 'claims[].kind=code', 'claims[].kind=conclusion', 'claims[].kind=general',
      'claims[].kind=observation', 'claims[].rests_on', 'claims[].text', 'claims[].verified', draft, evidence, 'evidence[].args',
      'evidence[].handle', 'evidence[].id', 'evidence[].locators', 'evidence[].locators[].cluster', 'evidence[].locators[].commit',
      'evidence[].locators[].end', 'evidence[].locators[].end_line', 'evidence[].locators[].kind', 'evidence[].locators[].name',
      'evidence[].locators[].namespace', 'evidence[].locators[].path', 'evidence[].locators[].query', 'evidence[].locators[].repository',
      'evidence[].locators[].resource', 'evidence[].locators[].resource_version', 'evidence[].locators[].root', 'evidence[].locators[].start',
      'evidence[].locators[].start_line', 'evidence[].locators[].system', 'evidence[].locators[].uid', 'evidence[].locators[].url',
      'evidence[].omitted', 'evidence[].omitted.bytes', 'evidence[].omitted.lines', 'evidence[].redactions', 'evidence[].ref',
      'evidence[].text', 'evidence[].tool', limits, mode, needs_cluster, note, notices, offers, open_requests, outdated_runbook,
      parts, 'parts[].columns', 'parts[].evidence', 'parts[].kind', 'parts[].kind=code', 'parts[].kind=sentences', 'parts[].kind=steps',
      'parts[].kind=table', 'parts[].language', 'parts[].omitted', 'parts[].rows', 'parts[].sentences', 'parts[].steps',
      'parts[].text', 'parts[].title', requests, 'requests[].action', 'requests[].digest12', 'requests[].id', 'requests[].link',
      'requests[].state', 'requests[].target', 'requests[].text', sections, 'sections[].columns', 'sections[].evidence',
      'sections[].kind', 'sections[].kind=code', 'sections[].kind=sentences', 'sections[].kind=steps', 'sections[].kind=table',
      'sections[].language', 'sections[].omitted', 'sections[].rows', 'sections[].sentences', 'sections[].steps', 'sections[].text',
      'sections[].title', tables, usage, usage.cached_input_tokens, usage.cost_usd, usage.input_tokens, usage.model_calls,
      usage.output_tokens, usage.seconds, usage.tokens_estimated, usage.tool_calls, verdict, verdict.category, verdict.category=code_defect,
      verdict.category=configuration_error, verdict.category=data_quality, verdict.category=dependency_failure, verdict.category=healthy,
      verdict.category=infrastructure, verdict.category=resource_exhaustion, verdict.category=unknown, verdict.cause_chain,
      verdict.confidence, verdict.confidence=high, verdict.confidence=low, verdict.confidence=medium, verdict.ruled_out,
      verdict.state, verdict.state=active, verdict.state=healthy, verdict.state=recovered, verdict.state=unknown, verdict.summary,
      verdict.timeline, 'verdict.timeline[].at', 'verdict.timeline[].evidence', 'verdict.timeline[].text']
    needs: []
  change:
    has: [action, advice, approvers, args, automated, break_glass, cap_delay, card, card.args, card.diff, card.findings,
      card.radius, card.risk, card.risk=high, card.risk=low, card.risk=medium, card.source, card.source=dry run, card.source=reckoned,
      card.source=replay, card.warnings, cluster, conversation, decisions, 'decisions[].at', 'decisions[].channel', 'decisions[].channel=cli',
      'decisions[].channel=slack', 'decisions[].channel=web', 'decisions[].night_alert', 'decisions[].principal', 'decisions[].reason',
      'decisions[].verdict', 'decisions[].verdict=approve', 'decisions[].verdict=deny', digest, ending, expires_at, follow_up,
      id, left_by, link, names, namespace, night_approval, note, outcome, outcome.changed, outcome.evidence, outcome.inverse,
      outcome.verified, owner_notice, reason, reason_hidden, redone_by, requested_at, requesters, state, state=APPROVED,
      state=CLAIMED, state=DENIED, state=EXPIRED, state=FAILED, state=OUTCOME_UNKNOWN, state=PROPOSED, state=REQUESTED,
      state=REVOKED, state=STALE, state=SUCCEEDED, surface, target, team_notes, text, undoes, undone_by]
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
  review:
    has: [changes, 'changes[].action', 'changes[].action=create', 'changes[].action=delete', 'changes[].action=forget',
      'changes[].action=no-op', 'changes[].action=read', 'changes[].action=replace', 'changes[].action=update', 'changes[].address',
      'changes[].attributes', 'changes[].attributes[].after', 'changes[].attributes[].before', 'changes[].attributes[].path',
      'changes[].attributes[].place', 'changes[].attributes[].source', 'changes[].dependents', 'changes[].deposed', 'changes[].forced_by',
      'changes[].forced_by[].after', 'changes[].forced_by[].before', 'changes[].forced_by[].path', 'changes[].forced_by[].place',
      'changes[].forced_by[].source', 'changes[].imported', 'changes[].moved_from', 'changes[].order', 'changes[].order=',
      'changes[].order=create first', 'changes[].order=destroy first', 'changes[].place', 'changes[].reason', 'changes[].type',
      counts, created, digest, drift, 'drift[].address', 'drift[].attributes', 'drift[].attributes[].after', 'drift[].attributes[].before',
      'drift[].attributes[].path', 'drift[].attributes[].place', 'drift[].attributes[].source', 'drift[].deleted', 'drift[].matters',
      findings, 'findings[].accepted', 'findings[].address', 'findings[].fix', 'findings[].level', 'findings[].level=note',
      'findings[].level=review', 'findings[].level=stop', 'findings[].message', 'findings[].place', 'findings[].rule', 'findings[].text',
      format_version, limits, moved_blocks, 'moved_blocks[].new', 'moved_blocks[].old', outputs, 'outputs[].action', 'outputs[].action=create',
      'outputs[].action=delete', 'outputs[].action=forget', 'outputs[].action=no-op', 'outputs[].action=read', 'outputs[].action=replace',
      'outputs[].action=update', 'outputs[].after', 'outputs[].before', 'outputs[].name', partial, program, program=OpenTofu,
      program=Terraform, summary, terraform_version, understood, verdict, verdict=pass, verdict=review, verdict=stop]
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
  tool alerts_list:
    has: [cluster, contains, namespace, source]
    needs: []
  tool ask:
    has: [cluster, conversation, idempotency_key, question]
    needs: [question]
  tool cloud_resources:
    has: [cluster, group, metrics, minutes, name, region, source, what, 'what[]=alarms', 'what[]=changes', 'what[]=health',
      'what[]=metrics', 'what[]=quotas']
    needs: []
  tool compare:
    has: [at, cluster, minutes, name, namespace]
    needs: []
  tool database_status:
    has: [cluster, services, source]
    needs: []
  tool dependencies:
    has: [at, cluster, minutes, name, namespace]
    needs: []
  tool diagnose:
    has: [alert, cluster, kind, name, namespace, since_minutes]
    needs: []
  tool feedback:
    has: [conversation, rating, rating=down, rating=up, reason]
    needs: [rating]
  tool fleet_diff:
    has: [clusters, name, namespace]
    needs: [clusters]
  tool fleet_find:
    has: [clusters, names, namespace]
    needs: [names]
  tool fleet_health:
    has: [clusters, name, namespace]
    needs: []
  tool grafana_dashboard:
    has: [link, panel]
    needs: [link]
  tool iac_draft:
    has: [add, 'add[].path', 'add[].text', delete, edits, 'edits[].every', 'edits[].line', 'edits[].new', 'edits[].old',
      'edits[].path', environments, repository, revert, title]
    needs: ['add[].path', 'add[].text', 'edits[].new', 'edits[].old', 'edits[].path', title]
  tool iac_drift:
    has: [beside, cluster, kind, name, namespace, path, release, values]
    needs: []
  tool iac_grep:
    has: [change, context_lines, exclude, files_only, ignore_case, limit, offset, paths, pattern, regex, repository]
    needs: []
  tool iac_history:
    has: [author, commit, deleted, end_line, limit, message, path, query, since, start_line, until]
    needs: []
  tool iac_owner:
    has: [cluster, kind, name, namespace]
    needs: [kind, name]
  tool iac_read:
    has: [blame, change, paths, repository]
    needs: [paths]
  tool iac_references:
    has: [kind, kind=, kind=alert, kind=configmap, kind=file, kind=image, kind=local, kind=module, kind=output, kind=resource,
      kind=secret, kind=serviceaccount, kind=value, kind=variable, name, wanted, wanted=, wanted=does, wanted=set, wanted=used,
      where]
    needs: [name]
  tool iac_review:
    has: [change, cluster, code_only, pull_request, repository, revisions]
    needs: []
  tool iac_search:
    has: [limit, query]
    needs: [query]
  tool iac_values:
    has: [differences, environments, live_cluster, offset, seconds, setting, where]
    needs: []
  tool image_status:
    has: [cluster, image, name, namespace, platform, vulnerability]
    needs: []
  tool kubernetes_events:
    has: [cluster, kind, limit, name, namespace, warnings_only]
    needs: []
  tool kubernetes_facts:
    has: [cluster, kind, name, namespace, parts, 'parts[]=pods', 'parts[]=rollouts', saying]
    needs: [name]
  tool kubernetes_fields:
    has: [cluster, count, exclude, fields, kinds, labels, names, namespace, regex]
    needs: [kinds]
  tool kubernetes_get:
    has: [cluster, fields, kind, name, namespace]
    needs: [kind, name]
  tool kubernetes_kinds:
    has: [cluster]
    needs: []
  tool kubernetes_list:
    has: [cluster, fields, kind, labels, limit, names, names_only, namespace, wide]
    needs: [kind]
  tool kubernetes_query:
    has: [cluster, descending, group_by, kind, labels, limit, namespace, only_count, order_by, where, 'where[].attribute',
      'where[].operator', 'where[].operator=any of', 'where[].operator=at least', 'where[].operator=at most', 'where[].operator=has',
      'where[].operator=is', 'where[].operator=is not', 'where[].operator=lacks', 'where[].operator=none of', 'where[].value']
    needs: [kind, 'where[].attribute']
  tool kubernetes_related:
    has: [cluster, kind, name, namespace]
    needs: []
  tool kubernetes_search:
    has: [cluster, limit, logs, name, namespace, notes, settings, similar, words]
    needs: []
  tool kubernetes_summary:
    has: [cluster, namespace]
    needs: []
  tool kubernetes_uses:
    has: [by, by=pods, by=workloads, cluster, kind, kind=configmap, kind=persistentvolumeclaim, kind=secret, kind=serviceaccount,
      name, namespace]
    needs: [kind, name]
  tool log_search:
    has: [count_by, count_by=, count_by=node, count_by=pod, count_by=time, end, exclude, group_by, labels, level, limit,
      namespace, patterns, query, regex, service, since_minutes, source, start, text, until_minutes, workload]
    needs: []
  tool metrics_find:
    has: [cluster, source, words]
    needs: []
  tool metrics_measure:
    has: [at, cluster, minutes, name, namespace, question, question=cost, question=cpu, question=disk, question=error-rate,
      question=gpu, question=gpu-errors, question=gpu-memory, question=latency, question=memory, question=queue, question=restarts,
      question=throttling, question=tokens, question=traffic, source]
    needs: [question]
  tool metrics_query:
    has: [at, cluster, minutes, query, source, step]
    needs: [query]
  tool metrics_rank:
    has: [at, cluster, minutes, namespace, source]
    needs: [namespace]
  tool metrics_targets:
    has: [cluster, everything, source]
    needs: []
  tool monitors_list:
    has: [contains, namespaces, state]
    needs: []
  tool more:
    has: [handle, offset]
    needs: [handle]
  tool object_history:
    has: [cluster, kind, limit, name, namespace, version]
    needs: [kind, name, namespace]
  tool platform_clusters:
    has: [name, source]
    needs: []
  tool platform_cost:
    has: [by, by=namespace, by=service, by=team, days, name, source]
    needs: []
  tool platform_endpoints:
    has: [cluster, name, source]
    needs: []
  tool platform_runs:
    has: [branch, cluster, id, minutes, name, source, state, state=, state=failed, state=running, state=succeeded]
    needs: []
  tool platform_tables:
    has: [name, source]
    needs: []
  tool platform_versions:
    has: [name, source]
    needs: []
  tool pod_logs:
    has: [cluster, container, contains, namespace, pod, previous, since_minutes, tail]
    needs: [namespace, pod]
  tool queue_status:
    has: [cluster, services, source]
    needs: []
  tool recent_changes:
    has: [cluster, minutes, name, namespace, what, 'what[]=creation', 'what[]=edit', 'what[]=node', 'what[]=rollout', 'what[]=scaling']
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
  tool sql_query:
    has: [query]
    needs: [query]
  tool team_knowledge:
    has: [cluster, incident, namespace, workload]
    needs: []
  tool terraform_plan:
    has: [about, workspace]
    needs: []
  tool terraform_review:
    has: [about, pull_request, workspace]
    needs: []
  tool terraform_validate:
    has: [workspace]
    needs: []
  tool terragrunt_units:
    has: [about, workspace]
    needs: []
  tool trace_digest:
    has: [at, cluster, minutes, service, source, trace_id]
    needs: []
  tool triage:
    has: [alert, cluster, idempotency_key, text]
    needs: [alert]
python:
  interlock.plugin:BadInput:
    has: []
    needs: []
  interlock.plugin:Capabilities:
    has: []
    needs: []
  interlock.plugin:CloudEvent:
    has: []
    needs: []
  interlock.plugin:Connector:
    has: []
    needs: []
  interlock.plugin:ConnectorSettings:
    has: []
    needs: []
  interlock.plugin:Context:
    has: []
    needs: []
  interlock.plugin:Cost:
    has: []
    needs: []
  interlock.plugin:Endpoint:
    has: []
    needs: []
  interlock.plugin:Forbidden:
    has: []
    needs: []
  interlock.plugin:Found:
    has: []
    needs: []
  interlock.plugin:InterlockError:
    has: []
    needs: []
  interlock.plugin:Job:
    has: []
    needs: []
  interlock.plugin:LogLine:
    has: []
    needs: []
  interlock.plugin:LogPage:
    has: []
    needs: []
  interlock.plugin:LogQuery:
    has: []
    needs: []
  interlock.plugin:LogSourceSettings:
    has: []
    needs: []
  interlock.plugin:LogStore:
    has: []
    needs: []
  interlock.plugin:MaySee:
    has: []
    needs: []
  interlock.plugin:NotFound:
    has: []
    needs: []
  interlock.plugin:Platform:
    has: []
    needs: []
  interlock.plugin:Run:
    has: []
    needs: []
  interlock.plugin:ServiceReader:
    has: []
    needs: []
  interlock.plugin:Unreachable:
    has: []
    needs: []
  interlock.plugin:Version:
    has: []
    needs: []
  interlock.plugin:tool:
    has: [function]
    needs: [function]
  interlock:Client.as_retriever:
    has: [k, self]
    needs: [self]
  interlock:Client.ask:
    has: [cluster, follow_up, question, self]
    needs: [question, self]
  interlock:Client.call_tool:
    has: [arguments, self, tool]
    needs: [arguments, self, tool]
  interlock:Client.search:
    has: [k, query, self]
    needs: [query, self]
  interlock:InterlockError:
    has: []
    needs: []
  interlock:connect:
    has: [config, knowledge, replay]
    needs: []
routes:
  DELETE /api/v1/questions:
    has: [header idempotency-key]
    needs: [header idempotency-key]
  DELETE /api/v1/questions/{id}:
    has: [path id]
    needs: [path id]
  GET /:
    has: []
    needs: []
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
  GET /api/v1/feedback:
    has: [query limit, query rating, query rating =down, query rating =up]
    needs: []
  GET /api/v1/halt:
    has: []
    needs: []
  GET /api/v1/incidents:
    has: [query limit, query state, 'query state []=firing', 'query state []=resolved']
    needs: []
  GET /api/v1/incidents/{id}:
    has: [path id]
    needs: [path id]
  GET /api/v1/incidents/{id}/postmortem:
    has: [path id]
    needs: [path id]
  GET /api/v1/notes:
    has: [query limit, query q]
    needs: []
  GET /api/v1/openapi.json:
    has: []
    needs: []
  GET /api/v1/questions/{id}:
    has: [path id]
    needs: [path id]
  GET /api/v1/whoami:
    has: []
    needs: []
  GET /attachments.js:
    has: []
    needs: []
  GET /audit:
    has: []
    needs: []
  GET /audit/download:
    has: []
    needs: []
  GET /changes:
    has: []
    needs: []
  GET /changes/{name}:
    has: []
    needs: []
  GET /conversations:
    has: []
    needs: []
  GET /conversations/{name}:
    has: []
    needs: []
  GET /conversations/{name}/{number}/csv/{item}:
    has: []
    needs: []
  GET /conversations/{name}/{number}/evidence/{item}:
    has: []
    needs: []
  GET /conversations/{name}/{number}/feedback:
    has: []
    needs: []
  GET /conversations/{name}/{number}/incident:
    has: []
    needs: []
  GET /conversations/{name}/{number}/markdown:
    has: []
    needs: []
  GET /conversations/{name}/{number}/offers/{index}:
    has: []
    needs: []
  GET /conversations/{name}/{number}/patch:
    has: []
    needs: []
  GET /health:
    has: []
    needs: []
  GET /healthz:
    has: []
    needs: []
  GET /incidents:
    has: []
    needs: []
  GET /incidents/{id}:
    has: []
    needs: []
  GET /incidents/{id}/postmortem:
    has: []
    needs: []
  GET /incidents/{id}/postmortem.md:
    has: []
    needs: []
  GET /knowledge:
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
  GET /notes:
    has: []
    needs: []
  GET /readyz:
    has: []
    needs: []
  POST /api/v1/alerts:
    has: []
    needs: []
  POST /api/v1/alerts/{sender}:
    has: [path sender]
    needs: [path sender]
  POST /api/v1/ask:
    has: [cluster, conversation, files, 'files[].key', 'files[].name', header idempotency-key, header prefer, pictures,
      question]
    needs: ['files[].key', 'files[].name', question]
  POST /api/v1/changes:
    has: [action, args, break_glass, reason]
    needs: [action, args, reason]
  POST /api/v1/changes/{name}/decisions:
    has: [digest, path name, reason, verdict, verdict=approve, verdict=deny]
    needs: [digest, path name, reason, verdict]
  POST /api/v1/changes/{name}/review:
    has: [path name, reason, verdict, verdict=agree, verdict=object]
    needs: [path name, reason, verdict]
  POST /api/v1/changes/{name}/revoke:
    has: [path name, reason]
    needs: [path name, reason]
  POST /api/v1/changes/{name}/settle:
    has: [applied, path name, reason]
    needs: [applied, path name, reason]
  POST /api/v1/feedback:
    has: [conversation, rating, rating=down, rating=up, reason, turn]
    needs: [rating]
  POST /api/v1/files:
    has: [query conversation, query name]
    needs: [query conversation, query name]
  POST /api/v1/halt:
    has: [reason]
    needs: [reason]
  POST /api/v1/plans/{workspace}:
    has: [path workspace, query commit, query pull_request, query repository]
    needs: [path workspace]
  POST /api/v1/resume:
    has: [reason]
    needs: [reason]
  POST /api/v1/triage:
    has: [alert, cluster, header idempotency-key, header prefer, text]
    needs: [alert]
  POST /ask:
    has: []
    needs: []
  POST /ask/stop:
    has: []
    needs: []
  POST /changes/halt:
    has: []
    needs: []
  POST /changes/resume:
    has: []
    needs: []
  POST /changes/{id}/again:
    has: []
    needs: []
  POST /changes/{id}/end:
    has: []
    needs: []
  POST /changes/{id}/keep:
    has: []
    needs: []
  POST /changes/{id}/undo:
    has: []
    needs: []
  POST /changes/{id}/withdraw:
    has: []
    needs: []
  POST /changes/{name}/decisions:
    has: []
    needs: []
  POST /changes/{name}/review:
    has: []
    needs: []
  POST /changes/{name}/revoke:
    has: []
    needs: []
  POST /changes/{name}/settle:
    has: []
    needs: []
  POST /conversations/{name}/share:
    has: []
    needs: []
  POST /conversations/{name}/{number}/feedback:
    has: []
    needs: []
  POST /conversations/{name}/{number}/note:
    has: []
    needs: []
  POST /conversations/{name}/{number}/offers/{index}:
    has: []
    needs: []
  POST /conversations/{name}/{number}/request:
    has: []
    needs: []
  POST /incidents/{id}/ask:
    has: []
    needs: []
  POST /incidents/{id}/{number}/request:
    has: []
    needs: []
  POST /logout:
    has: []
    needs: []
  POST /mcp:
    has: []
    needs: []
  POST /notes/{note_id}:
    has: []
    needs: []
  POST /sign-out:
    has: []
    needs: []
settings:
  agent:
    has: [advice, alert_reserve_share, base_url, call_seconds, check_model, context_seconds, context_tokens, daily_budget_usd,
      fallbacks, max_cost_usd, max_model_calls, max_seconds, max_tokens, max_tool_calls, model, models, models.NAME.api,
      models.NAME.api=auto, models.NAME.api=chat, models.NAME.api=responses, models.NAME.api_version, models.NAME.base_model,
      models.NAME.ca_file, models.NAME.cache, models.NAME.client_certificate, models.NAME.client_key, models.NAME.effort,
      models.NAME.header_variables, models.NAME.headers, models.NAME.key_file, models.NAME.key_variable, models.NAME.login,
      models.NAME.login=entra, models.NAME.login=key, models.NAME.max_output_tokens, models.NAME.max_tools, models.NAME.name,
      models.NAME.profile, models.NAME.project, models.NAME.region, models.NAME.stream, models.NAME.url, prices, prices.NAME.cache_write,
      prices.NAME.cached_input, prices.NAME.input, prices.NAME.output, questions_waiting, read_pictures, repair, retries,
      source_seconds]
    needs: [prices.NAME.input, prices.NAME.output]
  alerts:
    has: [audiences, audiences.NAME.all_posts, audiences.NAME.allow_public, audiences.NAME.group, channel, group_by, group_by_cause,
      mappings, mappings.NAME.alerts, mappings.NAME.annotations, mappings.NAME.fingerprint, mappings.NAME.labels, mappings.NAME.name,
      mappings.NAME.resolved, mappings.NAME.starts_at, mappings.NAME.status, pagerduty, pagerduty.aws, pagerduty.aws.external_id,
      pagerduty.aws.profile, pagerduty.aws.region, pagerduty.aws.role_arn, pagerduty.aws.service, pagerduty.azure, pagerduty.azure.authority,
      pagerduty.azure.ca_file, pagerduty.azure.client_id, pagerduty.azure.method, pagerduty.azure.method=auto, pagerduty.azure.method=cli,
      pagerduty.azure.method=managed_identity, pagerduty.azure.scope, pagerduty.azure.tenant_id, pagerduty.azure.token_file,
      pagerduty.ca_file, pagerduty.client_certificate, pagerduty.client_key, pagerduty.google, pagerduty.headers, pagerduty.oauth,
      pagerduty.oauth.assertion_file, pagerduty.oauth.audience, pagerduty.oauth.ca_file, pagerduty.oauth.client_id, pagerduty.oauth.scope,
      pagerduty.oauth.token_url, pagerduty.plain_http, pagerduty.proxy, pagerduty.requests_per_minute, pagerduty.seconds,
      pagerduty.secret_file, pagerduty.secret_variable, pagerduty.url, pagerduty.user, pagerduty.via_cluster, principal,
      rules, 'rules[].care', 'rules[].care=drop', 'rules[].care=list', 'rules[].care=triage', 'rules[].channel', 'rules[].cluster',
      'rules[].name', 'rules[].namespace', 'rules[].severity', triages_per_hour]
    needs: [audiences.NAME.group, mappings.NAME.name, pagerduty.aws.region, pagerduty.aws.service, pagerduty.oauth.client_id,
      pagerduty.oauth.token_url]
  approvals:
    has: [alertmanager, alertmanager.plain_http, alertmanager.token, alertmanager.url, clusters, clusters.NAME.namespaces,
      clusters.NAME.preview, clusters.NAME.preview.context, clusters.NAME.preview.in_cluster, clusters.NAME.preview.kubeconfig,
      clusters.NAME.preview.url, clusters.NAME.read, clusters.NAME.read.context, clusters.NAME.read.in_cluster, clusters.NAME.read.kubeconfig,
      clusters.NAME.read.url, clusters.NAME.rights, clusters.NAME.rights=cluster, clusters.NAME.rights=policy, clusters.NAME.write,
      clusters.NAME.write.context, clusters.NAME.write.in_cluster, clusters.NAME.write.kubeconfig, clusters.NAME.write.url,
      edits, edits.gitops_pause, edits.guard_rollbacks, edits.host_access, edits.image_prefixes, edits.kinds, edits.ownership_by_field,
      edits.protected_namespaces, edits.rerun_jobs, edits.secrets, edits.service_accounts, enabled, forges, forges.NAME.app_id,
      forges.NAME.branch_prefix, forges.NAME.bypasses_rules, forges.NAME.ca_file, forges.NAME.commit_prefix, forges.NAME.documents,
      forges.NAME.documents.NAME.branch, forges.NAME.documents.NAME.folder, forges.NAME.documents.NAME.repository, forges.NAME.editable,
      'forges.NAME.editable[].branch', 'forges.NAME.editable[].cluster', 'forges.NAME.editable[].exclude', 'forges.NAME.editable[].namespace',
      'forges.NAME.editable[].paths', 'forges.NAME.editable[].repository', forges.NAME.kind, forges.NAME.kind=azuredevops,
      forges.NAME.kind=gitea, forges.NAME.kind=github, forges.NAME.kind=gitlab, forges.NAME.plain_http, forges.NAME.proxy,
      forges.NAME.read_token_file, forges.NAME.read_token_variable, forges.NAME.readers_may_see, forges.NAME.repositories,
      forges.NAME.terraform, forges.NAME.terraform.NAME.branch, forges.NAME.terraform.NAME.folder, forges.NAME.terraform.NAME.repository,
      forges.NAME.terraform.NAME.var_files, forges.NAME.terraform.NAME.workspace, forges.NAME.token_file, forges.NAME.token_variable,
      forges.NAME.url, key, poll_seconds, relief_seconds, solo, split, stable_seconds, steps, task_image, tasks, url, verify_seconds,
      watch_seconds]
    needs: [alertmanager.url, forges.NAME.documents.NAME.repository, 'forges.NAME.editable[].cluster', 'forges.NAME.editable[].paths',
      'forges.NAME.editable[].repository', forges.NAME.kind, forges.NAME.repositories, forges.NAME.terraform.NAME.repository]
  audit:
    has: [ca_file, checkpoint_every, checkpoint_token, checkpoints, proxy, push, push.format, push.format=cef, push.format=jsonl,
      push.format=ocsf, push.names, push.token, push.url, show_questions, signing_key, spool]
    needs: [push.url]
  cloud:
    has: [sources]
    needs: []
  clusters:
    has: [cache, default, exec_plugins, fleet_seconds, named, named.NAME.aks, named.NAME.aks.authority, named.NAME.aks.client_id,
      named.NAME.aks.tenant_id, named.NAME.aks.token_file, named.NAME.aliases, named.NAME.ca, named.NAME.context, named.NAME.eks,
      named.NAME.eks.name, named.NAME.eks.region, named.NAME.eks.role_arn, named.NAME.eks.sts_url, named.NAME.eks.token_file,
      named.NAME.gitops_destination, named.NAME.gitops_hub, named.NAME.impersonate, named.NAME.in_cluster, named.NAME.kubeconfig,
      named.NAME.labels, named.NAME.namespaces, named.NAME.url, named.NAME.users, timeout_seconds]
    needs: [named.NAME.eks.name, named.NAME.eks.region]
  connectors:
    has: [sources]
    needs: []
  databases:
    has: [sources]
    needs: []
  grafana:
    has: [sources]
    needs: []
  history:
    has: [clusters, custom_resources, enabled, log_lines, log_samples_per_minute, max_days, max_megabytes, namespaces]
    needs: []
  identity:
    has: [directory, directory.ca_file, directory.prefix, directory.proxy, directory.refresh_seconds, directory.scim_url,
      directory.stale_after_seconds, directory.token, directory.user_field, directory.user_field=externalId, directory.user_field=id,
      directory.user_field=userName, oidc, oidc.algorithms, 'oidc.algorithms[]=ES256', 'oidc.algorithms[]=ES384', 'oidc.algorithms[]=ES512',
      'oidc.algorithms[]=EdDSA', 'oidc.algorithms[]=PS256', 'oidc.algorithms[]=PS384', 'oidc.algorithms[]=PS512', 'oidc.algorithms[]=RS256',
      'oidc.algorithms[]=RS384', 'oidc.algorithms[]=RS512', oidc.audience, oidc.ca_file, oidc.client_id, oidc.client_secret,
      oidc.groups_claim, oidc.issuer, oidc.jwks_url, oidc.leeway_seconds, oidc.proxy, oidc.required_claims, oidc.scopes,
      oidc.subject_claim, oidc.trust_email, people, tokens, tokens.NAME.kind, tokens.NAME.kind=person, tokens.NAME.kind=service,
      tokens.NAME.scopes, 'tokens.NAME.scopes[]=alerts', 'tokens.NAME.scopes[]=metrics', 'tokens.NAME.scopes[]=operate',
      'tokens.NAME.scopes[]=plans', 'tokens.NAME.scopes[]=read', 'tokens.NAME.scopes[]=request', tokens.NAME.token]
    needs: [directory.scim_url, directory.token, oidc.audience, oidc.issuer]
  knowledge:
    has: [chroma, chroma.path, chroma.token_variable, chroma.url, embedder, embedder.api_version, embedder.batch, embedder.dimensions,
      embedder.key_variable, embedder.model, embedder.price_per_million_tokens, embedder.project, embedder.provider, embedder.provider=azure,
      embedder.provider=bedrock, embedder.provider=local, embedder.provider=none, embedder.provider=ollama, embedder.provider=openai,
      embedder.provider=vertex, embedder.region, embedder.url, folders, git_refresh_seconds, model_dir, reader_refresh_seconds,
      sources, 'sources[].everyone', 'sources[].exclude', 'sources[].folder', 'sources[].git', 'sources[].include', 'sources[].kind',
      'sources[].kind=iac', 'sources[].kind=runbook', 'sources[].path', 'sources[].reader', 'sources[].readers', 'sources[].ref',
      'sources[].secrets', 'sources[].settings', 'sources[].token_variable', use_shipped_runbooks, vectors, vectors=auto,
      vectors=chroma, vectors=exact]
    needs: []
  logs:
    has: [sources, sources.NAME.aws, sources.NAME.aws.external_id, sources.NAME.aws.profile, sources.NAME.aws.region, sources.NAME.aws.role_arn,
      sources.NAME.aws.service, sources.NAME.azure, sources.NAME.azure.authority, sources.NAME.azure.ca_file, sources.NAME.azure.client_id,
      sources.NAME.azure.method, sources.NAME.azure.method=auto, sources.NAME.azure.method=cli, sources.NAME.azure.method=managed_identity,
      sources.NAME.azure.scope, sources.NAME.azure.tenant_id, sources.NAME.azure.token_file, sources.NAME.ca_file, sources.NAME.client_certificate,
      sources.NAME.client_key, sources.NAME.google, sources.NAME.headers, sources.NAME.index, sources.NAME.kind, sources.NAME.labels,
      sources.NAME.most_gb, sources.NAME.names, sources.NAME.oauth, sources.NAME.oauth.assertion_file, sources.NAME.oauth.audience,
      sources.NAME.oauth.ca_file, sources.NAME.oauth.client_id, sources.NAME.oauth.scope, sources.NAME.oauth.token_url,
      sources.NAME.paths, sources.NAME.plain_http, sources.NAME.proxy, sources.NAME.readers, sources.NAME.region, sources.NAME.requests_per_minute,
      sources.NAME.safe_labels, sources.NAME.scan_lines, sources.NAME.seconds, sources.NAME.secret_file, sources.NAME.secret_variable,
      sources.NAME.storage_tier, sources.NAME.storage_tier=, sources.NAME.storage_tier=flex, sources.NAME.storage_tier=indexes,
      sources.NAME.storage_tier=online-archives, sources.NAME.tenant, sources.NAME.url, sources.NAME.user, sources.NAME.via_cluster,
      sources.NAME.workspace]
    needs: [sources.NAME.aws.region, sources.NAME.aws.service, sources.NAME.kind, sources.NAME.oauth.client_id, sources.NAME.oauth.token_url]
  mcp:
    has: [audience, call_seconds, calls_at_once, calls_per_minute, max_result_bytes, scopes, stateless, toolsets, 'toolsets[]=all',
      'toolsets[]=changes', 'toolsets[]=default', 'toolsets[]=feedback', 'toolsets[]=knowledge', 'toolsets[]=kubernetes',
      'toolsets[]=logs', 'toolsets[]=metrics', 'toolsets[]=platforms', 'toolsets[]=team', 'toolsets[]=telemetry', workspace]
    needs: []
  mcp_servers:
    has: [servers, servers.NAME.command, servers.NAME.environment, servers.NAME.headers, servers.NAME.presets, 'servers.NAME.presets[]=grafana-alerts',
      'servers.NAME.presets[]=grafana-dashboards', 'servers.NAME.presets[]=grafana-oncall', 'servers.NAME.presets[]=grafana-traces',
      'servers.NAME.presets[]=pagerduty-incidents', servers.NAME.readers, servers.NAME.timeout_seconds, servers.NAME.tools,
      servers.NAME.tools.NAME.reads, servers.NAME.url]
    needs: [servers.NAME.tools]
  metrics:
    has: [alertmanagers, alertmanagers.NAME.aws, alertmanagers.NAME.aws.external_id, alertmanagers.NAME.aws.profile, alertmanagers.NAME.aws.region,
      alertmanagers.NAME.aws.role_arn, alertmanagers.NAME.aws.service, alertmanagers.NAME.azure, alertmanagers.NAME.azure.authority,
      alertmanagers.NAME.azure.ca_file, alertmanagers.NAME.azure.client_id, alertmanagers.NAME.azure.method, alertmanagers.NAME.azure.method=auto,
      alertmanagers.NAME.azure.method=cli, alertmanagers.NAME.azure.method=managed_identity, alertmanagers.NAME.azure.scope,
      alertmanagers.NAME.azure.tenant_id, alertmanagers.NAME.azure.token_file, alertmanagers.NAME.ca_file, alertmanagers.NAME.client_certificate,
      alertmanagers.NAME.client_key, alertmanagers.NAME.cluster, alertmanagers.NAME.google, alertmanagers.NAME.headers,
      alertmanagers.NAME.matchers, alertmanagers.NAME.oauth, alertmanagers.NAME.oauth.assertion_file, alertmanagers.NAME.oauth.audience,
      alertmanagers.NAME.oauth.ca_file, alertmanagers.NAME.oauth.client_id, alertmanagers.NAME.oauth.scope, alertmanagers.NAME.oauth.token_url,
      alertmanagers.NAME.plain_http, alertmanagers.NAME.proxy, alertmanagers.NAME.readers, alertmanagers.NAME.readers_without_namespace,
      alertmanagers.NAME.requests_per_minute, alertmanagers.NAME.seconds, alertmanagers.NAME.secret_file, alertmanagers.NAME.secret_variable,
      alertmanagers.NAME.tenant, alertmanagers.NAME.url, alertmanagers.NAME.user, alertmanagers.NAME.via_cluster, sources,
      sources.NAME.aws, sources.NAME.aws.external_id, sources.NAME.aws.profile, sources.NAME.aws.region, sources.NAME.aws.role_arn,
      sources.NAME.aws.service, sources.NAME.azure, sources.NAME.azure.authority, sources.NAME.azure.ca_file, sources.NAME.azure.client_id,
      sources.NAME.azure.method, sources.NAME.azure.method=auto, sources.NAME.azure.method=cli, sources.NAME.azure.method=managed_identity,
      sources.NAME.azure.scope, sources.NAME.azure.tenant_id, sources.NAME.azure.token_file, sources.NAME.ca_file, sources.NAME.client_certificate,
      sources.NAME.client_key, sources.NAME.cluster, sources.NAME.google, sources.NAME.headers, sources.NAME.matchers, sources.NAME.most_series,
      sources.NAME.oauth, sources.NAME.oauth.assertion_file, sources.NAME.oauth.audience, sources.NAME.oauth.ca_file, sources.NAME.oauth.client_id,
      sources.NAME.oauth.scope, sources.NAME.oauth.token_url, sources.NAME.plain_http, sources.NAME.proxy, sources.NAME.readers,
      sources.NAME.readers_without_namespace, sources.NAME.requests_per_minute, sources.NAME.seconds, sources.NAME.secret_file,
      sources.NAME.secret_variable, sources.NAME.tenant, sources.NAME.url, sources.NAME.user, sources.NAME.via_cluster]
    needs: [alertmanagers.NAME.aws.region, alertmanagers.NAME.aws.service, alertmanagers.NAME.oauth.client_id, alertmanagers.NAME.oauth.token_url,
      alertmanagers.NAME.url, sources.NAME.aws.region, sources.NAME.aws.service, sources.NAME.oauth.client_id, sources.NAME.oauth.token_url,
      sources.NAME.url]
  platforms:
    has: [alias_seconds, sources]
    needs: []
  policy:
    has: [access, access.approve, access.ask, access.connect, access.namespaces, access.operate, access.request, bundle,
      changes, changes.approval_days, changes.bystanders_may_approve, changes.not_production, 'changes.not_production[].cluster',
      'changes.not_production[].groups', 'changes.not_production[].namespace', changes.one_approver_for_routine, changes.rate_by_effect,
      changes.request_by_press, changes.requester_may_sign, changes.requesters_per_change, changes.urgent_fixes, signers]
    needs: ['changes.not_production[].cluster', 'changes.not_production[].groups']
  queues:
    has: [sources]
    needs: []
  redaction:
    has: [unredacted_search, unredacted_search=everybody, unredacted_search=nobody, word_search, word_search=nobody, word_search=people,
      word_search=people_and_triage]
    needs: []
  registries:
    has: [sources]
    needs: []
  rendering:
    has: [clusters, clusters.NAME.annotations, clusters.NAME.labels, clusters.NAME.server, deployed, environments, not_deployed,
      releases, 'releases[].chart', 'releases[].environment', 'releases[].match', 'releases[].namespace', 'releases[].release',
      'releases[].values', 'releases[].version', roots, 'roots[].environment', 'roots[].folder', 'roots[].match', 'roots[].variables',
      variables]
    needs: ['releases[].chart', 'releases[].match', 'roots[].folder', 'roots[].match']
  serve:
    has: [advice_url, allowed_hosts, client_ca, drain_seconds, host, link_hosts, links, links.argocd, links.code, links.grafana,
      links.grafana_logs, links.grafana_metrics, links.logs, log_format, log_format=json, log_format=text, log_level, log_level=debug,
      log_level=error, log_level=info, log_level=warning, max_body_bytes, plain_http, port, public_url, questions_at_once,
      questions_per_minute, session_hours, session_key, tls_cert, tls_key, traces, traces.content, traces.endpoint, traces.token]
    needs: []
  slack:
    has: [api_url, app_token, approvers_asked, bot_token, channels, channels.NAME.cluster, channels.NAME.follow_merges,
      channels.NAME.may_ask, channels.NAME.namespace, channels.NAME.sources, channels.NAME.triage_apps, hear_replies, merge_watch_seconds,
      questions_at_once, rotation, rotation.client_id, rotation.client_secret, rotation.refresh_token, signing_secret, watches_per_person,
      workspaces]
    needs: [rotation.client_id, rotation.client_secret, rotation.refresh_token]
  store:
    has: [approvals_url, chat_url, password, retention_days, url, wait_seconds]
    needs: []
  team:
    has: [instructions, log_checks, note_days, reviewers, skills]
    needs: []
  terraform:
    has: [binary, disk_mb, memory_mb, mirror, module_sources, 'module_sources[].secret_file', 'module_sources[].secret_variable',
      'module_sources[].url', output_mb, planner, planner.concurrency, planner.queue_length, planner.secret_file, planner.secret_variable,
      planner.silence_seconds, planner.url, providers, readable, rules, seconds, terragrunt, valid_minutes, workspaces]
    needs: ['module_sources[].url']
  traces:
    has: [sources]
    needs: []
  upstream:
    has: [accepted_digests, mirror, mirror.aws, mirror.aws.external_id, mirror.aws.profile, mirror.aws.region, mirror.aws.role_arn,
      mirror.aws.service, mirror.azure, mirror.azure.authority, mirror.azure.ca_file, mirror.azure.client_id, mirror.azure.method,
      mirror.azure.method=auto, mirror.azure.method=cli, mirror.azure.method=managed_identity, mirror.azure.scope, mirror.azure.tenant_id,
      mirror.azure.token_file, mirror.ca_file, mirror.client_certificate, mirror.client_key, mirror.download_hosts, mirror.google,
      mirror.headers, mirror.oauth, mirror.oauth.assertion_file, mirror.oauth.audience, mirror.oauth.ca_file, mirror.oauth.client_id,
      mirror.oauth.scope, mirror.oauth.token_url, mirror.plain_http, mirror.proxy, mirror.requests_per_minute, mirror.seconds,
      mirror.secret_file, mirror.secret_variable, mirror.token_url, mirror.url, mirror.user, mirror.via_cluster, offline,
      prefixes, 'prefixes[].aws', 'prefixes[].aws.external_id', 'prefixes[].aws.profile', 'prefixes[].aws.region', 'prefixes[].aws.role_arn',
      'prefixes[].aws.service', 'prefixes[].azure', 'prefixes[].azure.authority', 'prefixes[].azure.ca_file', 'prefixes[].azure.client_id',
      'prefixes[].azure.method', 'prefixes[].azure.method=auto', 'prefixes[].azure.method=cli', 'prefixes[].azure.method=managed_identity',
      'prefixes[].azure.scope', 'prefixes[].azure.tenant_id', 'prefixes[].azure.token_file', 'prefixes[].ca_file', 'prefixes[].client_certificate',
      'prefixes[].client_key', 'prefixes[].download_hosts', 'prefixes[].google', 'prefixes[].headers', 'prefixes[].mirror',
      'prefixes[].mirror.aws', 'prefixes[].mirror.azure', 'prefixes[].mirror.ca_file', 'prefixes[].mirror.client_certificate',
      'prefixes[].mirror.client_key', 'prefixes[].mirror.download_hosts', 'prefixes[].mirror.google', 'prefixes[].mirror.headers',
      'prefixes[].mirror.oauth', 'prefixes[].mirror.plain_http', 'prefixes[].mirror.proxy', 'prefixes[].mirror.requests_per_minute',
      'prefixes[].mirror.seconds', 'prefixes[].mirror.secret_file', 'prefixes[].mirror.secret_variable', 'prefixes[].mirror.token_url',
      'prefixes[].mirror.url', 'prefixes[].mirror.user', 'prefixes[].mirror.via_cluster', 'prefixes[].oauth', 'prefixes[].oauth.assertion_file',
      'prefixes[].oauth.audience', 'prefixes[].oauth.ca_file', 'prefixes[].oauth.client_id', 'prefixes[].oauth.scope', 'prefixes[].oauth.token_url',
      'prefixes[].plain_http', 'prefixes[].private', 'prefixes[].proxy', 'prefixes[].requests_per_minute', 'prefixes[].seconds',
      'prefixes[].secret_file', 'prefixes[].secret_variable', 'prefixes[].token_url', 'prefixes[].url', 'prefixes[].user',
      'prefixes[].via_cluster', proxy, seconds]
    needs: [mirror.aws.region, mirror.aws.service, mirror.oauth.client_id, mirror.oauth.token_url, mirror.url, 'prefixes[].aws.region',
      'prefixes[].aws.service', 'prefixes[].mirror.url', 'prefixes[].oauth.client_id', 'prefixes[].oauth.token_url', 'prefixes[].url']
tables:
  alembic_version:
    has: [version_num]
    needs: []
  attached_file:
    has: [at, content, conversation, digest, name, preview, principal, unread_reason]
    needs: []
  audit:
    has: [at, body, hash, kind, previous, seq]
    needs: []
  change:
    has: [cancelled_by, card, cluster, conversation, digest, ending, ending_due_at, expires_at, id, intent, lease_until,
      namespace, note, outcome, owner, plan, proposal, request, requested_at, state]
    needs: []
  change_event:
    has: [at, change, event, id, note, principal, state]
    needs: []
  change_lock:
    has: [change, name, use_count]
    needs: []
  change_step:
    has: [at, change, key, note, state]
    needs: []
  checkpoint:
    has: [id, line]
    needs: []
  cursor:
    has: [at, error, name, seq]
    needs: []
  decision:
    has: [body, change, digest, id, principal, signature]
    needs: []
  evidence:
    has: [body, compressed, full_text, handle, id, principal, taken_at, tool]
    needs: []
  execution:
    has: [at, change, cluster, digest]
    needs: []
  feedback:
    has: [at, id, principal, rating, reason, surface, turn]
    needs: []
  firing_alert:
    has: [cluster, fingerprint, name, namespace, received_at]
    needs: []
  follow_up:
    has: [at, change, ended, progress, symptom]
    needs: []
  halt:
    has: [at, id, lifted_at, lifted_by, principal, reason]
    needs: []
  history_period:
    has: [cluster, ended_at, id, namespace, resource, started_at]
    needs: []
  history_record:
    has: [at, body, cluster, ended_at, id, name, namespace, owner, resource, size]
    needs: []
  hold:
    has: [at, id, placed_by, reason, released_at, subject]
    needs: []
  inbox:
    has: [announced_at, asker, attempts, body, due_at, finished_at, home, id, key, kind, lane, leased_until, owner, received_at,
      stop_asked_by, throttled_until, turn_at]
    needs: []
  incident:
    has: [brief, care, channel, cluster, conversation, fix, id, joined_at, merged_into, message, namespaces, opened_at,
      problem, replies, resolved_at, severity, state, title, triaged_at, triages]
    needs: []
  incident_alert:
    has: [annotations, cause, ends_at, fingerprint, incident, joined_at, labels, place, severity, starts_at, status]
    needs: []
  incident_event:
    has: [at, id, incident, kind, principal, text]
    needs: []
  job:
    has: [attempts, crashes, due_at, error, every_seconds, leased_until, name, owner, payload]
    needs: []
  night_approval:
    has: [alias, at, change, principal, review, review_due_at]
    needs: []
  noted:
    has: [name, value]
    needs: []
  outbox:
    has: [at, conversation, delivered_at, event, id, position]
    needs: []
  person:
    has: [principal, pseudonym]
    needs: []
  policy_version:
    has: [at, body, digest, id]
    needs: []
  posted:
    has: [at, channel, key, message, root]
    needs: []
  posted_plan:
    has: [at, body, planned_at, pull_request, workspace]
    needs: []
  receipt:
    has: [at, conversation, digest, error, groups, id, principal]
    needs: []
  share:
    has: [conversation, last_turn]
    needs: []
  signin:
    has: [address, at, grace_until, groups, name, principal, verified]
    needs: []
  signin_name:
    has: [name, principal]
    needs: []
  speaker:
    has: [at, conversation, principal]
    needs: []
  spending:
    has: [day, model_tokens, principal, questions]
    needs: []
  team_note:
    has: [at, basis, expires_at, id, principal, subject, text]
    needs: []
  thread:
    has: [at, channel, conversation, root]
    needs: []
  token:
    has: [created_at, expires_at, hash, id, kind, principal, revoked_at, scopes]
    needs: []
  turn:
    has: [answer, at, conversation, id, key, origins, principal, question, question_fields]
    needs: []
  turn_subject:
    has: [subject, turn]
    needs: []
  typed_value:
    has: [expires_at, marker, principal, value]
    needs: []
  watch:
    has: [body, due_at, id, principal, seen]
    needs: []
tools:
  alerts_list:
    has: [cluster, contains, namespace, source]
    needs: []
  cloud_resources:
    has: [cluster, group, metrics, minutes, name, region, source, what, 'what[]=alarms', 'what[]=changes', 'what[]=health',
      'what[]=metrics', 'what[]=quotas']
    needs: []
  compare:
    has: [at, cluster, minutes, name, namespace]
    needs: []
  database_status:
    has: [cluster, services, source]
    needs: []
  dependencies:
    has: [at, cluster, minutes, name, namespace]
    needs: []
  diagnose:
    has: [alert, alert.annotations, alert.description, alert.ends_at, alert.labels, alert.name, alert.others, 'alert.others[].annotations',
      'alert.others[].description', 'alert.others[].ends_at', 'alert.others[].labels', 'alert.others[].name', 'alert.others[].starts_at',
      'alert.others[].status', 'alert.others[].summary', alert.starts_at, alert.status, alert.summary, cluster, kind, name,
      namespace, since_minutes]
    needs: []
  fleet_diff:
    has: [clusters, name, namespace]
    needs: [clusters]
  fleet_find:
    has: [clusters, names, namespace]
    needs: [names]
  fleet_health:
    has: [clusters, name, namespace]
    needs: []
  grafana_dashboard:
    has: [link, panel]
    needs: [link]
  iac_draft:
    has: [add, 'add[].path', 'add[].text', delete, edits, 'edits[].every', 'edits[].line', 'edits[].new', 'edits[].old',
      'edits[].path', environments, repository, revert, title]
    needs: ['add[].path', 'add[].text', 'edits[].new', 'edits[].old', 'edits[].path', title]
  iac_drift:
    has: [beside, cluster, kind, name, namespace, path, release, values]
    needs: []
  iac_grep:
    has: [change, context_lines, exclude, files_only, ignore_case, limit, offset, paths, pattern, regex, repository]
    needs: []
  iac_history:
    has: [author, commit, deleted, end_line, limit, message, path, query, since, start_line, until]
    needs: []
  iac_owner:
    has: [cluster, kind, name, namespace]
    needs: [kind, name]
  iac_read:
    has: [blame, change, paths, repository]
    needs: [paths]
  iac_references:
    has: [kind, kind=, kind=alert, kind=configmap, kind=file, kind=image, kind=local, kind=module, kind=output, kind=resource,
      kind=secret, kind=serviceaccount, kind=value, kind=variable, name, wanted, wanted=, wanted=does, wanted=set, wanted=used,
      where]
    needs: [name]
  iac_review:
    has: [change, cluster, code_only, pull_request, repository, revisions]
    needs: []
  iac_search:
    has: [limit, query]
    needs: [query]
  iac_values:
    has: [differences, environments, live_cluster, offset, seconds, setting, where]
    needs: []
  image_status:
    has: [cluster, image, name, namespace, platform, vulnerability]
    needs: []
  kubernetes_events:
    has: [cluster, kind, limit, name, namespace, warnings_only]
    needs: []
  kubernetes_facts:
    has: [cluster, kind, name, namespace, parts, 'parts[]=pods', 'parts[]=rollouts', saying]
    needs: [name]
  kubernetes_fields:
    has: [cluster, count, exclude, fields, kinds, labels, names, namespace, regex]
    needs: [kinds]
  kubernetes_get:
    has: [cluster, fields, kind, name, namespace]
    needs: [kind, name]
  kubernetes_kinds:
    has: [cluster]
    needs: []
  kubernetes_list:
    has: [cluster, fields, kind, labels, limit, names, names_only, namespace, wide]
    needs: [kind]
  kubernetes_query:
    has: [cluster, descending, group_by, kind, labels, limit, namespace, only_count, order_by, where, 'where[].attribute',
      'where[].operator', 'where[].operator=any of', 'where[].operator=at least', 'where[].operator=at most', 'where[].operator=has',
      'where[].operator=is', 'where[].operator=is not', 'where[].operator=lacks', 'where[].operator=none of', 'where[].value']
    needs: [kind, 'where[].attribute']
  kubernetes_related:
    has: [cluster, kind, name, namespace]
    needs: []
  kubernetes_search:
    has: [cluster, limit, logs, name, namespace, notes, settings, similar, words]
    needs: []
  kubernetes_summary:
    has: [cluster, namespace]
    needs: []
  kubernetes_uses:
    has: [by, by=pods, by=workloads, cluster, kind, kind=configmap, kind=persistentvolumeclaim, kind=secret, kind=serviceaccount,
      name, namespace]
    needs: [kind, name]
  log_search:
    has: [count_by, count_by=, count_by=node, count_by=pod, count_by=time, end, exclude, group_by, labels, level, limit,
      namespace, patterns, query, regex, service, since_minutes, source, start, text, until_minutes, workload]
    needs: []
  metrics_find:
    has: [cluster, source, words]
    needs: []
  metrics_measure:
    has: [at, cluster, minutes, name, namespace, question, question=cost, question=cpu, question=disk, question=error-rate,
      question=gpu, question=gpu-errors, question=gpu-memory, question=latency, question=memory, question=queue, question=restarts,
      question=throttling, question=tokens, question=traffic, source]
    needs: [question]
  metrics_query:
    has: [at, cluster, minutes, query, source, step]
    needs: [query]
  metrics_rank:
    has: [at, cluster, minutes, namespace, source]
    needs: [namespace]
  metrics_targets:
    has: [cluster, everything, source]
    needs: []
  monitors_list:
    has: [contains, namespaces, state]
    needs: []
  object_history:
    has: [cluster, kind, limit, name, namespace, version]
    needs: [kind, name, namespace]
  platform_clusters:
    has: [name, source]
    needs: []
  platform_cost:
    has: [by, by=namespace, by=service, by=team, days, name, source]
    needs: []
  platform_endpoints:
    has: [cluster, name, source]
    needs: []
  platform_runs:
    has: [branch, cluster, id, minutes, name, source, state, state=, state=failed, state=running, state=succeeded]
    needs: []
  platform_tables:
    has: [name, source]
    needs: []
  platform_versions:
    has: [name, source]
    needs: []
  pod_logs:
    has: [cluster, container, contains, namespace, pod, previous, since_minutes, tail]
    needs: [namespace, pod]
  queue_status:
    has: [cluster, services, source]
    needs: []
  recent_changes:
    has: [cluster, minutes, name, namespace, what, 'what[]=creation', 'what[]=edit', 'what[]=node', 'what[]=rollout', 'what[]=scaling']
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
  sql_query:
    has: [query]
    needs: [query]
  terraform_plan:
    has: [about, workspace]
    needs: []
  terraform_review:
    has: [about, pull_request, workspace]
    needs: []
  terraform_validate:
    has: [workspace]
    needs: []
  terragrunt_units:
    has: [about, workspace]
    needs: []
  trace_digest:
    has: [at, cluster, minutes, service, source, trace_id]
    needs: []
