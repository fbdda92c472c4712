"""A team's AWS account, played by moto, with its Terraform code and a registry that serves the real AWS provider."""

from __future__ import annotations

import hashlib
import os
import secrets
import sys
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit
from urllib.request import urlopen

from evals.install.company import Company
from evals.install.lab import free_port, of_tests, until
from evals.lab.programs import run
from evals.lab.scenarios import LabError
from evals.places import ROOT
from interlock.core.settings.load import resolve_cache_dir

AWS_URL = "https://aws.example.com"
REGISTRY_URL = "https://providers.example.com"
_PROVIDER = "registry.opentofu.org/hashicorp/aws"
_PROVIDER_VERSION = "6.46.0"
_HEADER = """\
terraform {
  backend "s3" {
    bucket         = "states"
    key            = "NAME.tfstate"
    region         = "eu-west-1"
    use_path_style = true
    use_lockfile   = true
  }
}

provider "aws" {
  region = "eu-west-1"
}
"""
STAGING_FILE = "staging/main.tf"
_STAGING_CODE = """
resource "aws_sqs_queue" "orders" {
  name          = "orders"
  delay_seconds = 5
}
"""
PRODUCTION_VARIABLES_FILE = "production/terraform.tfvars"
_PRODUCTION_CODE = """
variable "disk_gb" {}

resource "aws_db_instance" "ledger" {
  engine            = "postgres"
  instance_class    = "db.r6g.large"
  allocated_storage = var.disk_gb * 2
}
"""
_WASTEFUL_CODE = """\
variable "size" { default = 1 }

output "count" {
  value = length(setproduct(range(var.size), range(var.size), range(30)))
}
"""


@dataclass(frozen=True)
class Cloud:
    """`request_log` is moto's. `provider_digest` is the SHA-256 of the package that the registry serves."""

    url: str
    request_log: Path
    provider_digest: str

    def build_code_files(self) -> dict[str, str]:
        """Return the repository's first files. With `TF_VAR_size=1000`, the plan of `wasteful` needs many gigabytes."""
        lock = (
            f'provider "{_PROVIDER}" {{\n  version = "{_PROVIDER_VERSION}"\n'
            f'  hashes  = ["zh:{self.provider_digest}"]\n}}\n'
        )
        return {
            STAGING_FILE: _HEADER.replace("NAME", "staging") + _STAGING_CODE,
            "staging/.terraform.lock.hcl": lock,
            "production/main.tf": _HEADER.replace("NAME", "production") + _PRODUCTION_CODE,
            PRODUCTION_VARIABLES_FILE: "disk_gb = 100\n",
            "wasteful/main.tf": _WASTEFUL_CODE,
        }

    def count_state_writes(self) -> int:
        """Count the requests that wrote or deleted a state or a lock."""
        log = self.request_log.read_text(encoding="utf-8")
        return log.count("PUT /states/") + log.count("DELETE /states/")


@contextmanager
def open_cloud(company: Company) -> Iterator[Cloud]:
    """Start moto and the registry, apply staging as a pipeline would, and put the keys into the user's shell."""
    lab = company.lab
    cache = resolve_cache_dir(os.environ)
    run(["bash", ROOT / "tests/moto.sh", sys.executable])
    program = _install_provider(cache)
    package = _pack_provider(program, cache / "aws-provider/package.zip")
    port = free_port()
    cloud = Cloud(f"http://127.0.0.1:{port}", lab.home / "moto.log", hashlib.sha256(package).hexdigest())
    lab.variables |= {
        "AWS_ACCESS_KEY_ID": f"AKIA{secrets.token_hex(8).upper()}",
        "AWS_SECRET_ACCESS_KEY": secrets.token_hex(20),
        "AWS_ENDPOINT_URL": cloud.url,
        "AWS_EC2_METADATA_DISABLED": "true",
    }
    moto: list[str | Path] = [cache / "moto-5.2.5/bin/moto_server", "--host=127.0.0.1", f"--port={port}"]
    with (
        lab.background(moto, cloud.request_log, {"S3_IGNORE_SUBDOMAIN_BUCKETNAME": "true"}),
        _serve_registry(package) as registry_url,
    ):
        until("moto", lambda: urlopen(f"{cloud.url}/moto-api/").status == 200)
        company.publish("aws", port)
        company.publish("providers", urlsplit(registry_url).port or 0)
        _apply_staging(company, cloud, program)
        yield cloud


def _install_provider(cache: Path) -> Path:
    run(
        [
            "bash",
            ROOT / "tests/conda-programs.sh",
            "aws-provider",
            f"terraform-provider-aws={_PROVIDER_VERSION}",
        ]
    )
    program = next((cache / "aws-provider/plugins").rglob("terraform-provider-aws_v*"), None)
    if program is None:
        raise LabError("the AWS provider could not be installed: it needs micromamba and conda-forge")
    return program


def _pack_provider(program: Path, package_file: Path) -> bytes:
    if not zipfile.is_zipfile(package_file):
        with zipfile.ZipFile(package_file, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
            archive.write(program, program.name)
    return package_file.read_bytes()


@contextmanager
def _serve_registry(package: bytes) -> Iterator[str]:
    http = of_tests("fakes.http_service")

    def answer_request(request: Any) -> object:  # noqa: ANN401 - a stand-in of the tests
        if request.path == "/.well-known/terraform.json":
            return http.Reply.of({"providers.v1": "/v1/providers/"})
        if request.path == "/package.zip":
            return http.Reply(body=package)
        return http.Reply.of({"download_url": "/package.zip"})

    with http.served(answer_request, keep_alive=False) as url:
        yield url


def _apply_staging(company: Company, cloud: Cloud, program: Path) -> None:
    folder = company.lab.home / "pipeline"
    plugin_folder = folder / "plugins" / _PROVIDER / _PROVIDER_VERSION
    plugin_folder.mkdir(parents=True)
    (plugin_folder / program.parent.name).symlink_to(program.parent)
    (folder / "main.tf").write_text(cloud.build_code_files()[STAGING_FILE], encoding="utf-8")
    company.lab.shell(
        f"curl -sSf -X PUT {cloud.url}/states\n"
        "cd pipeline; tofu init -no-color -plugin-dir=plugins; tofu apply -no-color -auto-approve"
    )
