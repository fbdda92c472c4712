"""A team's repository, from the clone to the review of its plan: real Terraform, Terragrunt and Git, and moto for S3 and its lock table."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from typing import Any

import boto3
import pytest

from interlock.core.vendor_calls import OPT_OUT_VARIABLES
from tests.fakes.aws_signature import KEYS
from tests.fakes.git_server import GitServer
from tests.support.preloaded.program import find_preloaded_program
from tests.tools.iac.terraform.runs import program
from tests.tools.iac.terraform.servers import GIT_TOKEN, git_server, moto, written

pytestmark = pytest.mark.sandbox

MODULES = {
    "store/main.tf": """
variable "name" {}
variable "engine" {}
resource "terraform_data" "database" {
  input            = var.name
  triggers_replace = var.engine
}
"""
}
S3 = """
    bucket         = "states"
    region         = "eu-west-1"
    dynamodb_table = "locks"
    endpoints      = { s3 = "AWS_URL", dynamodb = "AWS_URL" }
    use_path_style = true
    skip_credentials_validation = true
    skip_requesting_account_id  = true
    skip_metadata_api_check     = true
"""
FILES = {
    "app/main.tf": f"""
terraform {{
  backend "s3" {{
    key                  = "app.tfstate"
    workspace_key_prefix = "teams/shop"{S3}  }}
}}
variable "engine" {{}}
module "orders" {{
  source = "git::GIT_URL/ops/modules.git//store?ref=v1"
  name   = "orders-${{terraform.workspace}}"
  engine = var.engine
}}
""",
    "envs/prod.tfvars": 'engine = "mysql"\n',
    "envs/staging.tfvars": 'engine = "mysql"\n',
    "live/root.hcl": f"""
remote_state {{
  backend  = "s3"
  generate = {{ path = "backend.tf", if_exists = "overwrite" }}
  config = {{
    key = "${{path_relative_to_include()}}/tf.tfstate"{S3}  }}
}}
""",
    "live/cache/terragrunt.hcl": """
