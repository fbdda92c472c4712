"""`interlock init`: writes a first settings file from the clusters, keys and folders on this machine."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Unpack

import click

from interlock.core.errors import BadInput, InterlockError
from interlock.surfaces.cli.discovery.team_flags import TeamFlags, add_team_options
from interlock.surfaces.cli.settings_backup import write_settings_with_backup

_WRITE_ACCOUNT = "interlock/interlock-approvals"


@click.command(
    epilog="\b\nExamples:\n"
    "  interlock init\n"
    "  interlock init --namespace monitoring --namespace argocd\n"
    "  interlock init --team ops.example.com --pilot shop --image IMAGE --build --issuer URL --approvers sre --slack\n"
    "  interlock init --team ops.example.com --image IMAGE --build --postgres URL --issuer URL --approvers sre\n"
    "  interlock init --edits\n"
    "  interlock init --edits --open shop --open staging\n"
    "  interlock init --terraform --login git.example.com/ops=GIT_TOKEN\n"
    "  interlock init --yes --model ollama:qwen3 --output ~/.config/interlock/interlock.yaml"
)
@click.option(
    "--yes", "-y", is_flag=True, help="Use the defaults without prompting, as when there is no terminal."
)
@click.option("--model", default="", metavar="PROVIDER:NAME", help="The language model to use.")
@click.option(
    "--output",
    type=click.Path(path_type=Path, dir_okay=False),
    default="interlock.yaml",
    show_default=True,
    help="The file to write; with --team, values.yaml.",
)
@click.option(
    "--force", is_flag=True, help="Replace the file, and save a copy. Its settings on code and runbooks stay."
)
@click.option(
    "--terraform",
    is_flag=True,
    help="Only add the section `terraform`: the workspaces below this folder, their states, modules and providers.",
)
@click.option(
    "--login",
    "logins",
    multiple=True,
    metavar="URL=VARIABLE",
    help="With --terraform: fetch modules at or below URL with the token in VARIABLE (repeatable).",
)
@click.option(
    "--mirror",
    type=click.Path(path_type=Path, file_okay=False),
    metavar="DIR",
    help="With --terraform: where providers are stored (default: in the state folder).",
)
@click.option(
    "--registry",
    default="",
    metavar="URL",
    help="With --terraform: download providers from this registry instead of their own.",
)
@click.option(
    "--edits",
    is_flag=True,
    help="Only add a starting set as `approvals.edits` if there is none, and write its role and admission policy.",
)
@click.option(
    "--open",
    "open_names",
    multiple=True,
    metavar="NAMESPACE",
    help="With --team or --edits: let people approve any change in this namespace, and commands in its pods. "
    "With several clusters, write CLUSTER/NAMESPACE (repeatable).",
)
@click.option(
    "--open-cluster",
    is_flag=True,
    help="With --team or --edits: open every namespace that is not protected, and let people approve creating and "
    "deleting namespaces. It needs the split installation or solo mode.",
)
@click.option(
    "--tasks",
    "task_image",
    default="",
    metavar="IMAGE",
    help="Only enable steps, and the shipped tasks for the connected servers. IMAGE is Interlock's, with its digest.",
)
@click.option(
    "--account",
    default="",
    metavar="NAMESPACE/NAME",
    help=f"With --edits: the ServiceAccount that writes (default: {_WRITE_ACCOUNT}).",
)
@click.option(
    "--namespace",
    "-n",
    "namespaces",
    multiple=True,
    metavar="NAME",
    help="Look for data sources only in this namespace (repeatable). It does not restrict later reads.",
)
@click.option(
    "--forge", type=click.Choice(["github", "gitlab", "gitea"]), help="The kind of your own Git host."
)
@click.option("--tenant", default="", metavar="NAME", help="Your tenant in Loki and Tempo.")
@add_team_options
@click.pass_context
def init(
    context: click.Context,
    yes: bool,
    model: str,
    output: Path,
    force: bool,
    terraform: bool,
    logins: tuple[str, ...],
    mirror: Path | None,
    registry: str,
    edits: bool,
    open_names: tuple[str, ...],
    open_cluster: bool,
    task_image: str,
    account: str,
    namespaces: tuple[str, ...],
    forge: str | None,
    tenant: str,
    **team_flags: Unpack[TeamFlags],
) -> None:
    """Write a settings file for this machine.

    It finds the kubeconfig, model keys, runbooks, Terraform code, and the cluster's stores and repositories.
    It lists the clone's deployments, and fetches their packages once. It offers to download the embedding model, and
    runs the doctor. It searches the current folder and its subfolders. The file contains no secrets. A hosted model is used
    only if you choose one, at the prompt or with --model.
    """
    from interlock.approvals.edit_settings import EVERY_NAMESPACE
    from interlock.surfaces.cli.code_settings import add_code_settings
    from interlock.surfaces.cli.commands.doctor import doctor
    from interlock.surfaces.cli.discovery.search import SourceSearch
    from interlock.surfaces.cli.discovery.team_setup import TeamSetup
    from interlock.surfaces.cli.first_settings import render_initial_settings
    from interlock.surfaces.cli.init_choices import collect_init_choices

    _validate_option_groups(context.params)
    if open_cluster:
        open_names += (EVERY_NAMESPACE,)
    team_setup = None
    if team_flags["domain"]:
        team_setup = TeamSetup.from_flags(team_flags, tenant, open_names)
        if context.get_parameter_source("output") is click.core.ParameterSource.DEFAULT:
            output = Path("values.yaml")
    is_interactive = not yes and sys.stdin.isatty()
    existing_file = next(
        (candidate for candidate in (output, output.with_suffix(".yml")) if candidate.exists()), None
    )
    if terraform:
        from interlock.surfaces.cli.terraform_settings import render_settings_with_terraform

        text, workspace_names = render_settings_with_terraform(
            existing_file, logins, mirror, registry, force=force, output=output
        )
        write_settings_with_backup(output, text, existing_file)
        click.echo(f"wrote {output}\n\nnext: interlock review --workspace {workspace_names[0]}")
        return
    if task_image:
        _write_task_setup(output, existing_file, task_image)
        return
    if edits:
        _write_edit_setup(
            output, existing_file, account or _WRITE_ACCOUNT, open_names, is_interactive=is_interactive
        )
        return
    if (
        existing_file
        and not force
        and not (is_interactive and click.confirm(f"{existing_file} exists. Replace it, and keep a copy?"))
    ):
        raise BadInput(
            f"{existing_file} exists", hint="replace it with --force, or name another file with --output"
        )
    search = SourceSearch(namespaces, forge_kind=forge or "", for_chart=bool(team_setup), tenant=tenant)
    choices = collect_init_choices(model, search, output, is_interactive=is_interactive)
    old_settings_file = None if team_setup else existing_file
    choices = add_code_settings(
        choices, [Path.cwd(), *team_flags["workspaces"]], old_settings_file, is_interactive=is_interactive
    )
    if team_setup:
        team_setup.write_files(output, existing_file, choices, is_interactive=is_interactive)
        return
    write_settings_with_backup(output, render_initial_settings(choices), existing_file)
    if is_interactive:
        _offer_embedding_model(context)
    click.echo(f"wrote {output}; the doctor tries it now\n")
    context.invoke(doctor, config=output, replay=None, cluster_url=None, knowledge=(), as_json=False)
    click.echo("\nto let people approve edits of objects later: interlock init --edits")
    question = '"what is broken?"' if choices.clusters else "help"
    click.echo(f"\nnext: interlock ask {question}, interlock chat, or interlock serve --open")


def _validate_option_groups(options: Mapping[str, object]) -> None:
    given_options = {name for name, value in options.items() if value}
    if len(given_options & {"edits", "terraform", "task_image", "domain"}) > 1:
        raise click.UsageError("Run --team, --edits, --tasks and --terraform one after the other.")
    if options["account"] and not options["edits"]:
        raise click.UsageError("--account goes with --edits.")
    if given_options & {"open_names", "open_cluster"} and not given_options & {"edits", "domain"}:
        raise click.UsageError("--open and --open-cluster go with --team or --edits.")
    if given_options & {"logins", "mirror", "registry"} and not options["terraform"]:
        raise click.UsageError("--login, --mirror and --registry go with --terraform.")
    team_options = given_options & TeamFlags.__required_keys__
    if team_options and not options["domain"]:
        raise click.UsageError(f"--{min(team_options).replace('_', '-')} goes with --team.")
    if options["model_url"] and not options["model"]:
        raise click.UsageError("--model-url goes with --model.")
    if not re.fullmatch(r"[!-~]*", str(options["tenant"])):
        raise click.UsageError("--tenant takes only ASCII letters, digits and punctuation.")


def _write_task_setup(output: Path, existing_file: Path | None, image: str) -> None:
    from interlock.surfaces.cli.task_setup import TASK_NAMESPACE, build_task_setup

    settings_text, secret_names = build_task_setup(existing_file, image)
    write_settings_with_backup(output, settings_text, existing_file)
    click.echo(
        f"added approvals.tasks to {output}; remove those that you do not want\n\n"
        f"next: create the namespace {TASK_NAMESPACE} and these Secrets, each with the key URL: {', '.join(secret_names)}\n"
        f"then: interlock tasks manifests --config {output} | kubectl apply -f -"
    )
    _print_hint_if_changes_are_off(output)


def _write_edit_setup(
    output: Path, existing_file: Path | None, account: str, open_names: Sequence[str], *, is_interactive: bool
) -> None:
    from interlock.core.formats.text_file import read_text_file
    from interlock.surfaces.cli.edit_setup import build_edit_setup, list_dropped_objects

    setup = build_edit_setup(existing_file, account, open_names, is_interactive=is_interactive)
    if setup.settings_text:
        write_settings_with_backup(output, setup.settings_text, existing_file)
        click.echo(
            f"added {', '.join(setup.added_keys)} to {output}; after you change the edits, run this command again"
        )
    steps = []
    for manifests in setup.manifest_files:
        path = output.with_name(manifests.name)
        old_path = path if path.exists() else None
        old_text = read_text_file(path, "manifest file", may_be_empty=True) if old_path else ""
        write_settings_with_backup(path, manifests.text, old_path)
        prefix = f"next, in {manifests.cluster}:" if manifests.cluster else "next:"
        # A role that stayed bound would outlive the policy's limits on it.
        steps += [
            f"{prefix} kubectl delete {name}" for name in list_dropped_objects(old_text, manifests.text)
        ]
        steps.append(f"{prefix} kubectl apply -f {path}")
    click.echo("\n".join([f"wrote the role and the admission policy for {account}\n", *steps]))
    _print_hint_if_changes_are_off(output)


def _print_hint_if_changes_are_off(settings_file: Path) -> None:
    from interlock.core.formats.json_view import JsonView
    from interlock.core.formats.text_file import read_text_file
    from interlock.surfaces.cli.settings_insertion import parse_settings_text

    settings = JsonView({})
    if settings_file.exists():
        settings = JsonView(
            parse_settings_text(read_text_file(settings_file, "settings file", may_be_empty=True))
        )
    if not settings.get_bool("approvals", "enabled"):
        click.echo(
            'changes are still off in this file: see "Try it alone" in `interlock manual guides/approvals`'
        )


def _offer_embedding_model(context: click.Context) -> None:
    """Ask whether to download the local embedding model if it is missing. A failed download is only reported."""
    from interlock.index.embedding.local import MissingLocalModel, open_local_embedder
    from interlock.surfaces.cli.commands.index import fetch_model

    if not isinstance(open_local_embedder(), MissingLocalModel):
        return
    if not click.confirm(
        "Download the embedding model for semantic search (24 MB from Hugging Face)?", default=True
    ):
        return
    try:
        context.invoke(fetch_model)
    except InterlockError as error:
        click.echo(f"warning: {error.message}\nhint: run `interlock index fetch-model` later", err=True)
