"""Prints what `interlock init` finds, and asks the user what to use."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import click
from pydantic import JsonValue

from interlock.agent.llm.access import EXAMPLE_MODEL_NAME, PROVIDERS
from interlock.core.clusters.settings import ClusterSettings, ClustersSettings
from interlock.core.errors import BadInput
from interlock.surfaces.cli.discovery.search import SourceSearch
from interlock.surfaces.cli.first_settings import InitChoices
from interlock.surfaces.cli.local_discovery import (
    FoundCluster,
    find_kubeconfig_clusters,
    find_model_key_variables,
    find_runbook_and_terraform_folders,
    select_source_folders,
)

_CLOUD_LOGIN_PLUGINS = frozenset({"aws", "aws-iam-authenticator", "gke-gcloud-auth-plugin", "kubelogin"})
"""The login programs that a kubeconfig is allowed to start unless the user declines."""


def collect_init_choices(
    model: str, search: SourceSearch, output: Path, *, is_interactive: bool
) -> InitChoices:
    """Search this machine and its clusters. One confirmation covers all sources and folders."""

    def confirm_or_use_default(question: str, *, default: bool) -> bool:
        return click.confirm(question, default=default) if is_interactive else default

    clusters = _find_and_print_clusters()
    use_all_clusters = (
        len(clusters) > 1
        and not search.for_chart
        and confirm_or_use_default(f"Read all {len(clusters)}, not only {clusters[0].name}?", default=False)
    )
    selected_clusters = clusters if use_all_clusters else clusters[:1]
    plugins = [
        plugin
        for plugin in dict.fromkeys(cluster.plugin for cluster in selected_clusters if cluster.plugin)
        if confirm_or_use_default(
            f"The kubeconfig logs in by starting {plugin!r}. Allow that?",
            default=plugin in _CLOUD_LOGIN_PLUGINS,
        )
    ]
    other_plugins = sorted({cluster.plugin for cluster in clusters} - {"", *plugins})
    model = _choose_language_model(model, is_interactive=is_interactive)
    reads_pictures = bool(model) and confirm_or_use_default(
        "Let the model read screenshots? They cannot be redacted", default=False
    )
    if model and not is_interactive:
        click.echo("     hint: agent.read_pictures lets the model read screenshots, which cannot be redacted")
    prices = _ask_model_price(model, is_interactive=is_interactive) if model else {}
    sources = search.find_sources(build_cluster_settings(selected_clusters, plugins))
    folders: tuple[Path, ...] = ()
    if not search.for_chart:
        for forge in sources.forges:
            if not os.environ.get(forge.token_variable):
                click.echo(
                    f"     hint: to read {forge.origin}, set {forge.token_variable} and run init again"
                )
        folders = _find_and_print_folders(output)
    has_sources = folders or sources.stores or sources.forges
    if has_sources and not confirm_or_use_default("Use these sources?", default=True):
        folders = ()
        sources = replace(sources, stores=(), forges=())
    return InitChoices(
        clusters=tuple(selected_clusters),
        other_clusters=tuple(clusters[len(selected_clusters) :]),
        plugins=tuple(plugins),
        other_plugins=tuple(other_plugins),
        model=model,
        folders=folders,
        sources=sources,
        reads_pictures=reads_pictures,
        prices=prices,
    )


def _ask_model_price(model: str, *, is_interactive: bool) -> dict[str, JsonValue]:
    question = "US dollars for a million input and output tokens, such as `3 15` (Enter: skip)"
    if is_interactive and (price := click.prompt(question, "", show_default=False, value_proc=_parse_price)):
        return {model: price}
    click.echo("     hint: with agent.prices, Interlock reports its cost in dollars")
    return {}


def _parse_price(text: str) -> dict[str, JsonValue]:
    if not text.strip():
        return {}
    match = re.fullmatch(r"(\d{1,5}(?:\.\d{1,4})?) +(\d{1,5}(?:\.\d{1,4})?)", text.strip())
    if not match:
        raise click.BadParameter("write two numbers, such as 2.5 10")
    return {"input": float(match[1]), "output": float(match[2])}


def build_cluster_settings(clusters: Sequence[FoundCluster], plugins: Sequence[str]) -> ClustersSettings:
    named_clusters = {cluster.name: ClusterSettings(context=cluster.context) for cluster in clusters}
    return ClustersSettings(named=named_clusters, exec_plugins=[*plugins])


def _find_and_print_folders(output: Path) -> tuple[Path, ...]:
    """Return the folders to search. For a file in this folder they are relative, so that it can be committed."""
    discovered_folders = find_runbook_and_terraform_folders(Path.cwd())
    runbook_paths = ", ".join(map(os.path.relpath, discovered_folders.runbooks))
    terraform_paths = ", ".join(map(os.path.relpath, discovered_folders.terraform))
    click.echo(f"runbooks: {runbook_paths or 'no folder is named runbooks or playbooks'}")
    click.echo(f"Terraform code: {terraform_paths or 'none below this folder'}")
    if not discovered_folders.is_complete:
        click.echo("there are too many folders here to look into all; run it in your repository")
    folders = select_source_folders(Path.cwd(), discovered_folders)
    if not folders:
        click.echo("to search the pages in this folder, put `knowledge: {folders: [.]}` into the settings")
    if clones := [str(folder) for folder in folders if (folder / ".git").exists()]:
        click.echo(f"read as a whole: {', '.join(clones)}")
    if output.resolve().parent == Path.cwd():
        return tuple(Path(os.path.relpath(folder)) for folder in folders)
    return folders


def _find_and_print_clusters() -> list[FoundCluster]:

    try:
        clusters = find_kubeconfig_clusters(os.environ)
    except BadInput as error:
        click.echo(f"clusters: {error.message}")
        return []
    click.echo(f"clusters: {', '.join(cluster.name for cluster in clusters) or 'no kubeconfig found'}")
    return clusters


def _choose_language_model(model: str, *, is_interactive: bool) -> str:

    key_variables = find_model_key_variables(os.environ)
    click.echo(f"model keys: {', '.join(key_variables.values()) or 'none'}")
    model = model or os.environ.get("INTERLOCK_MODEL", "")
    if (
        key_variables
        and not model
        and is_interactive
        and click.confirm("Use a hosted model? It gets redacted cluster data", default=True)
    ):
        default_model = EXAMPLE_MODEL_NAME if EXAMPLE_MODEL_NAME.partition(":")[0] in key_variables else None
        model = click.prompt(
            f"Which one ({' or '.join(f'{provider_name}:NAME' for provider_name in key_variables)})",
            default=default_model,
        )
    elif key_variables and not model:
        click.echo(f"     hint: to use one, add --model {next(iter(key_variables))}:NAME")
    provider, _, name = model.partition(":")
    if model and (provider not in PROVIDERS or not name):
        raise BadInput(
            f"{model!r} names no model", hint=f"write PROVIDER:NAME, with one of {', '.join(PROVIDERS)}"
        )
    return model
