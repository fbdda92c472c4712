"""Plans with the real AWS provider, through the way out that the sandbox of a plan has, against moto on loopback.

    python -m evals run prove-terraform-network --aws DIR [--configurations DIR] [--every 1]

Builds a network and a subnet, changes a tag behind Terraform's back, and asks in chat whether the workspace is drifting; then
kills a plan in the middle. With `--configurations` every so many of the folders below DIR are planned and reviewed too. DIR of
`--aws` is made by `python -m evals run prove-terraform-network`. Fakes lie with the tests: this needs a checkout.
"""

from __future__ import annotations

import hashlib
import json
import os
import shutil
import signal
import socket
import subprocess  # noqa: TID251 - a proof about a killed process has to start it
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from importlib import import_module
from io import BytesIO
from pathlib import Path
from typing import Any

import click

from evals.bench.report import Figure, report
from interlock.core.errors import InterlockError
from interlock.core.process import ConnectProxy, Destinations, Sandbox, Step, in_sequence, run
from interlock.tools.iac.terraform.plan.document import read_plan
from interlock.tools.iac.terraform.report.text import render_review_text
from interlock.tools.iac.terraform.review.assemble import review_plan
from interlock.tools.iac.terraform.run.inputs import build_tar_archive
from interlock.tools.iac.terraform.run.providers import load_verified_providers
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces
from tests.support.database.stored_bytes import read_stored_folder

ROOT = Path(__file__).resolve().parents[2]
HOST = "aws.localhost"
ADDRESS = "registry.terraform.io/hashicorp/aws"
VERSION = "3.39.0"
KEYS = {
    "AWS_ACCESS_KEY_ID": "AKIAPLANTEDPLANTED12",
    "AWS_SECRET_ACCESS_KEY": "planted/secret+access/key+0123456789abcd",
}
SERVICES = (
    "acm", "apigateway", "athena", "autoscaling", "cloudformation", "cloudfront", "cloudtrail", "cloudwatch", "cloudwatchevents",
    "cloudwatchlogs", "codebuild", "dax", "dynamodb", "ec2", "ecr", "ecs", "efs", "eks", "elasticache", "elasticbeanstalk", "elb",
    "emr", "es", "firehose", "glue", "iam", "kinesis", "kms", "lambda", "neptune", "rds", "redshift", "route53", "s3",
    "sagemaker", "secretsmanager", "sns", "sqs", "ssm", "sts", "workspaces",
)  # fmt: skip
"""A service that is not among them is asked at its real address, which the proxy refuses."""
OBJECTS = """
resource "aws_vpc" "main" {
  cidr_block = "10.0.0.0/16"
  tags       = { Name = "prod" }
}
resource "aws_subnet" "a" {
  vpc_id     = aws_vpc.main.id
  cidr_block = "10.0.1.0/24"
}
"""
BUNDLE = """
@id("read") permit(principal, action == Interlock::Action::"read", resource);
@id("connect") permit(principal, action == Interlock::Action::"connect", resource == Interlock::Workspace::"prod");
"""


@dataclass(frozen=True)
class Cloud:
    """A running moto, and what plans need beside it."""

    place: str
    authority: Path
    mirror: Path
    digest: str
    version: str

    @property
    def provider(self) -> str:
        """The settings of the provider."""
        endpoints = "".join(f'    {service} = "https://{self.place}"\n' for service in SERVICES)
        skips = ("credentials_validation", "requesting_account_id", "metadata_api_check", "get_ec2_platforms")
        skipped = "".join(f"  skip_{name} = true\n" for name in skips)
        return f'provider "aws" {{\n  region = "eu-west-1"\n  max_retries = 2\n  s3_force_path_style = true\n{skipped}  endpoints {{\n{endpoints}  }}\n}}\n'

    def settings(self, folder: Path, state: Path | None) -> dict[str, Any]:
        """The section `terraform` with the workspace `prod`."""
        network = {
            "hosts": [self.place],
            "refs": ["origin/main"],
            "credentials": [*KEYS],
            "loopback_for_tests": True,
        }
        workspace = {"path": str(folder), "state": str(state or ""), "network": network}
        providers = {f"{ADDRESS}/{self.version}": self.digest}
        return {"workspaces": {"prod": workspace}, "mirror": str(self.mirror), "providers": providers}


@click.command()
@click.option("--aws", type=click.Path(path_type=Path, exists=True), required=True)
@click.option("--configurations", type=click.Path(path_type=Path, exists=True))
@click.option("--every", default=1, show_default=True)
def main(aws: Path, configurations: Path | None, every: int) -> None:
    """Prove it."""
    package = next(aws.glob(f"**/terraform-provider-aws_{VERSION}_linux_amd64.zip"))
    with tempfile.TemporaryDirectory() as place, run_moto(aws, Path(place), package) as cloud:
        figures = [*_drift(cloud, Path(place))]
        if configurations:
            figures += _configurations(cloud, Path(place), _folders(configurations)[::every])
    report(figures)
    sys.exit(0 if all(figure.holds for figure in figures) else 1)


