approvals: {}
approvals --config approvals.yaml: {}
approvals --config approvals.yaml --host 0.0.0.0 --port 8443: {}
approve --demo chg-0123456789ab --digest 3fa9c1d20b7e --reason 'fits the runbook' --as approver: {}
approve chg-0123456789ab: {}
approve chg-0123456789ab --digest 3fa9c1d20b7e --reason 'read the diff': {}
approve chg-0123456789ab --token-file token --digest 3fa9c1d20b7e --reason 'as discussed': {}
ask: {}
ask 'give the API 3 replicas in staging': {full: 0}
ask 'what is broken?': {full: 0}
ask 'what is wrong in namespace shop?': {full: 0}
ask 'why does checkout-api fail?': {full: 0}
ask 'why does it crash?': {full: 0}
ask 'why is deployment checkout-api not ready in shop?': {full: 0}
ask --continue 'and which code sets that?': {}
ask --continue 'what changed?': {}
ask --csv E2: {}
ask --demo 'how do I void authorisations?': {full: 0}
ask --demo 'why are all payments in wisteria declined?': {full: 0}
ask --demo --model anthropic:claude-sonnet-5-6 'follow payments-declined.md for wisteria': {}
ask --full 'why is checkout slow?': {full: 0}
ask --model anthropic:claude-sonnet-5-6 'raise the replicas of web to 4 in staging': {}
ask --model anthropic:claude-sonnet-5-6 'what does this error mean?' --input shot.png: {}
ask --model anthropic:claude-sonnet-5-6 --continue 'do the same in prod': {}
ask --patch: {}
ask --replay ./incident-42 'why does checkout fail?': {}
ask --replay alias_moved 'why does scoring fail?': {full: 0}
ask --replay demo 'how is ledger-api?': {full: 0}
ask --replay firewall_closed 'why does orders fail?': {full: 0}
ask E11: {}
ask E3: {}
audit checkpoint: {}
audit export: {full: 0}
audit export --format ocsf -o audit.ndjson: {full: 0}
audit export --since 1000: {full: 0}
audit forget: {}
audit forget oidc:ana@example.com --yes: {full: 0}
audit hold oidc:ana@example.com --reason 'case 4711': {full: 0}
audit holds: {full: 0}
audit key: {full: 0}
audit push: {}
audit release 3: {}
audit show 17: {}
audit tail --json: {full: 0}
audit tail -n 5 --json: {full: 0}
audit verify: {full: 0}
audit verify --demo: {full: 0}
audit verify --json: {full: 0}
audit verify --public-key audit.pub --json: {}
audit verify FILE: {}
audit verify audit-log-2026-03-31.jsonl: {}
changes: {full: 0}
changes --since 1d -n payments: {full: 0}
changes --since 2h: {full: 0}
changes --since 2h checkout: {full: 0}
changes --since 7d checkout: {full: 0}
changes --since 7d orders-db: {full: 0}
chat: {}
chat --continue: {}
chat --demo: {}
chat --replay demo: {}
compare: {}
compare -n payments --since 3h: {full: 0}
compare checkout: {full: 0}
compare checkout --at 2026-03-02T10:00:00Z: {full: 0}
completion --help: {full: 0}
completion bash: {full: 0}
completion fish: {full: 0}
completion zsh: {full: 0}
config add cloud.sources.prod kind=aws region=eu-west-1 profile=readonly: {}
config add cloud.sources.shop kind=azure subscription=5d1c7a52-3f0e-4b7a-9c41-0a6e2f8b9d10: {}
config add platforms.sources.ci kind=github 'repositories=[acme/app]' secret_variable=GH_TOKEN: {}
config check: {full: 0}
config check --config interlock.yaml: {}
config show: {full: 0}
config show --json: {full: 0}
config trust: {}
config trust --revoke: {}
demo: {full: 0}
demo --full: {full: 0}
deny chg-0123456789ab: {}
deny chg-0123456789ab --token-file - --digest 3fa9c1d20b7e --reason 'wrong revision': {}
dependencies: {}
dependencies -n payments --since 3h: {full: 0}
dependencies checkout: {full: 0}
dependencies checkout --at 2026-03-02T10:00:00Z: {full: 0}
doctor: {full: 0}
doctor --dismiss-notes: {full: 0}
doctor --investigate: {}
doctor --json: {full: 0}
doctor --replay demo --json: {full: 0}
doctor --report report.md: {full: 0}
doctor --since 0.3.0: {full: 0}
doctor --since 0.6.0: {full: 0}
doctor --since 0.7.0: {full: 0}
doctor --test-alert: {}
drift: {}
drift -f deploy/api.yaml -n shop: {full: 0}
drift ./charts/api --release ledger --values values-prod.yaml -n shop: {}
drift ./deploy --beside --exit-code: {}
drift ./deploy -n shop: {full: 0}
drift ./deploy/prod: {full: 0}
drift deploy/prod --exit-code: {full: 0}
feedback case fb_1f0c9a52 cases/ --need 'memory limit': {}
feedback case fb_1f0c9a52 cases/ -n shop --need 'memory limit': {}
feedback case fb_1f0c9a52 cases/ -n shop --need 'memory limit' --need 64Mi: {}
feedback down 'the cause was the memory limit': {}
feedback down 'the cause was the memory limit, not the image': {}
feedback down REASON: {}
feedback list --rating down: {full: 0}
feedback list --rating down --json: {full: 0}
feedback up: {}
feedback up 'found it at once': {}
halt: {}
halt --reason 'unexpected change requests': {full: 0}
halt --reason 'unexpected requests at night': {full: 0}
help --all: {full: 0}
help COMMAND: {}
help audit verify: {full: 0}
history: {full: 0}
history --json: {full: 0}
history ID: {}
history chg-0123456789ab: {}
incidents: {full: 0}
incidents --state firing --json: {full: 0}
incidents fixed: {}
incidents fixed inc_1f0c9a52 'rolled feature-store back to revision 1': {}
incidents show ID: {}
incidents show inc_1f0c9a52: {}
index build: {full: 0}
index build --knowledge ./runbooks --yes --json: {full: 0}
index fetch-model: {}
index fetch-model --folder ./all-MiniLM-L6-v2: {}
index rebuild: {full: 0}
index status --json: {full: 0}
index verify: {}
init: {}
init --edits: {}
init --model anthropic:claude-sonnet-5-6: {}
init --namespace monitoring --namespace argocd: {}
init --tasks IMAGE: {}
init --team ... --helm-rollback shop: {}
init --team ops.example.com --image IMAGE --build --postgres URL --issuer URL --approvers sre: {}
init --team ops.example.com --pilot shop --image IMAGE --build --issuer URL --approvers sre --slack: {}
init --terraform: {}
init --terraform --login git.example.com/ops=GIT_TOKEN: {}
init --yes --model ollama:qwen3 --output '~/.config/interlock/interlock.yaml': {}
logs: {full: 0}
logs --demo acquirer -n wisteria --grep approved --limit 5: {full: 0}
logs --json: {full: 0}
logs --source loki --since 10m: {}
logs -l app=checkout -l tier=web --json: {full: 0}
logs -n shop --level error --follow: {}
logs -n shop --level warn --patterns: {full: 6}
logs -n shop --patterns: {full: 6}
logs ./syslog --level error: {}
logs app.log app.log.1.gz --patterns: {}
logs checkout: {full: 0}
logs checkout --patterns: {full: 0}
logs checkout --source pods: {}
logs checkout --source prod-loki --since 2d --limit 500: {}
logs checkout -n shop --since 10m --grep 'timeout|refused': {full: 0}
manual: {full: 0}
manual connect/clouds: {full: 0}
manual connect/logs: {full: 0}
manual guides/reviews: {full: 0}
manual reference/json: {full: 0}
manual slack: {full: 0}
manual upgrade-notes: {full: 0}
mcp: {}
mcp --replay demo --toolset all: {}
mcp install --client claude --plugin '~/interlock-plugin': {}
mcp install --client claude --url https://interlock.example/mcp --token: {}
mcp install --client codex: {full: 0}
mcp install --client vscode: {full: 0}
mcp install --client zed --replay demo: {full: 0}
mcp install --demo --client vscode: {full: 0}
mcp-servers accept grafana: {}
mcp-servers accept grafana list_alerts: {}
mcp-servers list: {}
metrics alerts --namespace shop: {full: 0}
metrics cost --since 1d: {}
metrics cost checkout-api --namespace shop: {}
metrics cpu --since 1d: {}
metrics cpu checkout-api --namespace shop: {}
metrics disk --since 1d: {}
metrics disk checkout-api --namespace shop: {}
metrics error-rate --since 1d: {}
metrics error-rate checkout: {}
metrics error-rate checkout-api: {}
metrics error-rate checkout-api --namespace shop: {}
metrics find gpu memory: {full: 0}
metrics find http duration: {full: 0}
metrics gpu --since 1d: {}
metrics gpu checkout-api --namespace shop: {}
metrics gpu embedding-worker --since 1d: {}
metrics gpu-errors --since 1d: {}
metrics gpu-errors checkout-api --namespace shop: {}
metrics gpu-memory --since 1d: {}
metrics gpu-memory checkout-api --namespace shop: {}
metrics latency --since 1d: {}
metrics latency checkout-api --namespace shop: {}
metrics memory --namespace shop: {}
metrics memory --since 1d: {}
metrics memory checkout-api --namespace shop: {}
metrics query 'sum by (code) (rate(http_requests_total[5m]))' --since 1d --step 600: {full: 0}
metrics query 'sum by (pod) (rate(http_requests_total[5m]))' --since 3h: {full: 0}
metrics query up: {full: 0}
metrics query up --since 1h --svg up.svg: {full: 0}
metrics queue --since 1d: {}
metrics queue checkout-api --namespace shop: {}
metrics restarts --since 1d: {}
metrics restarts checkout-api --namespace shop: {}
metrics targets: {full: 0}
metrics targets --all: {full: 0}
metrics throttling --since 1d: {}
metrics throttling checkout-api --namespace shop: {}
metrics tokens --since 1d: {}
metrics tokens checkout-api --namespace shop: {}
metrics traffic --since 1d: {}
metrics traffic checkout-api --namespace shop: {}
notes: {}
notes add 'ledger-api is slow while it compacts': {}
notes add --days 14 --subject releases 'shop is frozen': {}
notes confirm: {}
notes delete note_1f0c9a52b7e4: {}
notes edit note_1f0c9a52b7e4 'shop is frozen until May': {}
notes list ledger: {full: 0}
notes list ledger --json: {full: 0}
owner: {}
owner cm/app-config -n payments --knowledge ./infrastructure --json: {}
owner deployment/checkout -n shop: {full: 0}
owner deployment/payments-api -n payments: {full: 0}
planner: {}
planner --config planner.yaml --host 0.0.0.0 --port 8080: {}
planner --port 8081: {}
policy check: {}
policy check --schema: {full: 0}
policy check DIR: {}
policy check policies/: {full: 0}
policy diff OLD DIR: {}
policy diff policies.old/ policies/: {}
policy explain: {}
policy explain oidc:ana read --tool pod_logs --resource prod-eu -n payments: {}
policy explain oidc:bo decide --tool rollout-undo --resource prod-eu --risk high: {}
policy explain oidc:cy send --tool model --kind Provider --resource anthropic --cluster dev: {}
policy from-access DIR: {}
policy from-access policies/: {}
policy sign DIR --key ana.key --as oidc:ana: {}
policy sign policies/ --key ana.key --as oidc:ana: {full: 0}
policy test DIR: {}
policy test policies/: {full: 0}
postmortem ID: {}
postmortem inc_1f0c9a52: {}
proposals: {full: 0}
proposals --state proposed --json: {full: 0}
proposals --unreviewed: {full: 0}
proposals review chg-0123456789ab --agree --token-file token --reason 'the right rollback': {}
proposals show chg-0123456789ab: {}
providers: {}
providers --registry https://registry.example.com: {}
redact: {full: 0}
redact --batch --json: {full: 0}
redact --json: {full: 0}
replay diff ./before ./after: {}
replay diff ./before ./after --json: {}
replay diff A B --json: {}
replay list: {full: 0}
replay record: {}
replay record ./all --cluster-url http://127.0.0.1:8001: {}
replay record ./incident-42 --namespace shop: {}
replay record ./incident-42 --namespace shop --namespace ml: {}
replay serve demo --port 8001: {}
request: {}
request --break-glass: {}
request end-change --arg change=ID: {}
request keep-change --arg change=ID: {}
? 'request patch-object --arg namespace=shop --arg kind=ConfigMap --arg name=settings --arg ''fields={"data": {"pool": "20"}}'' --reason ''the pool is full'''
: {}
request rerun-job --arg namespace=ml-training --arg name=train-42 --reason 'the registry was down': {}
? request restore-version --arg kind=ConfigMap --arg namespace=shop --arg name=settings --arg version=cd31955334380ddf --reason 'api crashes since the edit'
: {}
? request rollout-undo --arg cluster=prod --arg namespace=shop --arg kind=Deployment --arg name=checkout --arg revision=41 --reason 'revision 42 crashes since 10:40'
: {}
request run-task: {}
? 'request run-task --arg namespace=ops-tasks --arg task=cache-set-config --arg ''parameters={"setting": "maxmemory", "value": "128mb"}'' --reason ''the cache is full'''
: {}
'request run-task --arg namespace=ops-tasks --arg task=reindex --arg ''parameters={"tenant": "eu"}'' --reason ''stale index''': {}
? 'request run-task --arg namespace=shop --arg task=helm-rollback-shop --arg ''parameters={"release": "web"}'' --reason ''bad upgrade'''
: {}
? request scale --arg namespace=shop --arg kind=Deployment --arg name=ranker --arg replicas=3 --arg until=2h --reason 'load test'
: {}
request scale --arg namespace=shop --arg kind=Deployment --arg name=web --arg replicas=6 --arg until=2h --reason load: {}
? request scale --arg namespace=shop --arg kind=Deployment --arg name=web --arg replicas=6 --pull-request --cause 'the sale starts at noon' --reason load
: {}
request scale --arg namespace=shop --arg kind=Deployment --arg name=web --arg replicas=6 --reason load: {}
resume: {}
resume --token-file token --reason 'it was a test': {}
resume --token-file token --reason 'it was a test; the alert rule is fixed': {}
review: {full: 0, shallow: 0, uncommitted-settings: 0}
review '$BASE..HEAD' --code-only --markdown --fail-on danger --advice --advice-cache .interlock-advice: {full: 5, shallow: 1, uncommitted-settings: 5}
review '$BASE..HEAD' --fail-on review: {full: 5, shallow: 1, uncommitted-settings: 5}
? review 'origin/$CHANGE_TARGET..HEAD' --code-only --markdown --fail-on danger --advice --advice-cache '$WORKSPACE_TMP/advice'
: {full: 5, shallow: 1, uncommitted-settings: 5}
review 'origin/$CHANGE_TARGET..HEAD' --fail-on review: {full: 5, shallow: 1, uncommitted-settings: 5}
? review 'origin/$GITHUB_BASE_REF..HEAD' --code-only --markdown --fail-on danger --advice --advice-cache '$RUNNER_TEMP/advice'
: {full: 5, shallow: 1, uncommitted-settings: 5}
review 'origin/$GITHUB_BASE_REF..HEAD' --fail-on review: {full: 5, shallow: 1, uncommitted-settings: 5}
review --demo: {full: 0, shallow: 0, uncommitted-settings: 0}
review --json: {full: 0, shallow: 2, uncommitted-settings: 0}
review --pull-request 412: {full: 0, shallow: 2, uncommitted-settings: 0}
review --pull-request 412 --repository infra: {full: 0, shallow: 2, uncommitted-settings: 0}
review --rendered old/ new/: {}
review --rendered old/ new/ --code-only: {}
review --work-tree: {full: 0, shallow: 0, uncommitted-settings: 0}
review --workspace NAME: {}
review --workspace prod: {}
review --workspace staging: {}
review DIR: {}
review HEAD: {full: 0, shallow: 2, uncommitted-settings: 0}
review infra/prod: {full: 0, shallow: 0, uncommitted-settings: 0}
review main..: {full: 0, shallow: 1, uncommitted-settings: 0}
review main..HEAD: {full: 0, shallow: 1, uncommitted-settings: 0}
review main..HEAD --code-only: {full: 0, shallow: 1, uncommitted-settings: 0}
review main..HEAD --code-only --advice: {full: 0, shallow: 1, uncommitted-settings: 0}
review main..HEAD --fail-on danger,new-access,weakened: {full: 5, shallow: 1, uncommitted-settings: 5}
review main..HEAD --fail-on stop: {full: 5, shallow: 1, uncommitted-settings: 5}
review main.tf: {}
review origin/main..HEAD --code-only --fail-on danger: {full: 5, shallow: 1, uncommitted-settings: 5}
review origin/main..HEAD --code-only --markdown --fail-on danger: {full: 5, shallow: 1, uncommitted-settings: 5}
review origin/main..HEAD --fail-on review: {full: 5, shallow: 1, uncommitted-settings: 5}
review plan.json --code infra/prod: {full: 0, shallow: 0, uncommitted-settings: 0}
review plan.json --fail-on data-lost --fail-on public: {full: 0, shallow: 5, uncommitted-settings: 0}
review plan.json --fail-on review: {full: 0, shallow: 5, uncommitted-settings: 0}
review plan.json --fail-on stop: {full: 0, shallow: 5, uncommitted-settings: 0}
review plan.json --markdown: {full: 0, shallow: 0, uncommitted-settings: 0}
revoke ID --reason TEXT: {}
revoke chg-0123456789ab --reason 'it recovered by itself': {}
revoke chg-0123456789ab --token-file token --reason 'stop the drain': {}
runbooks draft inc_1f0c9a52: {}
runbooks gaps: {full: 0}
runbooks gaps --json: {full: 0}
runbooks lint: {full: 0}
runbooks lint --knowledge ./runbooks: {full: 0}
runbooks lint --knowledge ./runbooks --knowledge ./alert-rules --json: {}
runbooks lint --replay demo: {}
runbooks stale --knowledge ./runbooks --days 90: {full: 0}
runbooks stale --knowledge ./runbooks --replay demo --json: {full: 0}
search: {}
search 'database failover': {full: 0}
search --batch FILE --json: {}
search --knowledge ./runbooks 'quota exceeded' -k 3 --json: {full: 0}
search --knowledge ./runbooks --batch queries.jsonl --json: {}
search KubePodCrashLooping: {full: 0}
search OOMKilled: {full: 0}
serve: {}
serve --config interlock.yaml --port 8443: {}
serve --demo --open: {}
serve --demo --replay demo: {}
serve --open: {}
serve --replay demo --host 0.0.0.0 --new-token: {}
serve --replay demo --open: {}
settle: {}
settle chg-0123456789ab --applied --token-file token --reason 'the template is the new one': {}
settle chg-0123456789ab --not-applied --token-file token --reason 'revision is unchanged': {}
show: {}
show chg-0123456789ab: {}
show chg-0123456789ab --json: {}
slack: {}
slack --config interlock.yaml: {}
slack --replay demo: {}
slack manifest: {full: 0}
slack manifest --url https://ops.example.com: {}
sql: {full: 0}
sql 'DESCRIBE nodes': {full: 0}
sql 'SELECT ServiceName, sum(BilledCost) FROM file('"'"'costs.csv.gz'"'"') GROUP BY 1' --input costs.csv.gz: {}
sql 'SELECT action, count(*) FROM plan GROUP BY 1' --input plan.json: {full: 0}
sql 'SELECT kind, count(*), sum(cost_usd), sum(rated_down) FROM usage GROUP BY 1': {full: 0}
sql 'SELECT namespace, count(*) FROM pods GROUP BY 1': {}
sql 'SELECT namespace, sum(gpus) FROM pods WHERE NOT finished GROUP BY 1': {}
sql 'SELECT status, count(*) FROM logs WHERE workload = '"'"'web'"'"' AND ts > now() - INTERVAL 1 HOUR GROUP BY 1': {full: 6}
sql 'SELECT status, count(*) FROM logs WHERE workload = '"'"'web'"'"' GROUP BY 1': {full: 6}
sql --replay demo 'SELECT namespace, count(*) AS pods FROM pods GROUP BY 1 ORDER BY 2 DESC': {full: 0}
store backup '~/interlock-0.7.0.backup': {}
store backup FILE: {full: 0}
store backup FOLDER --keep 7: {full: 0}
store backup interlock-2026-11-23.backup: {full: 0}
store expire: {full: 0}
store expire --days 90: {full: 0}
store migrate: {full: 0}
store migrate --admin USER: {}
store migrate --roles: {}
store migrate --roles --admin postgres: {}
store migrate --roles --wait 120: {}
store move: {}
store redact: {full: 0}
store restore: {}
store restore FILE: {}
tasks list: {}
tasks manifests: {}
token create: {}
token create person:ana --person --scope read --scope request --days 30: {full: 0}
token create svc:alertmanager --scope alerts --days 365: {full: 0}
token create svc:grafana --scope metrics --days 90: {full: 0}
token create svc:reports --scope read: {full: 0}
token create svc:terraform-ci --scope plans: {full: 0}
token list --json: {full: 0}
token revoke 0123456789ab: {}
tools call: {}
tools call --json: {}
tools call cloud_resources source=prod: {}
tools call cloud_resources what=quotas name=g5.xlarge: {}
tools call database_status source=orders: {}
tools call diagnose --replay demo namespace=ml-platform: {full: 0}
tools call flags_list project=shop: {}
tools call fleet_diff 'clusters=["staging","prod"]': {}
tools call fleet_find 'names=["checkout"]': {full: 0}
tools call fleet_health: {full: 0}
tools call image_status name=checkout: {full: 0}
tools call kubernetes_list --replay demo kind=pods namespace=checkout --json: {full: 0}
tools call kubernetes_list kind=pods namespace=shop: {}
tools call kubernetes_related kind=certificate name=portal-tls: {}
tools call object_history kind=configmap namespace=shop name=settings: {}
tools call platform_runs: {}
tools call platform_runs source=airflow: {}
tools call platform_runs state=failed: {}
tools call queue_status source=broker: {}
tools call terraform_validate workspace=staging: {}
tools call tickets_read number=1: {}
tools call trace_digest service=checkout: {}
tools list --json: {full: 0}
triage: {}
triage - --pick 2: {}
triage --demo: {full: 0}
triage --replay demo: {full: 0}
triage alert.json: {full: 0}
triage alert.json --replay DIR: {}
values: {full: 0}
values 'memory limit' --where api: {full: 0}
values 'memory limit' --where web: {full: 0}
values 'memory limit|replicas' --where api: {full: 0}
values --diff -e staging -e prod: {full: 0}
values --diff -e staging -e prod --where database: {full: 0}
values --knowledge .: {full: 0}
values replicas: {full: 0}
watch list: {full: 0}
watch list --json: {full: 0}
watch stop w1f0c9a5: {}
watch until healthy deployment/web -n shop --timeout 10m: {}
watch until restarted: {}
watch until rolled-out deployment/web -n shop: {}
watch until rolled-out deployment/web -n shop --timeout 10m: {}
