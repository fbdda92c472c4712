"""A repository, a runbook and Terraform workspaces with secrets."""

from __future__ import annotations

import json
import os
import subprocess

import yaml

from tests.system.two_worlds.planted_cluster import build_config_map, build_deployment
from tests.tools.iac.terraform.planned import change


def format_terraform(secrets):
    return f"""# {secrets.sentence}
variable "password" {{
  default = "{secrets.password}"
}}

resource "terraform_data" "ledger" {{
  input = {{
    password = var.password
    database = "{secrets.database_url}"
  }}
}}

resource "terraform_data" "replica" {{
  input = {{ password_wo = "{secrets.labelled_password}" }}
}}

resource "terraform_data" "refund" {{
  for_each = toset(["card {secrets.card}"])
}}
"""


def format_terragrunt(secrets):
    return f"""terraform {{
  source = "git::https://app:{secrets.url_password}@git.internal/modules.git//ledger?ref=v1"
}}
inputs = {{
  password = "{secrets.password}"
  note     = "{secrets.sentence}"
}}
"""


def format_runbook(secrets):
    return f"""# Declined payments

## Diagnosis

The log says: {secrets.sentence}

**Password for backup:** {secrets.labelled_password}

```sh
psql {secrets.database_url}
gh auth login --with-token {secrets.token}
```
"""


def write_code(stage, secrets):
    texts_by_path = {
        "prod/web.yaml": yaml.safe_dump(build_deployment(stage, secrets)),
        "prod/settings.yaml": yaml.safe_dump(build_config_map(stage, secrets)),
        "prod/kustomization.yaml": "resources: [web.yaml, settings.yaml]\n",
        "infra/main.tf": format_terraform(secrets),
        "live/ledger/terragrunt.hcl": format_terragrunt(secrets),
        "vault/main.tf": f'resource "acme_secret" "db" {{\n  value = "{secrets.labelled_password}"\n}}\n',
        "notes.txt": f"pool 5\n{secrets.sentence}\n",
    }
    for path, text in texts_by_path.items():
        stage.write_file(f"code/{path}", text)


def run_git(stage, *arguments, minutes_ago=0):
    timestamp = stage.format_time(minutes_ago)
    environment = {**os.environ, "GIT_AUTHOR_DATE": timestamp, "GIT_COMMITTER_DATE": timestamp}
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.com")
    command = ["git", "-C", stage.folder / "code", *identity, *arguments]
    return subprocess.run(command, env=environment, check=True, capture_output=True, text=True).stdout


def commit_code(stage, secrets, minutes_ago):
    write_code(stage, secrets)
    run_git(stage, "init", "-q", "-b", "main")
    run_git(stage, "add", "-A")
    run_git(stage, "commit", "-q", "-m", f"Retry the {secrets.sentence}", minutes_ago=minutes_ago)
    stage.commit_ids.append(run_git(stage, "rev-parse", "HEAD").strip())


def plant_knowledge(stage):
    """The last commit changes the secrets. The live `settings-old` has drifted from its file."""
    drifted_config_map = build_config_map(stage, stage.secrets, "settings-old")
    stage.write_file("code/drifted/settings-old.yaml", yaml.safe_dump(drifted_config_map))
    commit_code(stage, stage.secrets.build_earlier_secrets(), minutes_ago=50)
    commit_code(stage, stage.secrets, minutes_ago=25)
    runbook = stage.write_file("runbooks/declined.md", format_runbook(stage.secrets))
    sources = [
        {"path": str(stage.folder / "code"), "kind": "iac"},
        {"path": str(runbook.parent), "kind": "runbook"},
    ]
    return {
        "knowledge": {"sources": sources, "use_shipped_runbooks": False, "embedder": {"provider": "none"}}
    }


def build_saved_plan(secrets):
    earlier_secrets = secrets.build_earlier_secrets()
    before = {"password": earlier_secrets.password, "description": earlier_secrets.sentence}
    after = {"password": secrets.password, "description": secrets.sentence}
    changes = [
        change("aws_db_instance.ledger", "replace", before, after, replace_paths=[["description"]]),
        change("aws_ssm_parameter.note", "update", before, after),
        change(f'aws_sqs_queue.refund["card {secrets.card}"]', "delete", after, index=f"card {secrets.card}"),
        change(f'aws_sqs_queue.refund["card {secrets.other_card}"]', "delete", before),
    ]
    return {
        "format_version": "1.2",
        "terraform_version": "1.9.0",
        "planned_values": {},
        "resource_changes": changes,
    }


def plant_terraform(stage):
    plan = stage.write_file("plans/plan.json", json.dumps(build_saved_plan(stage.secrets)))
    invalid_code = f'output "note" {{\n  value = nothing("{stage.secrets.sentence}")\n}}\n'
    invalid_file = stage.write_file("invalid/main.tf", invalid_code)
    workspaces = {
        "saved": {"plan": str(plan)},
        "infra": {"path": str(stage.folder / "code/infra")},
        "live": {"path": str(stage.folder / "code/live")},
        "invalid": {"path": str(invalid_file.parent)},
    }
    return {"terraform": {"workspaces": workspaces}}
