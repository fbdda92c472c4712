# Without values: one pod that reads its own cluster, changes nothing, and is reached by a port-forward with a token.
# docs/start/install.md goes from there to a team's installation. Each `secret` names a Secret in the release's namespace.

image: interlock:0.8.0          # the image of every pod of the chart
imagePullPolicy: IfNotPresent   # when a node pulls the image: Always, IfNotPresent or Never
imagePullSecrets: []            # names of Secrets

cluster: local                  # what people call this cluster
clusterLabels: {}               # such as {environment: prod, region: eu}; a question can name their values
# Further clusters that the chat reads, by workload identity (docs/operate/clusters.md). NAME: {url: "https://...", ca: BASE64, aliases: [], labels: {}}
# with eks: {name: NAME_IN_AWS, region: eu-west-1, roleArn: "arn:aws:iam::..."} or aks: {tenantId: ..., clientId: ...}
clusters: {}
replicas: 1                     # of the chat; more than one needs postgres
host: ""                        # the chat's DNS name, served over https
ca: ""                          # a ConfigMap with ca.crt: your company's CA, trusted beside the public ones

ingress:                        # for `host` and `approvals.host`
  enabled: true                 # false: you route to the Services yourself
  className: ""                 # the IngressClass to use; empty: the cluster's default
  tlsSecret: ""                 # a certificate for both hosts; empty: the controller's default
  clusterIssuer: ""             # or a ClusterIssuer of cert-manager, which makes a certificate for each host
  annotations: {}               # added to each Ingress; they override the chart's own annotations

postgres:                       # without it: SQLite on the pod's volume
  url: ""                       # postgresql://OWNER@HOST:5432/DATABASE?sslmode=require, without the password
  secret: ""                    # the Secret with the owner's password; not needed for a url with &login=
  passwordKey: postgres-password   # of the owner, who needs CREATEROLE; only the migration and a restore get it
  # An administrator as whom the migration creates the owner and the database. Delete the Secret after the installation.
  admin: {user: "", secret: interlock-postgres-admin, passwordKey: password}
  serviceAccountAnnotations: {} # the owner's workload identity, for a url with &login=aws or &login=entra instead of a password

oidc:                           # without it: one token, admin-token of the keys
  issuer: ""                    # the URL of your identity provider; setting it turns the sign-in on
  clientId: ""                  # its redirect address is https://HOST/login/callback
  secret: ""                    # the Secret that holds the client secret of clientId
  clientSecretKey: oidc-client-secret   # the key of the client secret in that Secret

access: {}                      # groups of the identity provider, for ask, request, approve, connect and operate; beside ask, namespaces: {GROUP: [NAMESPACE]}
changes: {}                     # beside access: {one_approver_for_routine: true, urgent_fixes: true, rate_by_effect: true, requester_may_sign: true, approval_days: 3, not_production: [{cluster: main, namespace: staging, groups: [dev]}]}
policyBundle: ""                # or a ConfigMap with a signed bundle (docs/operate/policy.md)

pilot:                          # changes without PostgreSQL or a second host: the chat holds the write credential and the signing key
  namespaces: []                # turns the pilot on; the only ones it may change. It needs host and oidc, and takes approvals.edits and approvals.steps
  moving: false                 # with restoring, `namespaces` and the split values: the idle pod is the pilot's, for `interlock store move`

approvals:                      # the service that previews, takes decisions and executes
  host: ""                      # turns changes on; needs host, postgres and oidc
  clientId: ""                  # an OIDC client of its own, so that the chat never holds an ID token that can decide
  secret: ""                    # empty: oidc.secret
  clientSecretKey: approvals-client-secret   # the key of this client's secret in that Secret
  namespaces: []                # the only ones it may change; empty: all, and nodes
  strictNamespaces: false       # also refuse tasks and pull requests for other namespaces, and name the limit in each refusal; a moved pilot has it
  alertmanager: {}              # {url: ...}: where approved silences are made; a pilot or strictNamespaces limits them to its namespaces
  # Object edits, with their role and admission policy: {startingSet: true}, and the keys of docs/guides/edits.md. Needs Kubernetes 1.30.
  # {open: [local/shop], api_groups: [serving.kserve.io]} lets people sign any change in the namespace shop; local/* opens the cluster.
  edits: {}
  # Where pull requests are opened; only this service gets the tokens. NAME: {kind: github, repositories: [acme/gitops], secret: team,
  # secretKey: NAME-write-token, readSecretKey: ""}, and the other keys of docs/guides/pull-requests.md
  # Drafts may change only what a forge lists: editable: [{repository: acme/gitops, paths: [apps]}]
  forges: {}
  steps: false                  # allow several steps under one approval
  # Tasks (docs/guides/tasks.md; Kubernetes 1.30 or later). Each `secret` is in the task's namespace and has the key URL. A starting set:
  #   end-session: {uses: postgres-end-session, namespace: ops-tasks, secret: postgres}
  #   cancel-query: {uses: postgres-cancel-query, namespace: ops-tasks, secret: postgres}
  #   park-message: {uses: rabbitmq-park-message, namespace: ops-tasks, secret: rabbitmq}
  #   helm-rollback-shop: {uses: helm-rollback, namespace: shop}   # no secret; its account can read that namespace's Secrets
  # A task with `request` sends one HTTP call, such as the retry of an Airflow task (docs/guides/requests.md).
  tasks: {}
  taskImage: ""                 # Interlock's image with its digest, for shipped tasks; empty: `image`
  serviceAccountAnnotations: {} # this service's workload identity
  settings: {}                  # as `settings`, for this service alone
  extra: {env: [], volumes: [], volumeMounts: []}   # more variables, volumes and mounts for this service's pod
  resources:                    # the CPU and memory of this service's container
    requests: {cpu: 50m, memory: 192Mi}   # what the node reserves for it
    limits: {memory: 512Mi}     # the most that it may use