@contextmanager
def run_moto(aws: Path, place: Path, package: Path) -> Iterator[Cloud]:
    place.chmod(0o755)
    authority = import_module("tests.fakes.certificates").Authority(place)
    certificate, key = authority.issue("aws", [HOST, "127.0.0.1"])
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    mirror = place / "mirror" / ADDRESS
    mirror.mkdir(parents=True)
    shutil.copy(package, mirror)
    with (place / "moto.log").open("wb") as log:
        command = [str(aws / "bin/moto_server"), "-H", "127.0.0.1", "-p", str(port), "-c", str(certificate)]
        server = subprocess.Popen([*command, "-k", str(key)], stdout=log, stderr=log)
    try:
        _wait_for(port)
        digest = hashlib.sha256(package.read_bytes()).hexdigest()
        yield Cloud(f"{HOST}:{port}", authority.file, place / "mirror", digest, package.name.split("_")[1])
    finally:
        server.terminate()
        server.wait()


def _wait_for(port: int) -> None:
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
        except OSError:
            time.sleep(0.2)
        else:
            return
    raise click.ClickException("moto did not start")


def _drift(cloud: Cloud, place: Path) -> Iterator[Figure]:
    """The workspace `prod`, built, changed by hand, and reviewed."""
    code = cloud.provider + OBJECTS
    state = place / "prod.tfstate"
    state.write_bytes(apply_code(cloud, code))
    _change_a_tag(cloud, state.read_bytes())
    folder = import_module("tests.tools.iac.terraform.cloud").protected(place / "repository", code)
    environment = _environment(cloud, place, folder, state)
    begun = time.monotonic()
    answer = _interlock(environment, "review", "--workspace", "prod").stdout
    seconds = time.monotonic() - begun
    click.echo(answer)
    right = "outside of Terraform" in answer and "aws_vpc.main" in answer
    yield Figure("drift told in a review", seconds, "s", "", "", right)
    records = _interlock(environment, "audit", "tail", "-n", "200", "--json").stdout
    connections = records.count("tool.connected")
    yield Figure("connections on record", connections, "connections", ">= 1", "", connections > 0)
    held = read_stored_folder(place / "state")
    leaks = sum((answer + records).count(key) + held.count(key.encode()) for key in KEYS.values())
    yield Figure("credentials in answer, record", leaks, "copies", "0", "", not leaks)
    for way in (signal.SIGINT, signal.SIGKILL):
        left = _left_by_an_ended_plan(environment, way)
        yield Figure(f"left by {way.name} in mid-plan", left, "processes", "0", "", not left)


def apply_code(cloud: Cloud, code: str) -> bytes:
    """The state after an apply, which this proof makes for itself: in a sandbox that reaches moto and nothing else."""
    providers = load_verified_providers(str(cloud.mirror), {f"{ADDRESS}/{cloud.version}": cloud.digest})
    terraform = Path(shutil.which("terraform") or "terraform").resolve()
    files = {
        "w/main.tf": code.encode(),
        "cli.tfrc": providers.configuration,
        "ca.pem": cloud.authority.read_bytes(),
    }
    options = ("-no-color", "-input=false")
    steps = [
        Step(("tar", "-x", "-C", "/tmp")),
        Step((str(terraform), "-chdir=/tmp/w", "init", *options), quiet=True),
        Step((str(terraform), "-chdir=/tmp/w", "apply", *options, "-auto-approve"), quiet=True),
        Step(("cat", "/tmp/w/terraform.tfstate")),
    ]
    fixed = {"TF_CLI_CONFIG_FILE": "/tmp/cli.tfrc", "SSL_CERT_FILE": "/tmp/ca.pem"}
    sandbox = Sandbox(
        (terraform, *providers.packages),
        memory=4_000_000_000,
        bytes=2_000_000_000,
        processes=1_024,
        files=4_096,
        proxy=ConnectProxy(Destinations((cloud.place,), loopback=True), lambda _: True),
    )
    environment = {**fixed, **KEYS, "AWS_EC2_METADATA_DISABLED": "true"}
    done = run(
        in_sequence(steps),
        environment=environment,
        seconds=300,
        given=build_tar_archive(files),
        sandbox=sandbox,
    )
    if done.code:
        raise click.ClickException(f"the objects could not be made: {done.err.decode()}")
    return done.out


def _change_a_tag(cloud: Cloud, state: bytes) -> None:
    import boto3

    vpc = next(each for each in json.loads(state)["resources"] if each["type"] == "aws_vpc")
    client = boto3.client(
        "ec2",
        region_name="eu-west-1",
        endpoint_url=f"https://127.0.0.1:{cloud.place.rpartition(':')[2]}",
        verify=str(cloud.authority),
        aws_access_key_id="x",
        aws_secret_access_key="x",
    )
    client.create_tags(
        Resources=[vpc["instances"][0]["attributes"]["id"]], Tags=[{"Key": "Name", "Value": "by hand"}]
    )


