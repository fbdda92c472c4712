# What an operator must do after an upgrade, oldest release first. `revision` is the release's database schema.
# A note applies if one of its `settings` patterns matches (see setting_uses.py), or if it has none.
# `details` are further advice in Markdown, which the doctor does not print. Their links start at the repository's root.
# This is the one source of upgrade advice: `make docs` writes docs/reference/upgrade-notes.md from it.
- version: 0.1.0
  revision: r0014
  notes: []
  details:
    - "Three releases report this version. These steps are for an upgrade to the last one, 82ca05ea."
    - "**Security:** Replace each password that a rollback's approval summary showed from a container's `env` or arguments. Stored summaries stay as they were signed. If you ran 35b23e1a, also rotate passwords in the arguments of command-line clients, and the credential of an API server without TLS."
    - "**Security:** If you set `agent.base_url` and a fallback model of another provider, rotate the fallback's key, and give it its own `url`. If LangSmith tracing was on, it received evidence."
    - "Paste the Slack manifest again, for the scopes `files:read`, `mpim:read` and `mpim:history`."
    - "Check your scripts: `interlock logs` exits with 6 when a search may have missed lines, and `drift --exit-code` fails for what it did not compare."
    - "Check your policy: a rule that allows requests for every action also allows the pull request actions."
    - "Approvers get a direct message in Slack. To prevent that, set `slack.approvers_asked: 0`."

- version: 0.2.0
  revision: r0017
  notes:
    - settings: [policy.bundle, clusters.named.NAME.impersonate, "*.readers"]
      security: true
      change: Shared answers could show namespaces and sources that their reader may not read.
      action: Check `conversation.read` in the audit log for who opened a link, and check old answers in Slack.
    - settings: [serve.traces.content]
      security: true
      change: Tool arguments reached the trace collector although the policy kept their source from it.
      action: If you have such a rule, check the collector's data.
    - settings: ["agent.*=openai:*", "agent.*=azure_openai:*"]
      security: true
      change: The provider may have stored the requests to models that need the Responses API.
      action: If you used gpt-6, a gpt-5 pro model or Codex, delete the stored responses.
    - settings: [terraform.workspaces.NAME.backend.type=azurerm]
      security: true
      change: An Azure storage account key or connection string, given in place of a SAS token, was sent in the URL.
      action: If you configured one, rotate the key.
    - settings: [approvals.enabled]
      security: true
      change: An interrupted change could resume after its approval had expired.
      action: Check `interlock history` for changes that ended after their expiry.
    - settings: [terraform]
      security: true
      change: A plan with unreadable changes could pass.
      action: Review again any plan that Terraform or OpenTofu did not write.
    - settings: [alerts]
      change: An alert with an unknown cluster label is no longer triaged on the default cluster.
      action: If the label differs from your cluster's name, set clusters.named.NAME.aliases.
  details:
    - "With separate database roles, run `interlock store migrate --roles`. The chart does so."
    - "Do not rely on earlier triages of alerts that had an unknown cluster label."
    - "With several clusters, write \"in namespace prod\" for a namespace, because \"in prod\" selects clusters."
    - "Let programs accept a `verdict` of null in an answer's JSON."
    - "The executor's role gains `patch` on ConfigMaps and Services, for `restore-version`."