include "root" {
  path = find_in_parent_folders("root.hcl")
}
terraform {
  source = "git::GIT_URL/ops/modules.git//store?ref=v1"
}
inputs = { name = "sessions", engine = "redis" }
""",
}


def run(folder: Path, environment: dict[str, str], *argv: str) -> str:
    done = subprocess.run(
        argv, cwd=folder, env=environment, capture_output=True, text=True, check=False, timeout=300
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def applied(folder: Path, environment: dict[str, str]) -> None:
    """What the team did before, with the real back end: two workspaces and the unit."""
    for words in (
        "init",
        "workspace new staging",
        "apply -auto-approve -var-file=../envs/staging.tfvars",
        "workspace new prod",
        "apply -auto-approve -var-file=../envs/prod.tfvars",
    ):
        run(folder / "app", environment, "terraform", *words.split())
    words = "run --non-interactive --tf-path terraform -- apply -auto-approve"
    run(folder / "live/cache", environment, "terragrunt", *words.split())


def stored(s3: Any, dynamodb: Any) -> tuple[dict[str, bytes], list[str], list[Any]]:
    """The bytes of every object, every version of them, and the lock table."""
    versions = s3.list_object_versions(Bucket="states")["Versions"]
    objects = {
        each["Key"]: s3.get_object(Bucket="states", Key=each["Key"])["Body"].read() for each in versions
    }
    return objects, [each["VersionId"] for each in versions], dynamodb.scan(TableName="locks")["Items"]


def cloud(url: str) -> tuple[Any, Any]:
    """A bucket with versions, and a lock table."""
    session = boto3.Session(*KEYS.values(), region_name="eu-west-1")
    s3, dynamodb = session.client("s3", endpoint_url=url), session.client("dynamodb", endpoint_url=url)
    s3.create_bucket(Bucket="states", CreateBucketConfiguration={"LocationConstraint": "eu-west-1"})
    s3.put_bucket_versioning(Bucket="states", VersioningConfiguration={"Status": "Enabled"})
    dynamodb.create_table(
        TableName="locks",
        KeySchema=[{"AttributeName": "LockID", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "LockID", "AttributeType": "S"}],
        BillingMode="PAY_PER_REQUEST",
    )
    return s3, dynamodb


def environments(folder: Path, aws: str) -> tuple[dict[str, str], dict[str, str]]:
    """Those of the team's own tools, whose Git has the login, and of Interlock, which has a variable."""
    (folder / "bin").mkdir()
    for name in ("terraform", "terragrunt"):
        (folder / "bin" / name).symlink_to(program(name))
    authority = os.environ["SSL_CERT_FILE"]
    common = {
        **KEYS,
        "PATH": f"{folder}/bin:{os.environ['PATH']}",
        "HOME": str(folder / "home"),
        "SSL_CERT_FILE": authority,
        "AWS_ENDPOINT_URL": aws,
        "AWS_EC2_METADATA_DISABLED": "true",
        **OPT_OUT_VARIABLES,
    }
    helper = f"!f() {{ echo username=ana; echo password={GIT_TOKEN}; }}; f"
    login = {"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "credential.helper", "GIT_CONFIG_VALUE_0": helper}
    return common | login | {"GIT_SSL_CAINFO": authority}, common | {"GIT_TOKEN": GIT_TOKEN}


def published(git: GitServer, url: str, aws: str) -> dict[str, str]:
    """The files as they were applied. The server has them with another engine for prod."""
    files = {name: text.replace("GIT_URL", url).replace("AWS_URL", aws) for name, text in FILES.items()}
    git.publish("ops/modules.git", MODULES)
    git.publish("ops/infra.git", files | {"envs/prod.tfvars": 'engine = "postgres"\n'})
    return files


def test_three_commands_lead_from_a_clone_to_a_right_answer_and_no_state_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    interlock = find_preloaded_program()
    with moto(tmp_path / "moto.log") as aws, git_server(tmp_path / "git", monkeypatch) as (git, url):
        s3, dynamodb = cloud(aws)
        team, ours = environments(tmp_path, aws)
        applied(written(tmp_path / "team", published(git, url, aws)), team)
        # Somebody holds the lock of prod all the while: a plan that asked for it would fail.
        lock = {"LockID": {"S": "states/teams/shop/prod/app.tfstate"}, "Info": {"S": "{}"}}
        dynamodb.put_item(TableName="locks", Item=lock)
        before = stored(s3, dynamodb)
        s3.list_objects_v2(Bucket="states", Prefix="from-here")

        clone = tmp_path / "infra"
        run(tmp_path, team, "git", "clone", "--quiet", f"{url}/ops/infra.git")
        setup = run(clone, ours, interlock, "init", "--terraform", "--login", f"{url}/ops=GIT_TOKEN")
        answer = run(clone, ours, interlock, "review", "--workspace", "prod")

        staging = run(clone, ours, interlock, "review", "--workspace", "staging")
        unit = run(clone, ours, interlock, "review", "--workspace", "live-cache")
        s3.list_objects_v2(Bucket="states", Prefix="to-here")
        assert stored(s3, dynamodb) == before

    assert f"workspace prod: app, state in s3 at {aws}, ../envs/prod.tfvars" in setup and "to do" not in setup
    assert "module.orders.terraform_data.database" in answer and "triggers_replace" in answer
    assert "mysql" in answer and "postgres" in answer and "orders-default" not in answer
    assert staging.startswith("[PASS] No changes") and unit.startswith("[PASS] No changes")
    requests = (
        (tmp_path / "moto.log").read_text().partition("from-here")[2].partition("to-here")[0].splitlines()[1:]
    )
    assert len(requests) > 3 and all("GET /states" in line for line in requests)
    assert len(before[0]) == 3 and GIT_TOKEN not in (clone / "interlock.yaml").read_text()