model:                          # without it: the fixed report
  name: ""                      # provider:name (docs/connect/models.md)
  url: ""                       # the address of the model's API; empty: the provider's usual one
  secret: ""                    # the Secret that holds the API key; empty: the chart passes no key
  apiKeyKey: model-key          # the key of the API key in that Secret

slack:                          # Socket Mode (docs/connect/slack.md)
  secret: ""                    # the Secret that holds the Slack tokens; setting it turns Slack on
  botTokenKey: slack-bot-token  # the key of the bot token (xoxb-) in that Secret
  appTokenKey: slack-app-token  # the key of the app-level token (xapp-) in that Secret
  clientId: ""                  # only for an app with token rotation; the Secret then has these two keys too
  clientSecretKey: slack-client-secret   # the key of the app's client secret, for token rotation
  refreshTokenKey: slack-refresh-token   # the key of the refresh token (xoxe-), for token rotation

knowledge:                      # the runbooks and code that the chat searches
  # Runbooks and infrastructure code, each pulled by a container of its own:
  # NAME: {url: "https://...", ref: main, secret: team, tokenKey: git-token}, and readers, include, exclude, kind of docs/connect/runbooks.md
  # Each clone has the history of its ref, up to historyMb (500; 0: only the newest commit).
  git: {}
  checkSeconds: 30              # how often each ref is compared with its remote, and pulled if it has moved; 0: never
  refreshMinutes: 15            # between pulls of a ref that has not moved, and of the wikis in settings.knowledge.sources

# Where previews fetch charts and modules, for the chat and the approvals: the keys of docs/guides/reviews.md. The cache takes up to 800 MB of each volume.
# prefixes: [charts.example.com, {url: ghcr.io/acme, user: interlock, secret: team, secretKey: upstream-token}]; `mirror` can have a secret too.
# If you set networkPolicy.egress, allow these hosts there.
upstream: {}

planner:                        # a pod that makes Terraform plans, and holds no credential but its own (docs/guides/terraform-plans.md)
  enabled: false                # run the planner; without it, the workspaces below are not planned
  # NAME: {repository: a name in knowledge.git, path: envs/staging}, and the other keys of docs/guides/terraform-plans.md.
  # path and root (by default the whole repository) start at the top of the repository. state is a file of the planner's pod.
  # environment is written to ConfigMaps. For a secret, use secretVariables: {db_password: {secret: terraform, secretKey: db-password}}.
  # Plans ignore the repository's include, and the health page can quote any file. With readers, include or exclude, accept that with sharesAllFiles: true.
  workspaces: {}
  binary: tofu                  # terraform needs an image built with --build-arg PROGRAMS=terraform
  providers: {}                 # HOST/NAMESPACE/TYPE/VERSION: the SHA-256 of the zip, or a list of them. Each pod downloads them at its start.
  registry: ""                  # a registry that serves them in place of their own
  providerVolume: {}            # or a volume that holds a mirror: {persistentVolumeClaim: {claimName: providers}}
  moduleSources: []             # fetched outside the planner: [{url: "https://git.example.com/ops", secret: team, secretKey: git-token}]
  replicas: 1                   # the number of planner pods; plans are spread over them
  concurrency: 1                # plans at once in each replica; they share its memory
  serviceAccountAnnotations: {} # its read-only workload identity
  podAnnotations: {}            # added to the planner's pods, which do not get the top-level podAnnotations
  podLabels: {}                 # added to the planner's pods, beside the top-level podLabels
  egress:                       # the rules of its NetworkPolicy: DNS, HTTPS, and the clouds' identity agents
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}, {port: 443, protocol: TCP}]
    - {to: [{ipBlock: {cidr: 169.254.0.0/16}}], ports: [{port: 80, protocol: TCP}, {port: 988, protocol: TCP}]}
  extra: {env: [], volumes: [], volumeMounts: []}   # more variables, volumes and mounts for the planner's pods
  resources:                    # the CPU and memory of the planner's container
    requests: {cpu: 250m, memory: 1Gi}   # what the node reserves for it
    limits: {memory: 3Gi}       # in Mi or Gi; each of the `concurrency` plans gets a share of it