- version: 0.3.0
  revision: r0020
  notes:
    - security: true
      change: Secrets in the configuration files of servers, or after escaped punctuation in JSON, were not redacted.
      action: Rotate those that your ConfigMaps, logs or indexed files hold. If older replicas ran during the migration, run `interlock store redact`.
    - settings: [knowledge.sources, knowledge.folders]
      security: true
      change: The history of code could reveal committed secrets.
      action: Rotate secrets that were committed to a connected repository. The audit log lists each `iac_history` call.
    - settings: [traces.sources, databases.sources, queues.sources]
      security: true
      change: Traces, databases and queues ignored a policy's namespace rules.
      action: If you have such rules, check the audit log for `trace_digest`, `database_status`, `queue_status` and `dependencies`.
    - settings: [terraform.workspaces]
      security: true
      change: A plan could pass although its code read files outside `root`.
      action: Review such workspaces again.
    - settings: [knowledge.chroma.path]
      security: true
      change: Chroma can write leftover process memory, secrets included, into its folder.
      action: Protect the folder at knowledge.chroma.path, or use a server.
    - settings: [platforms.sources.NAME.kind=databricks]
      change: Readers of a Databricks source also see its pipelines, table metadata and grants.
      action: Check the source's `readers`.
    - settings: ["*.readers", team.reviewers]
      change: Readers and reviewers now also match by the groups of policy.yaml and of the SCIM directory.
      action: Check who is in those groups. For metrics, the first matching group of `readers` applies.
    - settings: [mcp]
      change: MCP results are cut at 10,000 bytes, and `interlock mcp` ignores a clone's settings until you trust them.
      action: Run `interlock config trust` in the clone. Raise mcp.max_result_bytes if a program needs whole results.
    - settings: [knowledge.sources, knowledge.folders]
      change: A question no longer embeds edited pages, and the service needs more memory for its vectors.
      action: Without a service and the local model, run `interlock index build` after edits. To save memory, set knowledge.vectors to exact.
    - settings: ["*.questions_at_once"]
      change: questions_at_once no longer counts questions that wait for a model.
      action: To limit the calls to your model as before, set agent.questions_waiting to 0.
    - settings: [approvals.forges.NAME.kind=github, approvals.forges.NAME.kind=gitea]
      change: Pull requests commit through POST /graphql on GitHub, and POST /contents on Gitea.
      action: Allow these in a proxy that filters paths.
    - settings: [databases.sources.NAME.kind=redis]
      change: The state of a Redis Cluster is now read.
      action: For a cluster, add `+cluster|info +cluster|nodes` to the login.
    - settings: [cloud.sources.NAME.kind=aws]
      change: AWS events and Lambda functions are now read.
      action: Give the role the permissions that `interlock manual connect/clouds` lists.
    - settings: [cloud.sources.NAME.kind=azure]
      change: The nodes of AKS are now read.
      action: Let the Azure login read the node resource group.
  details:
    - "**Security:** Indexing a PDF imported Python modules from the current folder. Check machines that indexed in a folder that you do not trust."
    - "**Security:** Do not paste commands from earlier answers. They run on your current context, and have no warning."
    - "The migration reads all stored history, evidence and conversations once, to mask secrets. It does not mask backups, recordings, proposals or the audit log."
    - "Upgrade a separate approvals service first."
    - "If a PostgreSQL source uses the login of the owner of Interlock's own database, give the source its own login."
    - "With approvals on, let your sign-in provider grant MCP clients the scope `interlock:request`."
    - "Check who is in the groups of `policy.yaml` and of the SCIM directory, because the restrictions of wiki pages now count them too."
    - "To let drafts become pull requests, list their paths in `approvals.forges.NAME.editable`."
    - "If your log store needs more than five seconds, raise `agent.source_seconds`."
    - "A question may take 600 seconds (`agent.max_seconds`). Check that your proxy and your grace period wait that long."
    - "For similar words beside literal matches, pass `similar: true` to `kubernetes_search`."
    - "A Kafka source now uses its `azure` login. If your own code needs `llama-index-vector-stores-chroma`, install it yourself."