def _environment(cloud: Cloud, place: Path, folder: Path, state: Path) -> dict[str, str]:
    """An installation with these settings and a policy that two people signed."""
    bundle = place / "policy"
    bundle.mkdir()
    (bundle / "policy.yaml").write_text("version: 1\nname: proof\n")
    (bundle / "main.cedar").write_text(BUNDLE)
    signers = {f"local:{name}": str(place / f"{name}.pub") for name in ("ana", "bo")}
    settings = {
        "terraform": cloud.settings(folder, state),
        "policy": {"bundle": str(bundle), "signers": signers},
    }
    file = place / "interlock.yaml"
    environment = {
        **os.environ,
        **KEYS,
        "SSL_CERT_FILE": str(cloud.authority),
        "INTERLOCK_CONFIG": str(file),
        "INTERLOCK_STATE_DIR": str(place / "state"),
    }
    file.write_text("{}")
    for person, public in signers.items():
        said = _interlock(
            environment, "policy", "sign", str(bundle), "--key", f"{public}.key", "--as", person
        )
        Path(public).write_text(said.stdout[said.stdout.index("-----BEGIN") :])
    file.write_text(json.dumps(settings))
    for person, public in signers.items():
        _interlock(environment, "policy", "sign", str(bundle), "--key", f"{public}.key", "--as", person)
    return environment


def _command(*arguments: str) -> list[str]:
    return [sys.executable, "-c", "from interlock.surfaces.cli.main import main; main()", *arguments]


def _interlock(environment: dict[str, str], *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        _command(*arguments), env=environment, capture_output=True, text=True, check=False, timeout=600
    )


def _left_by_an_ended_plan(environment: dict[str, str], way: signal.Signals) -> int:
    """How many of a plan's processes are there after it was ended while the provider was at work."""
    asking = subprocess.Popen(
        _command("review", "--workspace", "prod"),
        env=environment,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
    )
    assert asking.stderr is not None
    while b"Refreshing" not in (line := asking.stderr.readline()):
        if not line:
            raise click.ClickException("the plan ended before it could be ended")
    if not _at_work():
        raise click.ClickException("no process of the plan was found")
    asking.send_signal(way)
    asking.wait()
    deadline = time.monotonic() + 10
    while _at_work() and time.monotonic() < deadline:
        time.sleep(0.1)
    return _at_work()


def _at_work() -> int:
    """Processes that hold the planted credentials in their environment, apart from those that ask."""
    count = 0
    for process in Path("/proc").iterdir():
        try:
            inside = process.name.isdigit() and b"TF_IN_AUTOMATION=" in (process / "environ").read_bytes()
            count += inside and KEYS["AWS_ACCESS_KEY_ID"].encode() in (process / "environ").read_bytes()
        except OSError:
            continue
    return count


def _folders(root: Path) -> list[Path]:
    return sorted({path.parent for path in root.rglob("*.tf")})


def _configurations(cloud: Cloud, place: Path, folders: Sequence[Path]) -> Iterator[Figure]:
    """Plan and review code that nobody here wrote; what it lacks is told and no failure."""
    counts: Counter[str] = Counter()
    for folder in folders:
        try:
            text = _reviewed(cloud, place, folder)
        except InterlockError as error:
            counts["not planned"] += 1
            click.echo(f"{folder.name}: {error.message[:300]}")
            continue
        counts["planned"] += 1
        counts["leaks"] += any(key in text for key in KEYS.values())
        counts[text.partition("]")[0].strip("[").lower()] += 1
    click.echo(", ".join(f"{count} {name}" for name, count in counts.items()))
    yield Figure("configurations planned", counts["planned"], f"of {len(folders)}", "", "", True)
    yield Figure("with a credential in them", counts["leaks"], "reviews", "0", "", not counts["leaks"])


def _reviewed(cloud: Cloud, place: Path, folder: Path) -> str:
    files = {path.name: path.read_text(encoding="utf-8") for path in folder.iterdir() if path.is_file()}
    own = any('provider "aws"' in text for name, text in files.items() if name.endswith(".tf"))
    code = import_module("tests.tools.iac.terraform.cloud").protected(place / "other", "")
    for name, text in {**files, "moto_override.tf" if own else "moto.tf": cloud.provider}.items():
        (code / name).write_text(text)
    import_module("tests.tools.iac.terraform.cloud").commit(code)
    import_module("tests.tools.iac.terraform.cloud").git(
        code, "update-ref", "refs/remotes/origin/main", "HEAD"
    )
    settings = TerraformSettings.model_validate(cloud.settings(code, None))
    held = Workspaces(settings, {**KEYS, "SSL_CERT_FILE": str(cloud.authority)})
    planned = held.create_runner().make_plan(held.open_with_network("prod", lambda _: True).job)
    return render_review_text(review_plan(read_plan(BytesIO(planned.document), "the plan"), code))
