"""Asks the team's questions about public repositories and a saved Terraform plan, without a cluster."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import click
from pydantic import JsonValue

from evals.places import ROOT, cache
from evals.product import Product, asks_product
from evals.runner import Scored, read_cases, scored
from evals.team.grading import TeamQuestion, grade
from interlock.core.errors import BadInput
from interlock.core.process import run
from interlock.replay.replay_input import unpack_archive

PLAN = ROOT / "tests" / "tools" / "iac" / "terraform" / "plans" / "shop"


@dataclass(frozen=True)
class Repository:
    """A repository on GitHub, the commit of which the answers are true, and the folder that is searched."""

    owner: str
    name: str
    commit: str
    folder: str = "."


REPOSITORIES = (
    Repository("awslabs", "data-on-eks", "a546a1905d017a93a11fb44d17d08d286f7bfb44", "infra"),
    Repository(
        "gruntwork-io", "terragrunt-infrastructure-live-example", "d106b47ad1e22cae3a841cd495eae48e9bbe3a03"
    ),
    Repository("fluxcd", "flux2-kustomize-helm-example", "4f1a5b1051b469108d1bdf0ebec6c814427e3834"),
    Repository("prometheus-operator", "runbooks", "a685d14cf5128bb30e2bf935c3983decd772d885", "content"),
)
SETS = {
    "repositories": REPOSITORIES,
    "ml-platforms": (
        Repository("judeoyovbaire", "mlops-platform", "b35ef8e6b928eb986795afe0f06c47c25b9b2077"),
        Repository(
            "Azure", "terraform-azurerm-avm-ptn-aiml-landing-zone", "5082af10f88fde13a4325ac6bab0ff2bcf5f6554"
        ),
        Repository("outerbounds", "terraform-aws-metaflow", "238740fcd7837177eedf0ec5fbde42d0f73c22e0"),
    ),
    "llm-gateways": (
        Repository("aws-samples", "genai-gateway", "b4c50ce5f4337384f83391122a13643e2e63a343"),
        Repository("Azure-Samples", "aks-openai-terraform", "f94ede7f678d7785444086e51a727468a84235b9"),
    ),
    "data-platforms": (
        Repository("Glovo", "terraform-aws-mlflow", "850cf81ca34c2c04c63ac18159b52d98abfd3276"),
        Repository("gutt02", "terraform-azure-databricks", "680f4646dc2ce55956f0c5bc9327af865b63d0ad"),
    ),
}
"""The repositories of each file of questions. All but the first are model-labelled, without sight of the code."""


def files_of(repository: Repository, clones: Path) -> Path:
    """The repository's files in the cache, taken from its clone the first time.

    Raises:
        BadInput: when `clones` lacks the clone or its commit.
    """
    folder = cache() / "repositories" / repository.commit[:8] / repository.name
    if folder.is_dir():
        return folder
    clone = clones / repository.name
    done = run(
        ["git", "-C", str(clone), "archive", repository.commit, repository.folder], seconds=300, limit=2**28
    )
    if done.code:
        raise BadInput(
            f"{clone} is no clone with commit {repository.commit[:8]}",
            hint=f"git clone https://github.com/{repository.owner}/{repository.name} {clone}",
        )
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder.parent) as scratch:
        archive = Path(scratch, "files.tar")
        archive.write_bytes(done.out)
        unpack_archive(archive, Path(scratch, "files"))
        Path(scratch, "files").rename(folder)
    return folder


@click.command("repositories")
@click.option(
    "--repos",
    type=click.Path(file_okay=False, path_type=Path),
    help="The folder with the clones, needed once (default: clones in the cache).",
)
@click.option("--set", "name", type=click.Choice(list(SETS)), default="repositories", show_default=True)
@scored()
@asks_product
def main(repos: Path | None, name: str, product: Product) -> Iterator[Scored]:
    """Ask about Terraform, Helm values, Flux, runbooks and a plan."""
    if not product.model:
        raise click.UsageError("these questions need a language model; name one with --model")
    knowledge = [files_of(repository, repos or cache() / "clones") for repository in SETS[name]]
    workspace: JsonValue = {"path": str(PLAN / "after"), "plan": str(PLAN / "plan.json")}
    with_plan = replace(product, more_settings={"terraform": {"workspaces": {"prod": workspace}}})
    with with_plan.asker(knowledge=knowledge) as ask:
        for number, case in enumerate(read_cases(Path(__file__).with_name(f"{name}.jsonl"), TeamQuestion), 1):
            yield grade(number, case, *ask([case.question]))