- version: 0.4.0
  revision: r0024
  notes:
    - security: true
      change: A reviewed branch could run commands, hide files or accept its own findings. A review now takes its settings from the base commit.
      action: If CI reviewed branches that you do not trust, rotate that job's credentials and repeat the reviews. Let CI fetch the whole history.
    - security: true
      change: Secrets in template defaults, after YAML anchors or in unusually written Secrets could reach a model and stored results.
      action: Rotate any that your code holds, and any configured credential with both a non-ASCII letter and one of & < ".
    - settings: ["*=HTTPS://*"]
      security: true
      change: A source whose address begins with HTTPS in capitals was read without a check of its certificate.
      action: Rotate its credential if you do not trust the network.
    - settings: [knowledge.*exclude]
      security: true
      change: An exclusion could match less than it seemed to. It now matches at any depth and in any letter case.
      action: Check whether the files that it missed held secrets, and whether it now hides too much.
    - settings: [approvals.forges.NAME.editable]
      security: true
      change: A draft could change the wrong person's address, or destroy data or grant rights with one approver.
      action: Check merged drafts, and request open ones again.
    - change: A review could pass what it had not rendered. It is now incomplete, so `--fail-on review` can newly fail.
      action: List remote charts and modules in upstream.prefixes, and check their upgrades that you merged after a pass.
    - change: A search for an e-mail address or an IBAN could miss matches, and old markers now match nobody.
      action: Repeat the searches that you relied on, and save notes about people again.
    - settings: [platforms.sources.NAME.kind=github]
      change: Interlock says that CI passed only after it has read all checks.
      action: Give the GitHub login read access to Checks and Commit statuses.
    - settings: [clusters.named]
      change: A call in an Istio mesh counts as allowed only if the `sidecars` were read.
      action: With Istio, let Interlock's cluster role read them. The chart does so.
    - settings: [policy.access]
      change: To request or approve, an id needs an e-mail address or an entry in identity.people.
      action: Give one to each person whom the check `changes` names, within 14 days of the upgrade.
    - settings: [approvals.tasks]
      security: true
      change: A session task could end a later transaction on the same connection.
      action: Update approvals.task_image, and request open session tasks again.
    - settings: [store.url=postgres*]
      change: An administrator who created the database stayed a member of its owner's role.
      action: If you created it so, run `interlock store migrate --admin USER` again.
    - settings: [knowledge.sources.git]
      change: Clones now keep their history, which their readers can see.
      action: To keep only the newest commit, set the chart's historyMb to 0.
    - settings: [knowledge.chroma]
      change: Chroma ignores .env.
      action: Move any CHROMA_* values into the environment.
  details:
    - "**Security:** One person with two ids could give both signatures, and an edit could give a CronJob any image or access to the node. Check `interlock history`."
    - "**Security:** Rotate secrets that were committed in the `data` of a Secret or in a `secretGenerator`'s file, and private keys that were logged."
    - "ONNX Runtime stored a device id, and may have sent Microsoft facts about the machine. You can delete `Microsoft/DeveloperTools/.onnxruntime` below your home folder. In Python, mind [the order of imports](docs/operate/connections.md#telemetry-of-dependencies)."
    - "With separate database roles, run `interlock store migrate --roles`. The chart does so."
    - "Request open drafts again, because they become stale."
    - "In CI, set `fetch-depth: 0`, because a review takes its settings and acceptances from the base commit. An untracked `interlock.yaml` needs `interlock config trust` or `--config`."
    - "Give session tasks `transaction_start` or `statement_start`, which `database_status` prints."
    - "Check programs that read `drift`: where Argo CD, Flux or Helmfile deploys the folder, its paths start at the repository's root. Programs that read a review's text get a new sentence before `Review of …`."
    - "Check rules that name the environment `default`: a folder such as `weu-prod` is now an environment."
    - "If a renderer needs more than 450 MB, raise `INTERLOCK_RENDER_MEMORY_MB`."
    - "Where user namespaces are denied, Git, Helmfile and Terraform run under Landlock and seccomp. To refuse them instead, set `INTERLOCK_LANDLOCK_MAX_VERSION=0`."
    - "To read AWS's quotas, grant `servicequotas:ListServiceQuotas` and `ec2:DescribeInstanceTypes`."
    - "The [starting policy and the night rule](docs/operate/starting-policy.md) stay off until you turn them on. `interlock doctor` shows how."

