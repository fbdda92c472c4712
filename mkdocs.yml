# The manual as a searchable site: `make site` builds it with Zensical.
site_name: Interlock
site_description: It can look at everything and move nothing without a signature.
theme:
  font: false
  features: [navigation.tabs, navigation.footer, content.code.copy, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
nav:
  - Home: index.md
  - Start: [start/demo.md, start/your-cluster.md, start/install.md, start/settings.md]
  - Guides:
      - Find a cause: [guides/questions.md, guides/alerts.md, guides/sql.md, guides/watches.md, guides/recordings.md, guides/coding-agents.md, guides/customize.md, guides/plugins.md]
      - Make a change: [guides/fixes.md, guides/approvals.md, guides/edits.md, guides/manifests.md, guides/commands.md, guides/ends.md, guides/tasks.md, guides/requests.md, guides/pull-requests.md]
      - Work with code: [guides/code.md, guides/drafts.md, guides/reviews.md, guides/review-in-ci.md, guides/terraform.md, guides/terraform-plans.md]
  - Connect: [connect/integrations.md, connect/connection-options.md, connect/models.md, connect/slack.md, connect/runbooks.md, connect/logs.md, connect/log-stores.md, connect/metrics.md, connect/traces.md, connect/databases.md, connect/delivery.md, connect/clouds.md, connect/platforms.md, connect/mcp-servers.md]
  - Operate: [operate/service.md, operate/clusters.md, operate/upgrade.md, operate/security-fixes.md, operate/sign-in.md, operate/starting-policy.md, operate/policy.md, operate/connections.md, operate/troubleshooting.md]
  - Concepts: [concepts/glossary.md, concepts/who-may-approve.md, concepts/answers.md, concepts/diagnosis.md, concepts/redaction.md, concepts/threat-model.md, concepts/trusted-core.md]
  - Reference: [reference/cli.md, reference/settings.md, reference/limits.md, reference/tools.md, reference/actions.md, reference/checks.md, reference/reviews.md, reference/ci-files.md, reference/requests.md, reference/attacks.md, reference/json.md, reference/python.md, reference/upgrade-notes.md]
  - Project: [figures.md, architecture.md, extending.md, internals.md]
