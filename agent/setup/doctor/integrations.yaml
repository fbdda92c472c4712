# One record for each integration. The manual (`make docs`), `interlock doctor` and the image's lock (`make lock`) follow from it.
#   page:      its page or section in the manual, from docs/connect
#   settings:  it is in use if one of these patterns matches; see setting_uses.py
#   real:      the real program that it ran against, and the test file or eval that did so. Without this, it is a preview.
#              An emulator, a fake or a recording is a mock.
#   remark:    what the run does not cover
#   extras, programs:  what it needs. The image has them, unless in_image is false.

Clusters and deployers:
  Kubernetes:
    page: ../operate/clusters.md#connect-a-cluster
    settings: [clusters]
    real: {service: Kubernetes 1.34, proof: tests/system/live/test_live_equals_recorded.py}
  Amazon EKS:
    page: ../operate/clusters.md#run-on-eks
    settings: [clusters.named.NAME.eks]
    remark: The chart's values were only rendered.
    extras: [aws]
  Azure AKS:
    page: ../operate/clusters.md#run-on-aks
    settings: [clusters.named.NAME.aks]
    remark: The chart's values were only rendered.
    extras: [azure]
  Argo CD:
    page: delivery.md#argo-cd
    real: {service: Argo CD 3.4, proof: lab-argocd}
    remark: Hubs, EKS and the status of ApplicationSets met only mock servers.
  Flux: {page: delivery.md#flux}
  Istio: {page: ../concepts/diagnosis.md}
  Helm:
    page: ../guides/code.md
    real: {service: Helm, proof: tests/approvals/tasks/test_helm_real_server.py}
    programs: [helm]
  Helmfile:
    page: ../guides/code.md
    real: {service: Helmfile, proof: tests/tools/iac/rendering/test_kubernetes_values.py}
    programs: [helmfile]
  Kustomize:
    page: ../guides/code.md
    real: {service: Kustomize, proof: tests/tools/iac/rendering/test_kubernetes_values.py}
    programs: [kustomize]
  OCI registries:
    page: databases.md#image-registries
    settings: [registries.sources]
    real: {service: Distribution 2.8.2, proof: tests/tools/sources/registries/test_real_registry.py}
    remark: Token services, ACR, ECR and Trivy met only mock servers.

Models:
  Anthropic:
    page: models.md
    settings: ['agent.*=anthropic:*']
    extras: [anthropic]
  OpenAI:
    page: models.md
    settings: ['agent.*=openai:*']
    extras: [openai]
  Azure OpenAI and AI Foundry:
    page: models.md
    settings: ['agent.*=azure_openai:*', 'agent.*=azure_ai:*']
    extras: [openai]
  Databricks models:
    page: models.md
    settings: ['agent.*=databricks:*']
    extras: [openai]
  Amazon Bedrock:
    page: models.md
    settings: ['agent.*=bedrock_converse:*']
    extras: [bedrock]
  Gemini:
    page: models.md
    settings: ['agent.*=google_genai:*', 'agent.*=google_vertexai:*']
    extras: [google]
  Ollama:
    page: models.md
    settings: ['agent.*=ollama:*']
    extras: [ollama]
  OpenAI, Azure and Ollama embeddings:
    page: runbooks.md
    settings: [knowledge.embedder.provider=openai, knowledge.embedder.provider=azure, knowledge.embedder.provider=ollama]
  Bedrock embeddings:
    page: runbooks.md
    settings: [knowledge.embedder.provider=bedrock]
    extras: [aws]
  Vertex AI embeddings:
    page: runbooks.md
    settings: [knowledge.embedder.provider=vertex]
    extras: [vertex]

Chat, sign-in and logins:
  Slack:
    page: slack.md
    settings: [slack.bot_token]
    extras: [slack]
  PagerDuty:
    page: platforms.md#find-owners-and-who-is-on-call
    settings: [alerts.pagerduty, connectors.sources.NAME.kind=pagerduty]
  OpenID Connect:
    page: ../operate/sign-in.md
    settings: [identity.oidc]
    real: {service: oidc-provider, proof: install}
    remark: Entra ID, Google, Keycloak and GitLab met only mock servers.
  SCIM directories:
    page: ../operate/policy.md
    settings: [identity.directory]
  AWS login:
    page: connection-options.md#use-a-cloud-login
    settings: ['*.aws', store.url=*login=aws*, terraform.workspaces.NAME.network.aws_profile]
    extras: [aws]
  Entra login:
    page: connection-options.md#use-a-cloud-login
    settings: ['*.azure', store.url=*login=entra*, agent.models.NAME.login=entra]
    extras: [azure]
  Google login:
    page: connection-options.md#use-a-cloud-login
    settings: ['*.google']
    extras: [vertex]

Documents:
  Git:
    page: runbooks.md#git
    settings: [knowledge.sources.git]
    real: {service: Git, proof: tests/index/git/test_clone.py}
    programs: [git]
  Git over SSH:
    page: runbooks.md#git
    settings: ['*=ssh://*', knowledge.sources.git=git@*]
    remark: No test reaches an SSH server.
    programs: [git, ssh]
  Confluence:
    page: runbooks.md#confluence
    settings: [knowledge.sources.reader=confluence]
    extras: [confluence]
  Notion:
    page: runbooks.md#notion
    settings: [knowledge.sources.reader=notion]
    extras: [notion]
  SharePoint:
    page: runbooks.md#sharepoint
    settings: [knowledge.sources.reader=sharepoint]
    extras: [sharepoint]
  Excel and PowerPoint files:
    page: runbooks.md#file-formats
    real: {service: openpyxl and python-pptx, proof: tests/index/readers/test_office.py}
    extras: [office]
  Chroma:
    page: runbooks.md#keep-the-index-current
    settings: [knowledge.chroma]
    real: {service: Chroma, proof: tests/index/store/test_chroma.py}

Logs:
  Loki:
    page: log-stores.md#loki
    settings: [logs.sources.NAME.kind=loki]
    real: {service: 'Loki, built from source', proof: prove-log-stores}
  OpenSearch:
    page: log-stores.md#opensearch
    settings: [logs.sources.NAME.kind=opensearch]
    real: {service: OpenSearch 3.5, proof: prove-log-stores}
  VictoriaLogs:
    page: log-stores.md#victorialogs
    settings: [logs.sources.NAME.kind=victorialogs]
    real: {service: VictoriaLogs 1.26, proof: prove-log-stores}
  Log files:
    page: log-stores.md#files-and-journald
    settings: [logs.sources.NAME.kind=files]
    real: {service: files on disk, proof: tests/tools/sources/logs/test_files.py}
  journald:
    page: log-stores.md#files-and-journald
    settings: [logs.sources.NAME.kind=journald]
    real: {service: journalctl, proof: tests/tools/sources/logs/test_journald.py}
    programs: [journalctl]
    in_image: false
  Elasticsearch:
    page: log-stores.md#elasticsearch
    settings: [logs.sources.NAME.kind=elasticsearch]
  Datadog:
    page: log-stores.md#datadog
    settings: [logs.sources.NAME.kind=datadog]
  Splunk:
    page: log-stores.md#splunk
    settings: [logs.sources.NAME.kind=splunk]
  CloudWatch Logs:
    page: log-stores.md#cloudwatch-logs
    settings: [logs.sources.NAME.kind=cloudwatch]
    extras: [aws]
  Cloud Logging:
    page: log-stores.md#cloud-logging
    settings: [logs.sources.NAME.kind=cloudlogging]
    remark: See also Google login.
  Log Analytics:
    page: log-stores.md#log-analytics
    settings: [logs.sources.NAME.kind=loganalytics]
    remark: See also Entra login.

Metrics and traces:
  Prometheus:
    page: metrics.md#prometheus-and-alertmanager
    settings: [metrics.sources]
    real: {service: Prometheus 2.42, proof: tests/tools/sources/metrics/test_command.py}
    remark: Thanos, Mimir, VictoriaMetrics and hosted stores met only mock servers.
  Alertmanager:
    page: metrics.md#prometheus-and-alertmanager
    settings: [metrics.alertmanagers, approvals.alertmanager]
    real: {service: Alertmanager 0.25, proof: prove-alerts}
  Grafana:
    page: metrics.md#grafana
    settings: [grafana.sources]
  Jaeger:
    page: traces.md#jaeger-and-tempo
    settings: [traces.sources.NAME.kind=jaeger]
    real: {service: Jaeger 1.31, proof: tests/tools/sources/traces/test_trace_stores.py}
    remark: The `/api/v3` of newer versions met only a mock server.
  Tempo:
    page: traces.md#jaeger-and-tempo
    settings: [traces.sources.NAME.kind=tempo]
  Application Insights:
    page: traces.md#application-insights
    settings: [traces.sources.NAME.kind=appinsights]
    remark: See also Entra login.
  OpenTelemetry collectors:
    page: ../operate/service.md#export-traces
    settings: [serve.traces.endpoint]
    extras: [otel]

Databases and queues:
  PostgreSQL:
    page: databases.md#postgresql-and-pgbouncer
    settings: [databases.sources.NAME.kind=postgres, store.url=postgres*]
    real: {service: PostgreSQL 15, proof: tests/tools/sources/databases/test_postgres.py}
    remark: RDS, Aurora and Azure's servers were not tried.
    extras: [postgres]
  PgBouncer:
    page: databases.md#postgresql-and-pgbouncer
    settings: [databases.sources.NAME.kind=pgbouncer]
    real: {service: PgBouncer 1.18, proof: tests/tools/sources/databases/test_postgres.py}
    extras: [postgres]
  MySQL:
    page: databases.md#mysql
    settings: [databases.sources.NAME.kind=mysql]
    real: {service: MySQL 9.6, proof: tests/tools/sources/databases/test_mysql.py}
    remark: Aurora was not tried.
    extras: [mysql]
  Redis:
    page: databases.md#redis
    settings: [databases.sources.NAME.kind=redis]
    real: {service: Redis 8.8, proof: tests/tools/sources/databases/test_redis.py}
    extras: [redis]
  RabbitMQ:
    page: databases.md#rabbitmq
    settings: [queues.sources.NAME.kind=rabbitmq]
    real: {service: RabbitMQ 4.2.5, proof: tests/tools/sources/queues/test_queues.py}
  RabbitMQ tasks:
    page: ../guides/tasks.md
    real: {service: RabbitMQ, proof: tests/approvals/tasks/test_programs.py}
    extras: [rabbitmq]
  Kafka:
    page: databases.md#kafka
    settings: [queues.sources.NAME.kind=kafka]
    remark: It met its client's mock cluster. MSK and Event Hubs were not tried.
    extras: [kafka]

Forges and CI:
  Gitea:
    page: delivery.md#gitea
    settings: [platforms.sources.NAME.kind=gitea, approvals.forges.NAME.kind=gitea]
    real: {service: Gitea 1.25, proof: prove-platforms}
    remark: Actions runs met only a mock server.
  GitHub:
    page: delivery.md#github
    settings: [platforms.sources.NAME.kind=github, approvals.forges.NAME.kind=github]
  GitLab:
    page: delivery.md#gitlab
    settings: [platforms.sources.NAME.kind=gitlab, approvals.forges.NAME.kind=gitlab]
  Azure DevOps:
    page: delivery.md#azure-devops
    settings: [platforms.sources.NAME.kind=azuredevops, approvals.forges.NAME.kind=azuredevops]
    remark: It also met Microsoft's recorded responses.
  Jenkins:
    page: delivery.md#jenkins
    settings: [platforms.sources.NAME.kind=jenkins]

Clouds and machine learning:
  AWS:
    page: clouds.md#aws
    settings: [cloud.sources.NAME.kind=aws, platforms.sources.NAME.kind=cloudtrail, platforms.sources.NAME.kind=costexplorer]
    remark: One mock server is the emulator moto.
    extras: [aws]
  Azure:
    page: clouds.md#azure
    settings: [cloud.sources.NAME.kind=azure]
    remark: It also met Microsoft's published examples. See also Entra login.
  OpenCost:
    page: clouds.md#opencost
    settings: [platforms.sources.NAME.kind=opencost]
  Airflow:
    page: platforms.md#airflow
    settings: [platforms.sources.NAME.kind=airflow]
    real: {service: Airflow 3, proof: lab-requests}
    remark: Airflow 2, import errors and the filters for runs met only mock servers.
  Amazon MWAA:
    page: platforms.md#airflow
    settings: [platforms.sources.NAME.mwaa_environment]
    extras: [aws]
  MLflow:
    page: platforms.md#mlflow
    settings: [platforms.sources.NAME.kind=mlflow]
    real: {service: MLflow 3.19, proof: prove-platforms}
  Feast:
    page: platforms.md#feast
    settings: [platforms.sources.NAME.kind=feast]
    real: {service: Feast 0.69, proof: prove-platforms}
  Delta Lake:
    page: platforms.md#delta-lake
    settings: [platforms.sources.NAME.kind=delta]
    real: {service: tables that `deltalake` wrote, proof: lab-model-quality}
    remark: Cloud stores met only mock servers.
  Azure ML:
    page: platforms.md#azure-ml
    settings: [platforms.sources.NAME.kind=azureml]
  Databricks:
    page: platforms.md#databricks
    settings: [platforms.sources.NAME.kind=databricks]
  SageMaker:
    page: platforms.md#sagemaker
    settings: [platforms.sources.NAME.kind=sagemaker]
    remark: One mock server is the emulator moto.
    extras: [aws]
  Vertex AI:
    page: platforms.md#vertex-ai
    settings: [platforms.sources.NAME.kind=vertex]

Terraform:
  OpenTofu:
    page: ../guides/terraform-plans.md
    settings: [terraform.*binary=tofu]
    real: {service: OpenTofu 1.11, proof: tests/tools/iac/terraform/test_terragrunt.py}
    remark: Real providers met only mock servers of their clouds.
    programs: [tofu]
  Terraform:
    page: ../guides/terraform-plans.md
    settings: [terraform.*binary=terraform]
    real: {service: Terraform 1.11, proof: tests/tools/iac/terraform/test_terragrunt.py}
    remark: '[Add it to the image](../guides/terraform-plans.md#terraform-or-terragrunt).'
    programs: [terraform]
    in_image: false
  Terragrunt:
    page: ../guides/terraform-plans.md
    settings: [terraform.terragrunt=terragrunt]
    real: {service: Terragrunt 1.0.6, proof: tests/tools/iac/terraform/test_terragrunt.py}
    remark: Add it like Terraform.
    programs: [terragrunt]
    in_image: false
  Rego rules:
    page: ../guides/terraform.md
    settings: [terraform.rules]
    real: {service: regorus, proof: tests/surfaces/cli/test_review_saved_plans.py}
    remark: The extra is a third-party build.
    extras: [rego]
    in_image: false
  States in S3:
    page: ../guides/terraform-plans.md
    settings: [terraform.workspaces.NAME.backend.type=s3]
    remark: The mock server is the emulator moto.
    extras: [aws]
  States in Azure Storage:
    page: ../guides/terraform-plans.md
    settings: [terraform.workspaces.NAME.backend.type=azurerm]
    remark: See also Entra login.
  States in Google Cloud Storage:
    page: ../guides/terraform-plans.md
    settings: [terraform.workspaces.NAME.backend.type=gcs]
    remark: See also Google login.
  HCP Terraform:
    page: ../guides/terraform-plans.md
    settings: [terraform.workspaces.NAME.backend.type=cloud, terraform.workspaces.NAME.backend.type=remote]

Extensions:
  MCP servers:
    page: mcp-servers.md
    settings: [mcp_servers.servers]
    real: {service: mcp-grafana 2.1.1 and pagerduty-mcp 1.1.0, proof: tests/tools/sources/mcp/test_presets.py}
    remark: Grafana and PagerDuty were mock servers. Only the dashboard and note tools were called.
  HTTP connectors:
    page: ../guides/plugins.md
    settings: [connectors.sources.NAME.kind=http]