- version: 0.5.0
  revision: r0025
  notes:
    - settings: [logs.sources, metrics.sources]
      security: true
      change: Repeated filters can find out a hidden value in a remote log or metric store.
      action: Check who has that right in redaction.unredacted_search. Without that setting, nobody has it.
    - security: true
      change: A sensitive value could turn a plan's stop into pass, and a review's comment can tell facts from the cluster.
      action: Repeat the reviews of plans with sensitive outputs or secret variables. Add `--code-only` in CI if outsiders read your pull requests.
    - settings: [agent.base_url, agent.models.NAME.url]
      security: true
      change: A gateway's key could go to the provider's public address.
      action: Rotate the key if you used it with `--demo --model`, or with a file that waited for `config trust`.
    - security: true
      change: A password under a table's column or after a bold label was not redacted, nor was an API key of 8 to 15 digits.
      action: Rotate any that your runbooks, logs or settings hold.
    - settings: [policy, approvals.enabled, "*.readers"]
      security: true
      change: A repeated key silently removed a freeze or an access list, and a pattern in a rule matched nothing. They now apply.
      action: Run `interlock config check`.
    - settings: [approvals.tasks]
      security: true
      change: A Helm rollback could delete volume claims, and a request was sent although a hidden field of its target had changed.
      action: Update approvals.task_image to this version.
    - settings: [approvals.tasks.NAME.request.file, approvals.tasks.NAME.request.declaration]
      change: An unquoted 0123, no, 1.10 or {job} now keeps its text, which can change a request's call.
      action: Check the `body` of your requests, and apply `interlock tasks manifests` again.
    - settings: [approvals.tasks.NAME.request.uses=databricks-add-group-member]
      change: databricks-add-group-member now refuses an account group before the approval.
      action: Apply `interlock tasks manifests` again, and request open ones again. For account groups, enable databricks-add-account-group-member.
    - settings: [approvals.enabled]
      change: A drain, a series of steps or a pull request that an older version began sends nothing more.
      action: Check `interlock history` for interrupted or stale changes, and request them again.
    - settings: [approvals.split]
      change: An older approvals service ignores a withdrawn request.
      action: Upgrade it too. The chart does so.
    - settings: [store.url=postgres*]
      change: The database has a new schema.
      action: With separate roles, run `interlock store migrate --roles`. The chart does so.
    - settings: [terraform.rules]
      change: The review of a plan file now applies terraform.rules, from the target branch's newest commit.
      action: Check whether your pipelines still pass.
    - settings: [terraform.workspaces.NAME.posted_by]
      change: Chat no longer shows a posted plan of an older commit.
      action: On Gitea and Azure DevOps, post the plan of the head commit instead of a trial merge.
    - settings: [agent.max_tokens, policy.bundle]
      change: A model's requests are larger, and cached tokens count fully in a budget that you set.
      action: Check your token budgets, in agent.max_tokens and in the policy.
  details:
    - "**Run `interlock config check` with the new version before you upgrade**, because a [restriction that had no effect](docs/operate/policy.md) may start to hold."
    - "**Let running drains, steps and pull requests finish before you upgrade.** Upgrade the approvals service before the chat service."
    - "**Security:** Rotate secrets that were logged, because repeated filters could reveal them."
    - "**Security:** A plan could quote a forbidden repository or an excluded file, and a draft could render any private package below a listed prefix. Look in the audit log for who read them."
    - "With `one_approver_for_routine`, bounded growth of a GPU request needs one approver instead of two."
    - "Paste the Slack manifest again for `files:write`, or files become links."
    - "Check your programs. A review's `digest` covers the redacted review, `inputs_digest` is keyed, and a state's `sha256` covers its lineage and serial. An absent count is 0, and a missing namespace is an error. A repeated request returns the open change."
    - "Check your pipelines: `doctor`, `config check`, `runbooks lint`, `logs` and `review` can newly fail. Run `terraform init` before `review DIR --fail-on review`."
    - "If `doctor` should test a registry or a connector, set its `sample_image` or `sample_arguments`."
    - "If conda's Python wrote your SQLite database, run `VACUUM` on it once, to remove the deleted text that earlier versions left there."
    - "Before a rollback to 0.4.0, stop the watches of merges. Afterwards, request open changes again."

- version: 0.6.0
  revision: r0029
  notes:
    - settings: [store.url=postgres*]
      change: The database has tables for attached files, the incident memory and the results of queued questions, and each replica opens a second pool of connections.
      action: With separate roles, run `interlock store migrate --roles`. The chart does so.
    - settings: [approvals.split]
      change: An older approvals service ignores holds, and a "stop" between steps.
      action: Upgrade it too. The chart does so.
    - settings: [logs.sources]
      change: A log store can now find whole words beyond the scan, also for people who may not search it unredacted.
      action: If searches are cut, set redaction.word_search to people.
    - settings: [terraform.workspaces]
      security: true
      change: A plan of another state, other variables, an older commit or one target could make a review pass.
      action: Post the plans of open pull requests again, and repeat their reviews.
    - settings: [terraform.workspaces.NAME.pipeline.hcp_runs]
      security: true
      change: The token that downloads plans from HCP Terraform can also apply them.
      action: Post the plans instead, and revoke that token.
    - security: true
      change: A secret could stay unredacted in a CSV cell, a query's table, Grafana's secureJsonData or a log, and a review could show a sensitive Terraform variable.
      action: Rotate such secrets, also a table's column of secrets, a pod's own `env` in its log, and sensitive Terraform values that are in Git.
    - settings: [approvals.enabled]
      security: true
      change: A token without the scope request could request or withdraw a change in words.
      action: Add that scope to the tokens that should do so.
  details:
    - "If `review --fail-on stop` now fails for code that you do not deploy, list that code under `rendering.not_deployed` on the target branch."
    - "If your pipeline overrides a variable's default, declare that in the workspace's `var_files` or `environment`. Otherwise its plan does not [count for the review](docs/guides/terraform.md)."
    - "Earlier incidents are recalled by their title alone. In the SQL table `threads`, most earlier answers show only to their asker. Earlier history and recordings can still show secrets from logs."
    - "A token needs the scope `request` to cancel a change on its page. An OAuth token with `interlock:read` alone only reads."
    - "A reader role of your own needs Flux's `artifactgenerators`, and `list` and `watch` on Jobs, HorizontalPodAutoscalers, NetworkPolicies and Ingresses. To follow merges through a generated artifact, set its `originRevision`."
    - "A chat replica requests 500m of CPU instead of 100m. Check that your nodes have room, or set `resources.requests.cpu`. The chart's backup job needs an image of this version."
    - "Turn on [`urgent_fixes`](docs/operate/starting-policy.md#change-a-switch) only after both services are upgraded. It cancels open edits, and lifts a `defaults.pods` of exactly 50; write a cap to keep that limit."
    - "For uploads, let your proxy accept 50 MB. The chart does so for ingress-nginx."
    - "The service waits up to four minutes for a model's rate limit. To give up earlier, set `agent.retries`. If a search of log files is now cut, raise the source's `seconds`."
    - "If Ollama's answers say that the context was full, raise `agent.context_tokens`."
    - "For a gateway's alias without `claude` in its name, set `base_model`, so that prompts are cached."
    - "Finish the rollout promptly, because a replica of 0.5.0 cannot read all new findings."