prometheus: {url: ""}           # read for metrics
alertmanager: {url: ""}         # read for firing alerts and silences; it sends alerts with alertmanager-token of the keys

# NAME: {kind: mlflow, url: "https://...", secret: team, secretKey: mlflow-token}, and the other keys of docs/connect/platforms.md.
# AWS and Google log in by serviceAccountAnnotations.
platforms: {}

# NAME: the keys of docs/connect/traces.md or docs/connect/databases.md. `secret` names a Secret, whose key is secretKey or NAME-password.
traces: {}                      # jaeger: {kind: jaeger, url: "http://jaeger-query.tracing:16686", plain_http: true}
databases: {}                   # orders: {kind: postgres, host: postgres.data.svc, user: interlock, secret: team}
queues: {}                      # broker: {kind: rabbitmq, url: "https://rabbitmq.data.svc:15671", user: interlock, secret: team}
registries: {}                  # ghcr: {url: "https://ghcr.io", user: interlock, secret: team}
cloud: {}                       # prod: {kind: azure, subscription: ID}; the pod's workload identity logs in

keys:                           # the signing keys, tokens and database passwords that Interlock itself uses
  # A Job makes the Secret RELEASE-keys once, with everything in files/keys.txt. Or name a Secret of yours that has those keys,
  # each with 32 or more random letters and digits. It needs planner-key only while the planner is on. A pilot needs pilot-key too.
  secret: ""

reads: []                       # more rules for the read role: [{apiGroups: [example.com], resources: [widgets]}]

# Any key of docs/reference/settings.md; it wins over what the chart sets. Write a secret as {from_env: NAME} or {from_file: PATH}.
# The approvals service gets the sections audit, clusters, identity, policy, rendering, store and upstream too.
settings: {}
extra: {env: [], volumes: [], volumeMounts: [], containers: []}   # of the chat's pods; only the chat gets the cluster's token

persistence:                    # a volume for each pod: SQLite, the audit spool, checkpoints, the index, backups
  enabled: true                 # false: these files are lost when the pod is deleted
  size: 5Gi                     # the size of each pod's volume
  storageClass: ""              # the StorageClass of the volumes; empty: the cluster's default

backup:                         # a CronJob that backs up Interlock's database
  enabled: true                 # also needs persistence, or else both `claim` and postgres
  schedule: "17 2 * * *"        # when it runs, in cron syntax
  keep: 7                       # how many of the newest backups are kept, if they fit the volume
  claim: ""                     # a PersistentVolumeClaim of yours; empty: the volume of the approvals' pod, or of the first chat pod

restoring: false                # stops the service, and leaves one idle pod to restore a backup in

monitoring:                     # a ServiceMonitor and a PrometheusRule, for the Prometheus operator
  enabled: false                # create both; the operator's CRDs must be installed
  labels: {}                    # added to both, so that your Prometheus selects them

networkPolicy:                  # limits connections; `from` and `egress` apply to the chat and approvals pods
  enabled: true                 # create a NetworkPolicy for the chat, the approvals and the planner
  from: []                      # peers that may connect; empty: all, to the service's port alone
  egress: []                    # rules; empty: no limit

resources:                      # the CPU and memory of the chat's container
  requests: {cpu: 500m, memory: 384Mi}   # what the node reserves for it
  limits: {memory: 1Gi}         # the most that it may use
podSecurityContext:             # on OpenShift, set the three ids to null
  runAsNonRoot: true            # refuse to start a container as root
  runAsUser: 65532              # the user id of the processes in every pod
  runAsGroup: 65532             # the group id of those processes
  fsGroup: 65532                # the group that owns the mounted volumes
  fsGroupChangePolicy: OnRootMismatch   # change a volume's owner only if its top folder has another one
  seccompProfile: {type: RuntimeDefault}   # the filter for system calls
serviceAccountAnnotations: {}   # of the chat's account, for a cloud's workload identity
podAnnotations: {}              # added to the chat and approvals pods
podLabels: {}                   # added to every pod of the chart
nodeSelector: {}                # the labels that a node must have to run any pod of the chart
tolerations: []                 # the node taints that every pod of the chart tolerates