- version: 0.7.0
  revision: r0029
  notes:
    - change: Reviews are stricter. A lost protection or condition, or a suspended backup, is `review`. A change that no rule judged is `incomplete`.
      action: Check whether your pipelines still pass. `interlock manual upgrade-notes` lists the verdicts.
    - security: true
      change: A review without a plan could pass a harmful change that it had not evaluated, or that no rule had judged.
      action: Review open pull requests again.
    - security: true
      change: A SecureString in AWS's JSON, a password in a table of `az`, a Secret's data in a diff, and a sensitive Terraform variable outside a review were not redacted.
      action: Rotate any that your code, runbooks, logs or attached files hold.
    - settings: [store.url=postgres*]
      security: true
      change: "`interlock store migrate --roles` let its roles read the owner's other tables in the schema `public`."
      action: If another application has tables there, revoke the grants of `interlock_chat` and `interlock_approvals` on its tables and sequences.
    - settings: [approvals.enabled]
      security: true
      change: A corrected request stayed open if the correction had other steps.
      action: Check the open requests, and withdraw those that were corrected.
    - settings: [slack]
      change: Outside Slack, a private channel's turns and findings need a process that can look up the channel's members.
      action: Set slack.bot_token in each chat process that shows them.
  details:
    - "Install again with [`constraints.txt`](docs/start/your-cluster.md#install), also in CI, to get the tested libraries."
    - "`--fail-on danger` newly fails if `prevent_destroy` is lifted, a protection is switched off, or a policy loses a condition. `--fail-on review` also fails for a suspended backup, and if [no rule judged a changed value](docs/reference/reviews.md#changes-that-no-rule-judged)."
    - "The default MCP tools gain `iac_draft`, `team_knowledge`, `recent_changes` and `iac_owner`. To keep your list, name its sets in `mcp.toolsets`."
    - "Check your programs: `diagnose` fails for a namespace that does not exist. In SQL, the columns `decisions` and `details` show `Name (id)`. A webhook with over 1,000 alerts needs a `groupKey`."
    - "To keep answers and approval summaries in their threads, add `all_posts: true` to a channel in `alerts.audiences`. Every member then sees what its group may read."
    - "If answers say that `agent.max_seconds` was used up, give the replica more CPU."
    - "A variable of one line loses its final line break, as a secret file does. `TF_VAR_` variables stay exact."
    - "Finish the rollout promptly, because a replica of 0.6.0 cannot read all new answers."

- version: 0.8.0
  revision: r0030
  notes:
    - settings: [logs.sources, metrics.sources]
      security: true
      change: Nobody searches a log or metric store unredacted without a grant. Without one, LogQL parsers, Cloud Logging queries and filtered counts are refused, and a log search scans only the newest lines.
      action: 'Add `redaction: {word_search: people}` to find ids beyond the scan. Grant the right with `redaction: {unredacted_search: {"logs:NAME": [GROUP]}}`, or to all with `unredacted_search: everybody`. If you had no such setting, rotate secrets that were logged.'
    - security: true
      change: Passwords under some labels, Terraform's write-only arguments and stored secrets, and a pod's literal secrets in log stores, events and spans were not redacted.
      action: Rotate those that your runbooks, code, logs or attached files hold. The upgrade notes list the forms.
    - settings: [policy.access.namespaces]
      security: true
      change: These groups no longer see series, alerts, spans, silences and incidents that have no namespace. Those of nodes stay visible, and so do the incidents of the group's own channel.
      action: Give such data the label `namespace`, for example from `k8s.namespace.name`. Or name the group in the source's `readers_without_namespace`. Nodes' series and alerts need a connected metric store that keeps `node_exporter_build_info`, `kubelet_node_name`, `cadvisor_version_info` and `kube_node_info`.
    - settings: [approvals.alertmanager]
      security: true
      change: Where `approvals.clusters.NAME.namespaces` limits writes, as in a pilot, a silence needs an exact matcher for one of those namespaces.
      action: Request open silences again with such a matcher, and check those that Interlock has made.
    - settings: [policy.bundle]
      change: An approver must be allowed to read a change in order to decide on it, also in a terminal.
      action: Permit your approvers to `read` with the tool `proposals` in the namespaces for which they decide.
    - settings: [approvals.enabled]
      change: A request from chat is always a press, also without `request_by_press`. Somebody who only talked can then approve, and so can the requester of an earlier equal change, unless it was denied. Waiting proposals keep their requesters and stay valid.
      action: "Remove `request_by_press: false`, `bystanders_may_approve: true` and `requesters_per_change: true` from `changes` in the settings, the Helm values or the bundle. Until then, every press is refused. A program that read an answer's `requests` must pass an entry of `offers` to `POST /api/v1/changes` or to MCP's `request_change`."
    - settings: [approvals.enabled]
      change: A `stop` from somebody who joined a request now ends it for all, also from another thread.
      action: Tell your team to press "Leave the request" on the change's page if the others still need it.
    - settings: [approvals.split]
      change: "`interlock doctor` and the health page report an older approvals service as down, because it writes no heartbeat."
      action: Upgrade it too. The chart does so.
    - settings: [slack]
      change: The buttons under answers from before the upgrade no longer work, because they carry no digest.
      action: Ask again for an offer that you still need. Waiting changes and their cards are not affected.
    - change: A file that repeats a key is refused. With such settings or such a policy, Interlock does not start. Such a task, request or skill is withheld, and such a `.interlock-accept.yaml` or `replay.yaml` fails its command.
      action: Run `interlock config check` before the upgrade, and join the values of each repeated key. Keep the earlier values too, because their restrictions applied. For `policy sign --replaces`, give a copy of the active bundle that has only the last values.
    - change: The values of an Argo CD or Flux source are unknown if it names a tag, a commit, another branch or another repository.
      action: List the repository in `upstream.prefixes` to have them rendered. If your default branch is not `main` or `master`, give a Git source that `ref`.
    - change: A review passes only if every changed value was judged, so `--fail-on review` on the code alone is stricter. `--fail-on danger` also fails if a needed program is missing, or if a unit no longer renders.
      action: On the code alone, gate with `--fail-on danger`, and install the programs that render your code in that job. Pin Interlock's version there, as the recipes do.
    - change: The local embedding model is another file. Until it is installed and the sections are embedded again, search matches keywords only.
      action: Run `interlock index fetch-model`, and then `interlock index build`. The image holds the model, and a service embeds by itself. Without a network, run `hf download Xenova/all-MiniLM-L6-v2 onnx/model_quantized.onnx tokenizer.json --local-dir DIR` elsewhere, and add `--folder DIR`. A mirror must serve that repository.
    - change: Without a language model, or when none answers, a question gets a fixed report on the namespaces and workloads that it names exactly. Counts, lists, values, "is it safe" and other languages are no longer understood, also in scheduled checks.
      action: Set `agent.model`, or use the commands that the upgrade notes list, such as `interlock sql`. Check scripts and scheduled checks that ask such questions, because they still get an answer.
  details:
    - "Interlock needs Python 3.14. Install it with `uv tool install --force --python 3.14`, as [the manual](docs/operate/upgrade.md) shows. Copy the installation steps of the [CI recipe](docs/reference/ci-files.md) again. In a clone, run `make clean`. If you build the image with your own `BASE`, it must have Python 3.14 as `python3`."
    - "Python 3.14 refuses a private certificate authority that lacks key identifiers, for the libraries of Confluence, Databricks and Google. If `interlock doctor` reports that, issue the certificate again."
    - "Without a language model, count and list objects with `interlock sql`, read logs with `interlock logs`, and list the changes of a period with `interlock changes --since 2h`. No command judges whether an action is safe; the card of `interlock request` shows its dry run and its risk."
    - "For code, use `interlock values`, `interlock owner`, `interlock search` and `interlock drift`. For a Terraform plan, use `interlock review --workspace NAME`."
    - "For other sources, use `interlock tools call` with `metrics_measure`, `metrics_query`, `alerts_list`, `cloud_resources`, `platform_runs`, `platform_versions`, `platform_endpoints` or `platform_cost`. Across clusters, use `fleet_health`, `fleet_find` or `fleet_diff`. Slack and the browser have no such commands, and need a language model."
    - Without a language model, write the exact name of a cluster, namespace, workload or pod, also in a watch. A report covers one cluster, and its `brief` can be about another workload of the namespace.
    - 'The report has the entry "No language model read your question" in `notices`, and no longer the line about the missing model in `limits`. A program should test whether `mode` is `built-in`.'
    - "Without a language model, a typed fix must be the whole message, and have one of these forms: `scale web to 4`, `roll back web`, `restart web`, `set the memory limit of web to 1Gi` or `drain node-3`. Any other wording gets the report. Use `interlock request` for other changes."
    - "`store.retention_days` of 0 or less is refused. Write 1 to keep as little as possible, or 3650 to keep data for long."
    - "`store backup`, `store expire`, `store redact`, and `audit verify`, `export`, `forget` and `hold` fail where no database exists. Run them beside your settings, or run `interlock store migrate` first."
    - In a channel whose members have different rights, an answer goes privately if its model read anything that a member may not read. A channel with a [declared audience](docs/guides/alerts.md#declare-a-channels-audience) shows its group's view.
    - "`bystanders_may_approve` no longer withholds a thread's comments from the model. In Slack, a draft or a long offer is confirmed on a page, which needs `serve.public_url`."
    - A request that would leave too few approvers is refused, also from the command, the API and MCP. The refusal says who else can make it.
    - People who sign in with one shared token are all signed out when one of them signs out.
    - The search index and the caches of code are rebuilt at their first use. Stored answers, evidence and recordings are not redacted again.
    - A patch that was saved before the upgrade can still fit two places. Ask for the draft again before you apply it. A draft that edits a file with a secret gets no patch; request a pull request, or edit by hand.
    - Alerts that `alerts.rules` send to different channels no longer share an incident. To keep them in one thread, give them one channel.
    - While replicas of 0.7.0 still run, a card or a reply can be posted twice, an incident's new fix is shown to all its readers, and a sign-out does not count there. Finish the rollout promptly.
    - A change that 0.4.0 or an earlier release proposed ends as stale, and writes nothing. Request it again.
    - Former Python import paths and member names are gone, and so is `Runtime(parts)`. Use `interlock.connect` and `interlock.plugin`; all other modules are internal.
    - Use `interlock index fetch-model` in place of `python -m interlock.index.embedding.build`.
    - "`interlock manual` no longer knows the names of pages that were removed. Without a name, it lists the pages."
    - If a program expects the checks `not_live`, `sessions_apart`, `maintenance_mode`, `switched_off`, `queue_renamed`, `empty_run`, `slow_service`, `node_routing` or `wrong_namespace`, remove them there.
    - "**Security:** Without a `redaction` setting, as in the chart's defaults, every reader of a log or metric store could find out a secret in it by repeated searches. Unless you had set `unredacted_search`, rotate secrets that were logged or are in labels."
    - "**Security:** A literal secret in a pod's `env`, `command` or `args` was shown where the program had written it without a name into a log store, an event or a span. Rotate each one that your store, events or traces contain. [Limits](docs/concepts/redaction.md#limits) remain."
    - "**Security:** A password was shown under a label with further words (`Password for backup`, `DB_PASSWORD_REPLICA`), as plain words beside a label, as an expression's fallback, and in one column of psql. Rotate those in your runbooks, code, objects, logs and attached files."
    - "**Security:** A secret on the line below its key, or in a list such as `api_keys:`, was shown, also where a log store's level filter dropped the key. Rotate those in logged settings and in code."
    - "**Security:** Terraform's write-only arguments (`password_wo`), and the values of most resources and blocks that store a secret (`azurerm_key_vault_secret`), were shown. So was a value in an old commit that was marked `sensitive` later. Rotate each such value that was ever committed. Delete review comments that quote one."
    - "**Security:** A signed-in person without the right to ask could open a shared conversation about an attached file, and download its table. Rotate secrets in such files. `conversation.read` and `evidence.read` in the audit log name the readers."
    - "**Security:** A session's cookie still worked after a sign-out, and could approve a change while the sign-in was recent. Sign out once, or replace both services' `serve.session_key` to end all sessions."
    - "**Security:** After a restore, or `audit forget` on SQLite, an old button could request another change in its presser's name. A retry could request a denied or withdrawn change again. Both still needed approval. Check the open requests."
    - "**Security:** If Slack failed for over a minute, a \"stop\" was dropped, and the change could run once it was approved. Check the changes that ran during such an outage. Upgrade the approvals service too."
    - "**Security:** An approver's reason was not in the audit log, and could be edited unnoticed. Older reasons are shown as not covered."
    - "**Security:** `store backup` in the wrong folder saved an empty database, and `audit forget` there erased nothing. Check that your backups have rows. Repeat such an erasure."
    - "**Security:** An incident's fix named the object and value of a change in another namespace, and was posted to channels that may not read it. A verified answer could repeat words of an uncited read. Delete such posts. Stored fixes keep their text; `interlock incidents fixed` replaces one."
    - "**Security:** A namespace group could read other teams' series, alerts, spans, silences and incidents that had no namespace, the request to end any silence, the ids of other changes, and alerts that a storm carried into its channel. Rotate any secret that those hold."
    - "**Security:** A pilot, or `strictNamespaces`, did not limit silences. An approver who may not read a change could decide on it in a terminal. Check the silences that Interlock has made."
    - "**Security:** With `word_search`, the notice of a limit confirmed a guessed word of a frequently logged password, or of another namespace. Rotate weak passwords that are logged often."
    - "**Security:** After a nearby edit, `git apply` could put a draft's edit into an identical block of another environment. Check commits that were made from such a patch."

- version: unreleased
  revision: r0030
  notes:
    - security: true
      change: Files that Git ignores, such as `.env`, could reach reviews, answers, the index and your model's provider.
      action: Rotate the credentials in such files of your local sources. To keep searching an ignored folder, list it in `knowledge.folders`.
    - security: true
      change: A diff showed secrets that its files hid. A secretGenerator's files, and copies of a declared secret in other files, were shown too.
      action: Rotate those in diffs that you gave to Interlock, and in repositories that it read.
    - settings: [approvals.enabled]
      security: true
      change: A request with `until` showed current values to a requester who may not read the namespace. One person could point staging at production's IPv6 address, SRV name or pod name.
      action: Check such requests, and the changes that one person signed alone.
    - change: A review that reaches its time limit now fails `--fail-on danger`.
      action: If yours does, raise `rendering.max_seconds` on the target branch, or set `INTERLOCK_RENDERING__MAX_SECONDS` in the job.
    - settings: [approvals.enabled]
      change: A draft that changes an Ingress class, or a custom resource that no rule rates, is high risk. A draft that is open at the upgrade can end as stale, and then writes nothing.
      action: Request open drafts again.
    - settings: [approvals.enabled]
      change: A change that did not go back is open until somebody settles it, also an old one. `interlock proposals` lists it, and changes that must still go back.
      action: Undo each, or run `interlock settle ID --applied --reason TEXT`. In scripts, choose changes with `--state`.
    - settings: [approvals.enabled]
      change: The stage `gone` no longer says that this change ended the symptom, and can follow `not_helped`. `unknown` only says that the symptom could not be measured.
      action: Check scripts that read `follow_up`.
  details:
    - An open proposal that would cancel a return ends as stale; request it again. After a restore, request the undos that it lists.
    - Upgrade the chat and approvals services together. An older release cannot show the changes that this one stores, so go back only with a backup.
    - Reading a local clone needs `git`. The search index is rebuilt at its first use.
    - If Git ignores a chart's `values-ENV.yaml`, track it or name it in `rendering.releases`. It no longer makes an environment by itself.
    - A secretGenerator's files are hidden. A draft can add or replace a whole value that is no secret; make other edits by hand.
    - A plain value under a name such as `api_key_id` is now shown. Rename one that holds a secret.
    - A policy bundle that lists tools must permit `proposals`, or Slack shows no details of a change.
    - Without a language model, `verdict.state` is `unknown` where the diagnosis has a caveat. An empty search by level is incomplete if it met unknown levels, so `interlock logs` then exits with 6.
    - Counts of log lines can rise, because lines without a message or a known time now count. Attach a file again to tell its secrets apart in SQL.
    - "Commands that only list, and `interlock doctor` without a model, no longer create a database. `interlock store migrate` does."
